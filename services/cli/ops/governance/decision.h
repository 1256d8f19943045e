/*
 * decision - the terms on which a change is proposed or approved, and what has become of it.
 */
#ifndef APM2_CLI_DECISION_H
#define APM2_CLI_DECISION_H

#include "common/platform/governance/proposal.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/base/target.h"

constexpr uint64_t PROPOSAL_TTL_MS = 604800000; /* the usual one, a week */

struct decision {
    enum decision_state {
        DECISION_OPEN,           /* it waits for approvals, on the board or in `file` */
        DECISION_BY_OTHER,       /* who approved it at the same moment has submitted it */
        DECISION_APPLIED,        /* single acts of a joint root may still have been rejected */
        DECISION_VOID_ALREADY,   /* the proposal that was to be voided, which has this `id` */
        DECISION_NEEDS_RECOVERY, /* there is no quorum, and `recovery` is prepared in `file` */
    } state;
    const struct proposal *proposal;
    const char *file;
    const struct recovery_plan *recovery;
    struct hash_text id; /* APPLIED: of the bundle, unless it gives a namespace another root */
    uint64_t height, expiry_height;
    uint8_t codes[BUNDLE_EVENTS_MAX]; /* the approval's, and then those of its acts */
};

struct decide_terms {
    uint64_t ttl_ms;          /* of a new proposal */
    struct word_list t0_keys; /* the files of those that approve now */
    bool is_forced;           /* even if it may leave no quorum of working validators */
    bool waits; /* also for the missing approvals, and for a new validator to catch up */
    /* Gets the decision before any wait, because others need a proposal's id to approve it. It may
     * be nullptr. */
    void (*report)(const void *context, const struct decision *decision);
    const void *context;
};

static inline void decide_report(const struct decide_terms *terms, const struct decision *decision)
{
    if (terms->report != nullptr)
        terms->report(terms->context, decision);
}

#endif
