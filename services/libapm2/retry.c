#include "services/libapm2/retry.h"

#define STAY_MS 500u
#define EXPIRY_HEIGHTS 5000u
/* A chain that takes less than this for a height uses up an expiry before its height is renewed. */
#define HEIGHT_MS 2u

uint64_t retry_pause_ms(uint64_t first_ms, uint32_t n_failures, uint64_t max_ms)
{
    uint64_t pause_ms = first_ms;

    for (uint32_t i = 0; i < n_failures && pause_ms < max_ms; i++)
        pause_ms *= 2;
    return earlier_ms(pause_ms, max_ms);
}

uint64_t retry_expiry_heights(uint64_t heights_max)
{
    return heights_max / 2 < EXPIRY_HEIGHTS ? heights_max / 2 : EXPIRY_HEIGHTS;
}

uint64_t retry_height_age_ms(uint64_t expiry_heights)
{
    return expiry_heights * HEIGHT_MS;
}

static uint32_t next_node(const struct failover_nodes *nodes)
{
    uint32_t node = (nodes->present + 1) % nodes->n;

    for (uint32_t i = 1; i < nodes->n && nodes->is_doubted[node]; i++)
        node = (node + 1) % nodes->n;
    return node;
}

/* Prefers a node that answered lately: waiting for one that is down may cost a lease. */
static uint32_t next_witness(const struct failover_nodes *nodes)
{
    for (uint32_t i = 1; i < nodes->n; i++) {
        uint32_t node = (nodes->present + i) % nodes->n;
        if (nodes->is_witness[node] && !nodes->is_doubted[node])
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
        *ret_node = next_witness(nodes);
        return true;
    }
    uint32_t next = next_node(nodes);
    bool is_liar = nodes->is_doubted[nodes->present] && !nodes->is_doubted[next];
    bool is_silent = failover->owes && now_ms >= failover->heard_ms + RETRY_SILENCE_MS;
    if (!is_liar && !is_silent && !failover->is_failing)
        return false;
    *ret_node = next;
    return true;
}

void failover_turned(struct failover *failover, uint64_t now_ms)
{
    failover->heard_ms = now_ms;
    failover->is_failing = false;
    failover->has_refused = false;
}
