/* Linked into a copy of apm2-consensus. Files in the directory $SLOW say how many milliseconds it
 * waits: all.execute for each LeaseIssued, and NODE.propose before each block that it makes. */
#include <limits.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/payload/payload.h"

enum outcome real_issue(const struct act *act) __asm__("__real_lease_issue");
enum outcome slow_issue(const struct act *act) __asm__("__wrap_lease_issue");
void real_build(struct payloads *payloads,
                const struct action *action) __asm__("__real_payload_build");
void slow_build(struct payloads *payloads,
                const struct action *action) __asm__("__wrap_payload_build");

static void wait_as_told(const char *node, const char *kind)
{
    const char *dir = getenv("SLOW");
    char path[PATH_MAX];
    struct buf text;

    (void)snprintf(path, sizeof(path), "%s/%s.%s", dir != nullptr ? dir : "", node, kind);
    if (file_read(path, 16, &text) != APM_OK)
        return;
    for (uint64_t end_ms = clock_mono_ms() + strtoull(buf_str(&text), nullptr, 10);
         clock_mono_ms() < end_ms;)
        (void)usleep(1000);
    buf_release(&text);
}

enum outcome slow_issue(const struct act *act)
{
    wait_as_told("all", "execute");
    return real_issue(act);
}

void slow_build(struct payloads *payloads, const struct action *action)
{
    wait_as_told(payloads->env->node, "propose");
    real_build(payloads, action);
}
