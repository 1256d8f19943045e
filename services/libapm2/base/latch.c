#include "services/libapm2/base/latch.h"

#include <errno.h>
#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/pure/base/ids.h"
#include "common/pure/base/must.h"
#include "services/libapm2/base/timing.h"
#include "common/platform/os/clock.h"

/* Further waiters are woken before the mutex is free. */
constexpr unsigned WOKEN_LATER_MAX = 256;

enum state { STATE_SHUT, STATE_AWAITED, STATE_OPEN };

/* The latch may have been freed. The kernel uses only its address, and whatever waits there now
 * has to expect a spurious wake-up. */
static void wake(atomic_uint *state)
{
    (void)syscall(SYS_futex, state, FUTEX_WAKE_PRIVATE, INT32_MAX, nullptr, nullptr, 0);
}

/* Returns how many have waiters that are not woken yet: `capacity` at most. */
static size_t open_all(struct list *latches, atomic_uint **ret_awaited, size_t capacity)
{
    size_t n = 0;

    while (latches->first != nullptr) {
        struct latch *latch = OWNER_OF(latches->first, struct latch, link);
        list_remove(&latch->link);
        if (atomic_exchange(&latch->state, STATE_OPEN) != STATE_AWAITED)
            continue;
        if (n < capacity)
            ret_awaited[n++] = &latch->state;
        else
            wake(&latch->state);
    }
    return n;
}

void latches_open(struct list *latches)
{
    (void)open_all(latches, nullptr, 0);
}

void latches_open_and_unlock(struct list *latches, pthread_mutex_t *mutex)
{
    UNCLEARED atomic_uint *awaited[WOKEN_LATER_MAX];
    size_t n = open_all(latches, awaited, WOKEN_LATER_MAX);

    MUST(pthread_mutex_unlock(mutex) == 0);
    for (size_t i = 0; i < n; i++)
        wake(awaited[i]);
}

bool latch_is_open(const struct latch *latch)
{
    return atomic_load(&latch->state) == STATE_OPEN;
}

bool latch_wait(struct latch *latch, uint64_t timeout_ms)
{
    uint64_t until_ms = after_ms(clock_mono_ms(), timeout_ms);
    const struct timespec until = {(time_t)min_u64(until_ms / 1000, INT32_MAX),
                                   (long)(until_ms % 1000) * 1000000};
    unsigned shut = STATE_SHUT;

    (void)atomic_compare_exchange_strong(&latch->state, &shut, STATE_AWAITED);
    while (!latch_is_open(latch)) {
        if (syscall(SYS_futex, &latch->state, FUTEX_WAIT_BITSET_PRIVATE, STATE_AWAITED, &until,
                    nullptr, FUTEX_BITSET_MATCH_ANY) == 0)
            continue;
        MUST(errno == ETIMEDOUT || errno == EAGAIN || errno == EINTR);
        if (errno == ETIMEDOUT)
            break;
    }
    return latch_is_open(latch);
}
