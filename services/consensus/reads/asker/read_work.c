#include "services/consensus/reads/asker/read_work.h"

#include "common/platform/os/clock.h"
#include "services/consensus/reads/waiting/read_pace.h"

/* After a block, others may soon follow. */
constexpr unsigned WRITERS_MS = 1000;

/* One who writes now and then must not meet a long answer each time. */
static bool does_somebody_write(const struct reads *reads, uint64_t now_ms)
{
    return mempool_size(reads->mempool).bundles > 0 ||
           (reads->driver->committed_ms != 0 && now_ms < reads->driver->committed_ms + WRITERS_MS);
}

void read_work_note(const struct reads *reads, uint64_t since_ms, uint64_t *rest_until_ms)
{
    uint64_t now_ms = clock_mono_ms();

    if (now_ms > since_ms && does_somebody_write(reads, now_ms))
        *rest_until_ms = read_pace_rest_until(since_ms, now_ms);
}

void reads_worked(struct reads *reads, uint64_t since_ms)
{
    read_work_note(reads, since_ms, &reads->rest_until_ms);
}
