/*
 * apm2_objects - named values with revisions, and the steps of registered types.
 *
 *     apm2_object_put, apm2_object_get, apm2_object_delete   one object
 *     apm2_objects_change   up to 128 objects, if all expected revisions hold
 *     apm2_objects_list     a prefix or a range, as of one revision
 *     apm2_watch_objects    their changes, or their history
 *     apm2_object_step      a step of a type that `apm2 schema register` has put in force
 *
 * Each apm2_call_* function here starts the same work without blocking. The rules of apm2.h apply.
 * All arguments are copied.
 *
 * A revision is the number of a ledger record, counted like a token, plus one. It only grows, and 0
 * stands for an object that does not exist.
 *
 * Every result and every refusal is confirmed by f + 1 validators. A write that fails with
 * UNDECIDED or CLOSED may have taken effect, or may still do so. After any other error it has not,
 * and never will.
 */
#ifndef APM2_LIBAPM2_APM2_OBJECTS_H
#define APM2_LIBAPM2_APM2_OBJECTS_H

#include "apm2.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The limits of rules 3, under which a name has at most 512 characters. */
#define APM2_VALUE_BYTES_MAX 32768
#define APM2_CHANGES_MAX 16
/* The limits from rules 4 on. A name has at most 1,792 characters. */
#define APM2_LARGE_VALUE_BYTES_MAX 1572864
#define APM2_LARGE_CHANGES_MAX 128
#define APM2_RANGE_OBJECTS_MAX 16384

/* Where a revision is expected: the write has no condition. */
#define APM2_ANY_REVISION UINT64_MAX

/* Later versions append fields. */
struct apm2_object {
    const char *name;
    const void *value; /* a 0 follows it; NULL: not asked for, gone, or kept by a step */
    size_t value_size;
    uint64_t revision; /* of its last change */
    uint64_t created_revision;
    uint64_t n_changes; /* 1 after its creation */
    const char *lease;  /* the resource of the lease with which it ends; NULL: none */
    uint8_t lease_id[APM2_HASH_BYTES];
    const char *type;  /* NULL: it is no typed object */
    const char *state; /* likewise */

    /* Only of a typed object, whose value is its data in MessagePack. */
    uint8_t creator[APM2_HASH_BYTES];
    uint64_t lapses_ms;           /* 0: its state does not lapse by time */
    uint64_t request_revision;    /* of its last change that was no vote */
    uint64_t yes_votes, no_votes; /* a bit for each approver */
    uint64_t votes_version;       /* of the definition that lists these approvers */
};

/* As `apm2 object get --json` shows it, on one line. Free it with free(). */
APM2_API char *apm2_object_json(const struct apm2_object *object);

/* ---- writing ---- */

struct apm2_expectation {
    const char *name;
    uint64_t revision; /* 0: the object does not exist */
};

/* The names from `from` to below `to` are `count` objects, and none has a higher `revision`. */
struct apm2_range_expectation {
    const char *from;
    const char *to; /* NULL: to the end */
    uint64_t count; /* at most APM2_RANGE_OBJECTS_MAX */
    uint64_t revision;
};

/* Deletes the names from `from` to below `to`. */
struct apm2_range_delete {
    const char *from;
    const char *to; /* NULL: to the end */
    /* More objects are the error OBJECT_RANGE_EXCEEDED. A name above 1,024 characters counts twice.
     * The transaction takes room in its block for this many, so do not give far too much. */
    uint64_t count_max;
};

struct apm2_change {
    const char *name;
    bool is_delete; /* an object that does not exist may be deleted */
    const void *value;
    size_t value_size;
    const char *lease; /* the object ends with the lease of this resource; NULL: never */
    /* That lease's id. NULL: the session's one handle for the resource, or else the lease of the
     * `apm2 lease hold` that runs the program; without either, the call fails with LEASE_LOST. */
    const uint8_t *lease_id;
};

/* For `lease` and `lease_id`. Both live as long as the handle. */
APM2_API const char *apm2_held_resource(const struct apm2_held *held);
APM2_API const uint8_t *apm2_held_id(const struct apm2_held *held);

