/* Linked into a copy of apm2-gateway. Its mirrors do not get their history while the file
 * $SLOW_MIRROR exists, as if they had to search a long ledger. All else works as usual. */
#include <stdlib.h>
#include <unistd.h>

#include "services/gateway/etcd/mirror/etcd_horizon.h"

constexpr unsigned POLL_MS = 50;

void real_start(struct etcd_horizon *horizon,
                uint64_t n_records) __asm__("__real_etcd_horizon_start");
void slow_start(struct etcd_horizon *horizon,
                uint64_t n_records) __asm__("__wrap_etcd_horizon_start");

static void start_when_allowed(void *state)
{
    struct etcd_horizon *horizon = state;
    const char *path = getenv("SLOW_MIRROR");

    if (path != nullptr && access(path, F_OK) == 0)
        timer_start(&horizon->pause, horizon->caller, POLL_MS, start_when_allowed, horizon);
    else
        real_start(horizon, horizon->n_records);
}

void slow_start(struct etcd_horizon *horizon, uint64_t n_records)
{
    horizon->n_records = n_records;
    start_when_allowed(horizon);
}
