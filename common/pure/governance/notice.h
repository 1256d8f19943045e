/*
 * notice - how nodes tell one another of proposals: as observations with the proposal's id as key.
 *
 * A notice is written to FEEDS_GOVERNANCE, which has a share of its own (feed/feed_share.h).
 * Releases up to 0.5.0 also wrote to the kernel namespace, and 0.1 only there, so readers take
 * both.
 *
 * Their payload is a proposal's JSON (common/platform/governance/proposal.h). Whoever reads it
 * judges it by the electors in force, so that a node that only passes on a request may name none.
 */
#ifndef APM2_NOTICE_H
#define APM2_NOTICE_H

#include "common/pure/base/ids.h"

#define NOTICE_PROPOSED "GovernanceProposal"
#define NOTICE_WITHDRAWN "GovernanceWithdrawal"
#define PROPOSAL_VERSION 1

static inline bool notice_is_kind(struct span kind)
{
    return span_eq(kind, span_of(NOTICE_PROPOSED, sizeof(NOTICE_PROPOSED) - 1)) ||
           span_eq(kind, span_of(NOTICE_WITHDRAWN, sizeof(NOTICE_WITHDRAWN) - 1));
}

#endif