/* All changes take effect with one revision, or none does. The lists may be empty. */
struct apm2_transaction {
    size_t size;       /* sizeof(struct apm2_transaction): later versions append fields */
    const char *space; /* NULL: the session's */
    const struct apm2_expectation *expectations;
    uint32_t n_expectations;
    const struct apm2_range_expectation *ranges; /* they count among the expectations */
    uint32_t n_ranges;
    const struct apm2_change *changes;
    uint32_t n_changes;
    uint64_t before_ms;     /* it takes effect only in a block before this Unix time; 0: in any */
    uint64_t timeout_ms;    /* 0: 30 s */
    const char *request_id; /* as in struct apm2_event_options */
    const struct apm2_range_delete *range_deletes; /* they count among the changes */
    uint32_t n_range_deletes;
};

/* An expectation that does not hold is the error REVISION_MISMATCH. ret_revision may be NULL. */
APM2_API bool apm2_objects_change(struct apm2_session *session,
                                  const struct apm2_transaction *transaction,
                                  uint64_t *ret_revision, struct apm2_error_detail *ret_detail);
APM2_API bool apm2_call_change(struct apm2_session *session,
                               const struct apm2_transaction *transaction,
                               struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);

/* Transactions of one change. `if_revision` is a revision, 0, or APM2_ANY_REVISION. */
APM2_API bool apm2_object_put(struct apm2_session *session, const struct apm2_change *change,
                              uint64_t if_revision, uint64_t *ret_revision,
                              struct apm2_error_detail *ret_detail);
APM2_API bool apm2_object_delete(struct apm2_session *session, const char *name,
                                 uint64_t if_revision, struct apm2_error_detail *ret_detail);

struct apm2_step {
    size_t size;         /* sizeof(struct apm2_step): later versions append fields */
    const char *space;   /* NULL: the session's */
    const char *event;   /* as the type's definition names the step */
    const char *name;    /* of the object */
    const char *payload; /* a JSON object; NULL: {} */
    const char *state;   /* that it leads to; NULL will do unless the step has several */
    uint64_t ttl_ms;     /* the new state lapses sooner than the type says; 0: it does not */
    bool has_condition;
    uint64_t if_revision;    /* counts only with `has_condition` */
    const char *lease;       /* as in struct apm2_change */
    const uint8_t *lease_id; /* likewise */
    uint64_t timeout_ms;     /* 0: 30 s */
    const char *request_id;  /* as in struct apm2_event_options */
};

/* The text of a rejection names the field, or the state that the object is in. */
APM2_API bool apm2_object_step(struct apm2_session *session, const struct apm2_step *step,
                               uint64_t *ret_revision, struct apm2_error_detail *ret_detail);
APM2_API bool apm2_call_step(struct apm2_session *session, const struct apm2_step *step,
                             struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);

struct apm2_event_options {
    size_t size;         /* sizeof(struct apm2_event_options): later versions append fields */
    const char *json;    /* as for apm2_session_apply */
    uint64_t timeout_ms; /* 0: 30 s */
    /* The same event with the same id takes effect once, and a repeat gets the first one's result
     * (see apm2_request_nonce). NULL: every call is a new request. */
    const char *request_id;
};

/* Any event, built in or registered, with the guarantees at the top of this file. */
APM2_API bool apm2_call_event(struct apm2_session *session,
                              const struct apm2_event_options *options, struct apm2_call **ret_call,
                              struct apm2_error_detail *ret_detail);

/* Of a change, a step or a grant of a lease that has succeeded: the revision of its record.
 * Otherwise 0. */
APM2_API uint64_t apm2_call_revision(const struct apm2_call *call);

/* apm2_event_new can encode a step only with its type's definition. If that is what it lacks, this
 * gives the arguments of the question "definitions", to be freed with free(). Otherwise NULL. */
APM2_API char *apm2_event_needs_type(const struct apm2_cluster *cluster, const char *json,
                                     size_t n);
/* Takes the answer to that question. NOT_FOUND: no type is registered there. */
APM2_API bool apm2_cluster_learn_type(struct apm2_cluster *cluster, const char *space,
                                      const char *answer, struct apm2_error_detail *ret_detail);

