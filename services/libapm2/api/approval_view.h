/*
 * approval_view - the versions of one namespace's types, and a typed object as an approval.
 *
 * No I/O. The caller reads the list of versions, and then the definitions that turn out to be
 * needed. docs/approvals.md describes the JSON.
 */
#ifndef APM2_LIBAPM2_APPROVAL_VIEW_H
#define APM2_LIBAPM2_APPROVAL_VIEW_H

#include "common/platform/schema/definition_json.h"
#include "common/platform/schema/schema_row.h"
#include "services/libapm2/apm2_objects.h"
#include "services/libapm2/api/approval_policy.h"

struct policy_version {
    struct schema_row row;
    bool is_newest;
    struct definition *definition; /* nullptr: it has not been read */
    char *answer;                  /* in which it came */
    json_t *standing;              /* of its approvers, from that answer; nullptr under rules 3 */
    json_t
        *proposal; /* the record of the proposed version, or null; nullptr: it has not been read */
};

/* Zeroed: there are none. */
struct policy_versions {
    struct policy_version *all;
    size_t n;
};

/* From answers to the question `definitions`. False: it is malformed. */
bool policy_versions_read(struct policy_versions *versions, const char *space, const char *answer);
bool policy_version_learn(struct policy_version *version, const char *answer);
void policy_versions_release(struct policy_versions *versions);

/* Does its prefix cover this object, or does this policy name it? */
bool policy_version_governs(const struct policy_version *version, const char *name);
bool policy_version_is_named(const struct policy_version *version, const char *policy);
/* Do its seats follow rotations, as they do from rules 5 on? Its definition has been read. */
bool policy_version_follows_rotations(const struct policy_version *version);
/* By its definition, or because the rules in force have ended all vetoes. It has been read. */
bool policy_version_bars_veto(const struct policy_version *version);
/* Another version of the same type. nullptr: it is not in the list. */
struct policy_version *policy_versions_find(const struct policy_versions *versions,
                                            const struct policy_version *newest, uint64_t number);

/* A request that is only left in the ledger, as it was after its last change. */
struct past_request {
    struct apm2_object *object;
    uint64_t changed_seq, changed_ms, removed_ms;
    bool has_lapsed; /* otherwise a step has deleted it */
    json_t *parties; /* as in struct approval_view, and owned; nullptr: the records name none */
};

/* The definitions have been read. */
struct approval_view {
    const struct apm2_object *object;
    const struct past_request *past; /* nullptr: the object exists */
    const struct policy_version *newest;
    const struct approval_policy *policy;
    const struct policy_version *voted; /* of object->votes_version; nullptr: none, or dropped */
    const struct key *reader;
    const json_t *names;         /* by key in hex; may be nullptr */
    const json_t *ballots;       /* see approval_ballots.h; nullptr: they were not read */
    json_t *const *seat_ballots; /* likewise */
    const json_t *creators; /* the current keys of those creators that were looked up, all in hex */
    /* {"created", "revision", "author", "voters", "barred"} of an object with this name, or
     * nullptr.
     */
    const json_t *parties;
};

/* The yes votes that still count. If these are not all, `ret_state` is the state that the object
 * has by them. It needs only `object`, `newest` and `voted`. */
uint64_t approval_view_counting_yes(const struct approval_view *view, struct span *ret_state);
struct hash approval_view_digest(const struct apm2_object *object);
/* Is the reader the requester, or its successor? */
bool approval_view_is_own(const struct approval_view *view);
/* Could a requester with another key be the reader, who would otherwise be asked to vote? */
bool approval_view_may_be_own(const struct approval_view *view);
bool approval_view_has_ended(const struct approval_view *view);
/* A new reference. */
json_t *approval_view_json(const struct approval_view *view);

/* approval_standing.c: an approver with its name, its group and its current key; a new reference.
 */
json_t *policy_voter_json(const struct policy_version *version, uint32_t i, const json_t *names);
/* approval_standing.c: a policy with its voters and pending changes, as a new reference. */
json_t *policy_version_json(const struct policy_version *version, const json_t *names,
                            uint64_t wall_ms);

#endif
