/*
 * approval - signatures with which people and validators approve an event, whoever submits it.
 *
 * Pure. Some events are valid by their `approvals` and not by their signer's rights: a list of
 * (key 32, signature 64), sorted by key, no key twice. What they sign is the content: type and
 * payload without `approvals`, bound to the chain. Its digest is also the id of a proposal.
 *
 * The signatures are checked once, where a bundle arrives (bundle_check_proofs). Whoever executes
 * the event only asks whose keys they are (electorate.h).
 */
#ifndef APM2_APPROVAL_H
#define APM2_APPROVAL_H

#include "common/pure/event/event.h"

#define APPROVAL_BYTES 96u
#define APPROVALS_MAX VALIDATORS_MAX
/* Execution refuses what would expire later. */
#define APPROVAL_LIFE_MAX_MS (30u * 86400000ull)

#define APPROVAL_TAG "apm2/approval/1"
#define APPROVAL_STATEMENT_BYTES (sizeof(APPROVAL_TAG) + 2 * sizeof(struct hash))

struct approval {
    struct key key;
    struct sig signature;
};

bool approval_is_needed(enum event_type type);

/* The payload's field `approvals`. MUST: the type needs approval. */
struct span *approvals_of(enum event_type type, union event_payload *payload);

/* Block time from which on it takes no effect. MUST: the same. */
uint64_t approval_expires_at(enum event_type type, const union event_payload *payload);

/* Of what is approved. MUST: the type needs approval. */
struct hash approval_content(const struct hash *chain, enum event_type type,
                             const union event_payload *payload);

void approval_statement(const struct hash *chain, const struct hash *content,
                        uint8_t ret_bytes[APPROVAL_STATEMENT_BYTES]);

/* Is this approval's signature good? */
bool approval_verify(const struct approval *approval, const struct hash *chain,
                     const struct hash *content);

/* A list as bytes, its approvals in the order of their keys. */
struct approvals {
    uint32_t n;
    struct approval list[APPROVALS_MAX];
};

/* False: full. An approval by a key that is there already takes the earlier one's place. */
bool approvals_add(struct approvals *approvals, const struct approval *approval);
struct span approvals_bytes(const struct approvals *approvals);

/* Well-formed, and every signature good? Up to APPROVALS_MAX checks of about 50 us. */
bool approvals_verify(struct span approvals, const struct hash *chain, const struct hash *content);

/* How many of them are by one of the keys. */
uint32_t approvals_count(struct span approvals, const struct key *keys, uint32_t n_keys);

/* What validators sign of an anchor of the observations. Its `signatures` have the form of
 * approvals, but no proposal has such a content. */
struct hash approval_content_of_anchor(const struct payload_ObservationsAnchored *anchor);

#endif