/* ---- reading ---- */

/* Give `name`, or `prefix`, or a range. With none of them, all objects are selected. */
struct apm2_selection {
    size_t size;       /* sizeof(struct apm2_selection): later versions append fields */
    const char *space; /* NULL: the session's */
    const char *name;
    const char *prefix;
    const char *from;  /* the range's first name; NULL: from the beginning */
    const char *to;    /* the first name behind the range; NULL: to the end */
    const char *lease; /* only objects that end with the lease of this resource; NULL: all */
    uint64_t limit;    /* only the first so many; 0: all */
    bool omits_values;
    bool only_counts;
    bool skips_revision; /* the result's is 0, which saves a round trip for one `name` */
    bool is_stale;       /* needs no quorum, and may be out of date */
    uint64_t bytes_max;  /* of names and values, or it fails with TOO_LARGE; 0: no limit */
    uint64_t timeout_ms; /* for each page of the list; 0: 30 s */
};

/* Later versions append fields. */
struct apm2_objects {
    uint64_t revision; /* the namespace's: the list has all changes up to it, and no later one */
    uint64_t count;    /* of all selected objects, whatever the limit is */
    size_t n;
    const struct apm2_object *const *list; /* ordered by the bytes of their names */
};

/* The list includes all that was committed before the call. A `name` that does not exist gives an
 * empty list. */
APM2_API bool apm2_objects_list(struct apm2_session *session,
                                const struct apm2_selection *selection,
                                struct apm2_objects **ret_objects,
                                struct apm2_error_detail *ret_detail);
APM2_API void apm2_objects_free(struct apm2_objects **objects);
APM2_API bool apm2_call_list(struct apm2_session *session, const struct apm2_selection *selection,
                             struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);
/* The result of apm2_call_list, which lives as long as the call. NULL: there is none.
 * apm2_call_json gives the same as `apm2 object list --json` prints it. */
APM2_API const struct apm2_objects *apm2_call_objects(const struct apm2_call *call);

/* *ret_object is NULL if the object does not exist. Otherwise free it with free(). */
APM2_API bool apm2_object_get(struct apm2_session *session, const char *name,
                              struct apm2_object **ret_object,
                              struct apm2_error_detail *ret_detail);

/* ---- watching ---- */

/* Changes of the object `resource`, or of those below `prefix`. From "now", the present objects
 * come first as APM2_ITEM_OBJECT, and APM2_ITEM_LISTED ends them; a single object that does not
 * exist is APM2_ITEM_FREE. Changes are APM2_ITEM_PUT, APM2_ITEM_DELETED and APM2_ITEM_EXPIRED. A
 * number in `from` is the first revision to be told. With "oldest" and `ends_at_newest`, the watch
 * is the history. A cursor from inside a transaction repeats all of that transaction. */
APM2_API bool apm2_watch_objects(struct apm2_session *session,
                                 const struct apm2_watch_options *options,
                                 struct apm2_watch **ret_watch,
                                 struct apm2_error_detail *ret_detail);
/* apm2_watch_next has returned all changes up to this revision. It advances while nothing happens
 * to the watched objects. 0 until the watch has begun. */
APM2_API uint64_t apm2_watch_revision(struct apm2_watch *watch);
/* A quiet watch learns of other objects' revisions only every two seconds. This call asks at once,
 * and succeeds when apm2_watch_next can return all changes up to `revision` without waiting. Keep
 * reading meanwhile if those may exceed a MiB. A `timeout_ms` of 0 means 30 s. */
APM2_API bool apm2_call_watch_reach(struct apm2_watch *watch, uint64_t revision,
                                    uint64_t timeout_ms, struct apm2_call **ret_call,
                                    struct apm2_error_detail *ret_detail);
/* After the error PRUNED: the first revision from which a watch can begin. 0: it is not known. */
APM2_API uint64_t apm2_watch_oldest_revision(struct apm2_watch *watch);

#ifdef __cplusplus
}
#endif

#endif
