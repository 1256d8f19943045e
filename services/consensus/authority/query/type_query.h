/*
 * type_query - the registered versions of types, for clients and for the registry.
 *
 * Pure. Views borrow from the state.
 */
#ifndef APM2_AUTHORITY_TYPE_QUERY_H
#define APM2_AUTHORITY_TYPE_QUERY_H

#include "services/consensus/authority/authority.h"
#include "common/pure/schema/definition.h"
#include "common/pure/proof/claim.h"

struct version_view {
    struct span prefix;
    struct span name; /* of the type */
    struct span bytes;
    struct hash digest;
    uint64_t number; /* in its type, from 1 */
    bool is_newest;  /* and it governs its prefix */
    bool is_retired;
    uint32_t place;
    struct key registrant;
    uint64_t time_ms, height, seq;
};

/* Of all types of the namespace, without those that were dropped. */
uint32_t authority_count_versions(const struct authority *authority, struct span space);
/* Oldest first. `place` is below their count (MUST). */
struct version_view authority_version_at(const struct authority *authority, struct span space,
                                         uint32_t place);

/* At least one of `name` and `digest` is given. */
struct version_choice {
    struct span space;
    struct span name;   /* of an object, or a prefix; empty: any type */
    struct hash digest; /* zero: the version in force */
};

bool authority_find_version(const struct authority *authority, const struct version_choice *choice,
                            struct version_view *ret_version);

/* What stands in the way of a step or a registration that got this outcome, as the state is now:
 * `orders/1 is in state "paid"`. The event is an event record. False: there is nothing to add. */
#define STEP_NOTE_BYTES_MAX 400u
bool authority_explain(const struct authority *authority, struct span space, struct span event,
                       enum outcome code, char ret_text[STEP_NOTE_BYTES_MAX]);

/* Of one bundle, admission checks and an outcome explains about so many bytes of steps, or one
 * definition. Only execution is paid for. */
#define TYPE_UNPAID_BYTES (16u * KIB)

struct approver_view {
    struct key key;
    struct key current; /* the key that votes for it now; zero before rules 5 */
    bool has_rotated;   /* `current` has replaced a key */
    bool is_revoked;
    uint64_t since;         /* a yes on an object with a lower revision does not count */
    struct span capability; /* the id of the one that its vote rests on; empty: none */
    struct hash consent;    /* the next version that it agrees to; zero: none */
    uint64_t consent_ends_ms;
};

/* How a version's approvers stand now. */
struct standing_view {
    uint32_t n;
    struct approver_view approvers[DEFINITION_APPROVERS_MAX];
    uint64_t votes_since; /* votes under an older version do not count for a pending request */
    struct hash proposed; /* zero: nothing is */
    struct key proposer;
    uint64_t proposal_seq, proposal_ends_ms;
};

/* False: the version has no approvers, or the rules in force are older than version 4. */
bool authority_standing(const struct authority *authority, struct span space, uint32_t place,
                        struct standing_view *ret_standing);

/* Adds the requester and the votes that count to the claim about an object, under the same two
 * conditions. An approved request that has lost a yes gets the state that its next step will find.
 */
void authority_claim_votes(const struct authority *authority, struct span space,
                           struct claim_object *object);

struct creator_view {
    struct key key;           /* that now acts for the creator of a typed object */
    struct joint_name member; /* to which the object belongs; empty: none */
};

/* False: there is no such object. */
bool authority_find_creator(const struct authority *authority, struct span space, struct span name,
                            struct creator_view *ret_creator);

struct key_name_view {
    struct key key, named_by;
    struct span name;
    struct key current;       /* what has become of `key` by its own rotations */
    struct joint_name member; /* that has chosen the name; empty: none, or the name tells it */
};

/* False: the namespace has no more than `i` names. */
bool authority_key_name_at(const struct authority *authority, struct span space, uint32_t i,
                           struct key_name_view *ret_name);
/* False: the key has no login, or an ended one that has been overwritten. */
bool authority_login_name(const struct authority *authority, struct span space,
                          const struct key *key, struct key_name_view *ret_name);

#endif
