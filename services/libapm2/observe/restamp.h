/*
 * restamp - decides whether a report is signed again with a later stamp, and with which.
 *
 * Pure. Nodes name a stamp when a report would have no effect with its own (see
 * services/anti-entropy/requests/stamp_order.h). Up to f of them may lie about that, and an
 * addition must not count twice.
 */
#ifndef APM2_OBSERVE_RESTAMP_H
#define APM2_OBSERVE_RESTAMP_H

#include <stdint.h>

#include "common/pure/base/limits.h"

struct restamp_facts {
    uint32_t n_needed;   /* f + 1 */
    uint32_t n_required; /* copies */
    uint32_t n_restamps; /* so far */
    uint32_t n_items;
    bool counts_repeats;   /* it has additions, and no request id */
    bool may_be_somewhere; /* some node may have stored a copy of it */

    /* What the nodes have said, in any order. */
    uint32_t n;
    struct restamp_word {
        uint64_t least_stamp; /* 0: the stamp is fine */
        uint64_t clock;       /* the node's, as a stamp; only with a stored removal */
    } words[VALIDATORS_MAX];
};

enum restamp_move { RESTAMP_WAIT, RESTAMP_SIGN, RESTAMP_GIVE_UP };

/* For a report that lacks copies. The words are those of the nodes that have refused its stamp. */
enum restamp_move restamp_after_refusals(const struct restamp_facts *facts, uint64_t *ret_stamp);
/* For removals that enough nodes have stored. Returns the stamp for another copy, or 0. */
uint64_t restamp_after_removal(const struct restamp_facts *facts);

#endif
