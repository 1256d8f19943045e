#include "services/cli/ops/etcd/move_progress.h"

#include "common/platform/os/clock.h"
#include "services/cli/ops/base/listener.h"

constexpr unsigned LINE_EVERY_MS = 10000;

struct move_progress move_progress_begin(void)
{
    return (struct move_progress){clock_mono_ms() + LINE_EVERY_MS};
}

void move_progress_show(struct move_progress *progress, size_t n_done, size_t n_all,
                        const char *what)
{
    if (!tell_is_watched() && clock_mono_ms() < progress->next_line_ms)
        return;
    progress->next_line_ms = clock_mono_ms() + LINE_EVERY_MS;
    tell_progress("%zu of %zu %s", n_done, n_all, what);
}

void move_progress_clear(void)
{
    if (tell_is_watched())
        tell_progress("%s", "");
}
