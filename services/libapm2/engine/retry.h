/*
 * retry - when the engine tries again, and at which node.
 *
 * Pure. Times are milliseconds of one monotonic clock.
 */
#ifndef APM2_LIBAPM2_RETRY_H
#define APM2_LIBAPM2_RETRY_H

#include <stdint.h>
#include "services/libapm2/base/timing.h"

/* Both get the allowance for a round trip on top.
 * A node that owes answers may be silent for so long. An urgent request gets no more time there. */
#define RETRY_SILENCE_MS 1500u
/* For a node that talks, but does not settle a request. */
#define RETRY_PATIENCE_MS 6000u

/* For how long a known height is recent enough to count an expiry from. */
uint64_t retry_height_age_ms(uint64_t expiry_heights);

/* How the present node has behaved. */
struct failover {
    uint64_t heard_ms;      /* its last useful reply, or since when it owes one */
    uint64_t stay_until_ms; /* with it, even if it refuses: the fault may be the caller's */
    bool owes;              /* requests are under way */
    bool is_failing;        /* a request is overdue, or it is not current, or it is useless */
    bool has_refused;
    uint64_t turned_ms;
    uint32_t n_fruitless; /* turns since any node was of use */
};

struct failover_nodes {
    uint32_t n, present;
    const bool *is_doubted;         /* it contradicted the others */
    const bool *has_confirmed_last; /* it answered lately */
    /* A bit for each former validator, and for each node that is not connected while another is. */
    uint64_t down;
    uint64_t allowance_ms; /* for a round trip */
};

/* When the present node counts as silent. The time doubles whenever all were tried in vain. */
uint64_t failover_silent_ms(const struct failover *failover, const struct failover_nodes *nodes);

/* True: turn to `ret_node` now. A refusal is judged only once. */
bool failover_judge(struct failover *failover, const struct failover_nodes *nodes, uint64_t now_ms,
                    uint32_t *ret_node);
/* A new node has a clean record. */
void failover_turned(struct failover *failover, uint64_t now_ms);

#endif
