/*
 * height - learns the chain's height, from which a bundle's expiry counts, and whether the key is
 * known.
 *
 * A quorum is asked, because one node may be far behind or lie. Fewer answers will do if no more
 * come. All functions need the engine's mutex.
 */
#ifndef APM2_HEIGHT_H
#define APM2_HEIGHT_H

#include "services/libapm2/engine/fanout.h"

/* A part of its owner's task. Sets of peers are those of the fanout. */
struct account_poll {
    struct fanout fanout;
    uint64_t heights[VALIDATORS_MAX]; /* of the answers, the highest first */
    uint64_t answered;
    uint64_t began_ms, answered_ms;
    bool is_known;                    /* some node knows the key */
    struct apm2_error_detail refusal; /* the newest; empty: none */
};

struct account_poll *account_poll_new(struct task *owner);
/* nullptr is fine. */
void account_poll_free(struct account_poll **poll);
/* True: the answers will do, and the engine has the height. */
bool account_poll_step(struct account_poll *poll, uint64_t now_ms);
/* Why they will not. */
void account_poll_explain(const struct account_poll *poll, struct apm2_error_detail *ret_detail);

/* The engine's own task polls while requests wait in `unsigned_ones`. */
void height_init(struct engine *engine);
/* After a recovery the chain may be shorter than it was, so its height is asked for again. */
void height_follow_recovery(struct engine *engine);

#endif
