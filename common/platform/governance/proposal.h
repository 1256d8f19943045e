/*
 * proposal - a change that people approve: its event, who may approve it, and who has.
 *
 * A JSON file that travels: to a machine without a network, where somebody signs it, and back. Its
 * id is the digest of what is approved (approval.h), so that copies signed at different places are
 * copies of one proposal. Approvals in a file are checked when it is read. The list of those who
 * may approve is the one of the cluster when the proposal was made; a node asks its own.
 */
#ifndef APM2_PROPOSAL_H
#define APM2_PROPOSAL_H

#include "common/platform/governance/acts.h"
#include "common/platform/json/event_json.h"
#include "common/platform/keys/card.h"
#include "common/platform/keys/keyfile.h"
#include "common/pure/governance/electorate.h"

#define PROPOSAL_FILE_BYTES_MAX (5u * MIB) /* a whole bundle in hex, with room for any layout */

struct electors {
    struct t0_set t0;
    uint32_t n_validators;
    struct key validators[VALIDATORS_MAX];
    char ids[VALIDATORS_MAX][ID_BYTES_MAX + 1];
    uint64_t block_time_ms; /* of the next block; 0: it agreed with this machine's clock */
};

/* The time by which the cluster judges approvals. */
uint64_t electors_now_ms(const struct electors *electors);

struct proposal {
    struct hash chain;
    struct hash content;         /* its id */
    struct event_draft event;    /* without approvals */
    union event_payload payload; /* borrows from `event`: a proposal is never copied */
    struct acts acts;            /* those that a RootActsApproved names; otherwise empty */
    uint64_t expires_at_ms;
    struct electors electors;
    struct t0_set next;         /* T0 keys that it names, and that have to approve it, too; n = 0 */
    struct approvals approvals; /* each verified, and by one of the electors or of `next` */

    /* Only a node knows these (board_judge). */
    bool is_t0_replaced; /* it is bound to former T0 keys, so T0's approvals do not count */
    uint8_t void_cause;  /* the outcome that no approval can change; APPLIED: none is known */
};

/* {type, payload}: consumed. BAD_INPUT with the field. */
[[nodiscard]] enum apm_err proposal_new(json_t *event, const struct hash *chain,
                                        const struct electors *electors,
                                        struct proposal **ret_proposal,
                                        struct error_detail *ret_detail);
/* The same change, judged by other electors; it has no approvals yet. */
[[nodiscard]] enum apm_err proposal_again(const struct proposal *proposal,
                                          const struct electors *electors,
                                          struct proposal **ret_proposal,
                                          struct error_detail *ret_detail);
void proposal_destroy(struct proposal **proposal);

/* A new reference. */
json_t *proposal_to_json(const struct proposal *proposal);
[[nodiscard]] enum apm_err proposal_from_json(const json_t *json, struct proposal **ret_proposal,
                                              struct error_detail *ret_detail);
[[nodiscard]] enum apm_err proposal_read(const char *path, struct proposal **ret_proposal,
                                         struct error_detail *ret_detail);

/* The event's payload with the approvals so far: what is submitted. A new reference. */
json_t *proposal_payload(const struct proposal *proposal);

/* The validator that it brings. NOT_FOUND: it brings none; BAD_INPUT: its card is malformed. */
[[nodiscard]] enum apm_err proposal_card(const struct proposal *proposal, struct card *ret_card);

/* REJECTED: no approval is good any more, or for as long as that. */
[[nodiscard]] enum apm_err proposal_check_time(const struct proposal *proposal, uint64_t now_ms,
                                               struct error_detail *ret_detail);
/* DENIED: a stranger, or a signature for something else. */
[[nodiscard]] enum apm_err proposal_add(struct proposal *proposal, const struct approval *approval,
                                        struct error_detail *ret_detail);
/* DENIED, or as proposal_check_time. Signing twice changes nothing. */
[[nodiscard]] enum apm_err proposal_sign(struct proposal *proposal, const struct sign_pair *pair,
                                         uint64_t now_ms, struct error_detail *ret_detail);
/* Those of a copy. */
void proposal_merge(struct proposal *proposal, const struct proposal *copy);

/* {"keys": [HEX...], "threshold": N}, as a node lists those in force. */
bool proposal_read_t0(const json_t *json, struct t0_set *ret_t0);

struct support proposal_support(const struct proposal *proposal);
/* The version of the rules that it puts in force; 0: it is about something else. */
uint64_t proposal_rules(const struct proposal *proposal);
/* Is it bound to the T0 keys and threshold of its electors (governance/binding.h)? */
bool proposal_is_bound(const struct proposal *proposal);
/* Does it bring block time back? */
bool proposal_is_rewind(const struct proposal *proposal);
bool proposal_is_signed_by(const struct proposal *proposal, const struct key *key);

#endif
