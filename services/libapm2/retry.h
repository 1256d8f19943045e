/*
 * retry - when the engine tries again, and at which node.
 *
 * Pure. Times are milliseconds of one monotonic clock.
 */
#ifndef APM2_LIBAPM2_RETRY_H
#define APM2_LIBAPM2_RETRY_H

#include <stdbool.h>
#include <stdint.h>

/* A node that owes answers may be silent for so long. An urgent request gets no more time there. */
#define RETRY_SILENCE_MS 1500u
/* For a node that talks, but does not settle a request. */
#define RETRY_PATIENCE_MS 6000u

static inline uint64_t earlier_ms(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

/* Saturates, so that a wait for ever stays one. */
static inline uint64_t after_ms(uint64_t at_ms, uint64_t span_ms)
{
    return span_ms > UINT64_MAX - at_ms ? UINT64_MAX : at_ms + span_ms;
}

/* `first_ms`, doubled for each earlier failure, up to `max_ms`. */
uint64_t retry_pause_ms(uint64_t first_ms, uint32_t n_failures, uint64_t max_ms);

/* How many heights a bundle may wait. Half of what genesis allows leaves room for nodes that lag
 * behind the height that the client knows. */
uint64_t retry_expiry_heights(uint64_t heights_max);
/* For how long a known height is recent enough to count an expiry from. */
uint64_t retry_height_age_ms(uint64_t expiry_heights);

/* How the present node has behaved. */
struct failover {
    uint64_t heard_ms;      /* its last useful reply, or since when it owes one */
    uint64_t stay_until_ms; /* with it, even if it refuses: the fault may be the caller's */
    bool owes;              /* requests are under way */
    bool is_failing;        /* a request is overdue, or it is not current, or it is useless */
    bool has_refused;
};

struct failover_nodes {
    uint32_t n, present;
    const bool *is_doubted; /* it contradicted the others */
    const bool *is_witness; /* it answered lately */
};

/* True: turn to `ret_node` now. A refusal is judged only once. */
bool failover_judge(struct failover *failover, const struct failover_nodes *nodes, uint64_t now_ms,
                    uint32_t *ret_node);
/* A new node has a clean record. */
void failover_turned(struct failover *failover, uint64_t now_ms);

#endif
