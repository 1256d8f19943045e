/*
 * room - whether a report fits its quotas, and this node's share of the merged state.
 */
#ifndef APM2_REQUESTS_ROOM_H
#define APM2_REQUESTS_ROOM_H

#include "common/platform/os/explain.h"
#include "common/pure/observe/claim.h"
#include "services/anti-entropy/merged/merged.h"

/* The payer of a report. Under rules 4 the claim has no accounts, so the key pays. */
struct room_payer {
    struct wire_report_payer record;
    struct wire_author_claim claim;
    uint64_t key_quota; /* under the rules 4; 0 if no capability sets one */
};

/* In bytes. Tombstones take from the share only. */
struct room {
    uint64_t of_quota, of_share;
    bool has_amounts;
    bool only_repeats; /* writes that have counted already, which a client may repeat at a full
                          quota */
};

/* The most that the report takes, whatever is stored. */
struct room room_at_most(const struct wire_signed_report *report);
/* What it takes beside the entries that it replaces or removes. */
struct room room_needed(struct merged_state *state, const struct wire_signed_report *report,
                        const struct room_payer *payer);
/* QUOTA, or BUSY for the share. */
[[nodiscard]] enum apm_err room_check(struct merged_state *state, struct span space,
                                      const struct room_payer *payer, struct room room,
                                      struct error_detail *ret_detail);
/* The row of RANGE_USAGE, or zeros. */
struct wire_state_entry room_usage_of(struct merged_state *state, struct span space,
                                      const struct key *key);

#endif
