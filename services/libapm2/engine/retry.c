#include "services/libapm2/engine/retry.h"
#include "services/libapm2/base/peer_set.h"
#include "common/pure/base/must.h"

constexpr unsigned STAY_MS = 500;
/* A chain that takes less than this for a height uses up an expiry before its height is renewed. */
constexpr unsigned HEIGHT_MS = 2;

uint64_t retry_height_age_ms(uint64_t expiry_heights)
{
    return expiry_heights * HEIGHT_MS;
}

/* Stays with the present node if all others are down. */
static uint32_t next_node(const struct failover_nodes *nodes)
{
    const uint64_t passed_over[] = {nodes->down, 0};

    MUST(nodes->n > 0);
    for (uint32_t pass = 0; pass < 2; pass++) {
        for (uint32_t i = 1; i <= nodes->n; i++) {
            uint32_t node = (nodes->present + i) % nodes->n;
            if (!nodes->is_doubted[node] && !peer_set_has(passed_over[pass], node))
                return node;
        }
    }
    return (nodes->present + 1) % nodes->n;
}

uint64_t failover_silent_ms(const struct failover *failover, const struct failover_nodes *nodes)
{
    if (!failover->owes)
        return UINT64_MAX;
    if (peer_set_has(nodes->down, nodes->present))
        return failover->heard_ms + RETRY_SILENCE_MS;
    return failover->heard_ms + nodes->allowance_ms +
           retry_pause_ms(RETRY_SILENCE_MS, failover->n_fruitless / nodes->n, RETRY_PATIENCE_MS);
}

/* Prefers a node that answered lately: waiting for one that is down may cost a lease. */
static uint32_t next_confirmer(const struct failover_nodes *nodes)
{
    for (uint32_t i = 1; i < nodes->n; i++) {
        uint32_t node = (nodes->present + i) % nodes->n;
        if (nodes->has_confirmed_last[node] && !nodes->is_doubted[node] &&
            !peer_set_has(nodes->down, node))
            return node;
    }
    return next_node(nodes);
}

bool failover_judge(struct failover *failover, const struct failover_nodes *nodes, uint64_t now_ms,
                    uint32_t *ret_node)
{
    bool leaves_refuser = failover->has_refused && now_ms >= failover->stay_until_ms;

    failover->has_refused = false;
    if (leaves_refuser) {
        failover->stay_until_ms = now_ms + STAY_MS;
        *ret_node = next_confirmer(nodes);
        return true;
    }
    uint32_t next = next_node(nodes);
    bool is_liar = nodes->is_doubted[nodes->present] && !nodes->is_doubted[next];
    bool is_silent = now_ms >= failover_silent_ms(failover, nodes);
    if (!is_liar && !is_silent && !failover->is_failing)
        return false;
    failover->n_fruitless += is_silent;
    *ret_node = next;
    return true;
}

void failover_turned(struct failover *failover, uint64_t now_ms)
{
    failover->heard_ms = failover->turned_ms = now_ms;
    failover->is_failing = false;
    failover->has_refused = false;
}
