#include "common/pure/stream/body_wait.h"

#include "common/pure/base/limits.h"

constexpr unsigned GRACE_MS = 10;
#define GRACE_BYTES_PER_MS (16u * KIB)
constexpr unsigned PATIENCE_MS = 200;
#define PATIENCE_BYTES_PER_MS (2u * KIB)

uint64_t body_wait_begin(struct body_wait *wait, uint64_t size, uint64_t now_ms)
{
    const uint64_t patience_ms = PATIENCE_MS + size / PATIENCE_BYTES_PER_MS;

    if (!wait->is_waiting)
        wait->grace_until_ms = now_ms + GRACE_MS + size / GRACE_BYTES_PER_MS;
    wait->is_waiting = true;
    return wait->grace_until_ms + (patience_ms > wait->late_ms ? patience_ms - wait->late_ms : 0);
}

void body_wait_end(struct body_wait *wait, uint64_t now_ms)
{
    if (wait->is_waiting && now_ms > wait->grace_until_ms)
        wait->late_ms += now_ms - wait->grace_until_ms;
    wait->is_waiting = false;
}
