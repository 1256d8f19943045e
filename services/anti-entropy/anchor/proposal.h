/*
 * proposal - makes this node's proposal of an anchor, and checks those of peers. It adds what the
 * decisions in agreement/ cannot do: reading the database, and computing the state.
 */
#ifndef APM2_ANTI_ENTROPY_PROPOSAL_H
#define APM2_ANTI_ENTROPY_PROPOSAL_H

#include "services/anti-entropy/agreement/round.h"
#include "services/anti-entropy/merged/merged.h"

/* Sets `ret_anchor`. Both functions may take long, after which the view is out of date. */
struct own_proposal anchor_propose(struct merged_state *state, const struct anchor_view *view,
                                   const struct blame *blame, enum horizon_aim aim,
                                   struct anchor_copy *ret_anchor);
struct anchor_judgement anchor_examine(struct merged_state *state, const struct anchor_view *view,
                                       uint32_t proposer, struct anchor_copy *anchor);

#endif
