/*
 * apm2_observe - observations: progress, counters and evidence that need no quorum.
 *
 *     apm2_observe_put, apm2_observe_add, apm2_observe_subtract, apm2_observe_remove   one write
 *     apm2_observe_report   up to 1000 writes under one signature, files, and all options
 *     apm2_observe_cleanup  removal by prefix and by age
 *     apm2_observe_get, apm2_observe_file   one id
 *     apm2_observe_read     lists, watches, conflicts, late writes and proofs
 *
 * Each apm2_call_* function here starts the same work without blocking, and apm2_call_json gives
 * its result. The rules of apm2.h apply. All arguments are copied. Free results with free(); a NULL
 * `ret_json` is fine.
 *
 * Observations are eventually consistent. Each result has "nodes": how many nodes have stored the
 * write, or gave the same answer. A write that fails with UNDECIDED or CLOSED may still count.
 */
#ifndef APM2_LIBAPM2_APM2_OBSERVE_H
#define APM2_LIBAPM2_APM2_OBSERVE_H

#include "apm2.h"

#ifdef __cplusplus
extern "C" {
#endif

#define APM2_REPORT_ITEMS_MAX 1000
#define APM2_FILE_BYTES_MAX 1048576

enum apm2_observe_op {
    APM2_OBSERVE_PUT,
    APM2_OBSERVE_ADD,
    APM2_OBSERVE_REMOVE,
    APM2_OBSERVE_SUBTRACT,
};

struct apm2_observation {
    enum apm2_observe_op op;
    const char *id;
    const char *kind; /* REMOVE: NULL for all kinds */
    const char *json; /* PUT: the value. REMOVE: one member of a set, or NULL */
    uint64_t amount;  /* ADD, SUBTRACT */
    /* PUT: a file, or NULL. `json` is then NULL or an object, to which "sha256" and "size" are
     * added. */
    const void *file;
    size_t file_size;
};

/* A node takes all of its items or none. They have about 1 MiB together at most. */
struct apm2_report {
    size_t size; /* sizeof(struct apm2_report): later versions append fields */
    const struct apm2_observation *items;
    size_t n_items;
    const char *instance;   /* whose running total a PUT to a counter is; NULL: the key's */
    const char *request_id; /* additions that are repeated under it within 5 minutes count once */
    uint32_t copies;        /* nodes that must store it; 0: f + 1, and n - f with removals */
    const char *space;      /* NULL: the session's */
    uint64_t timeout_ms;    /* 0: 30 s. Nodes that answer BUSY are asked again for so long. */
    /* Only with removals: spare what was stamped from this Unix time on. It may be up to 5 minutes
     * ago. 0: now. */
    uint64_t before_ms;
};

/* The result is {"nodes", "time_ms", "feed", "seq", "late", "newer"}. "late" counts this key's
 * earlier writes that came too late. "newer" counts the removals, of the first 16, that leave a
 * value: one that `before_ms` spares, or that was written during the call. Refusals are DENIED,
 * QUOTA, ALREADY_SET, CLOCK_AHEAD, TOO_LATE and REJECTED. */
APM2_API bool apm2_call_report(struct apm2_session *session, const struct apm2_report *report,
                               struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);
APM2_API bool apm2_observe_report(struct apm2_session *session, const struct apm2_report *report,
                                  char **ret_json, struct apm2_error_detail *ret_detail);

/* These return how many nodes have stored the write, and 0 on failure. */
APM2_API uint32_t apm2_observe_put(struct apm2_session *session, const char *id, const char *kind,
                                   const char *json, struct apm2_error_detail *ret_detail);
APM2_API uint32_t apm2_observe_add(struct apm2_session *session, const char *id, const char *kind,
                                   uint64_t amount, struct apm2_error_detail *ret_detail);
APM2_API uint32_t apm2_observe_subtract(struct apm2_session *session, const char *id,
                                        const char *kind, uint64_t amount,
                                        struct apm2_error_detail *ret_detail);
APM2_API uint32_t apm2_observe_remove(struct apm2_session *session, const char *id,
                                      const char *kind, struct apm2_error_detail *ret_detail);

struct apm2_cleanup {
    size_t size;            /* sizeof(struct apm2_cleanup): later versions append fields */
    const char *prefix;     /* of the ids; it may be NULL or empty only with `all` */
    const char *kind;       /* NULL: any */
    uint64_t older_than_ms; /* since the value's last write; 0: any age */
    bool all;               /* the whole namespace */
    bool dry_run;           /* only list what would be removed */
    const char *after;      /* the last result's "next" */
    const char *space;      /* NULL: the session's */
    uint64_t
        timeout_ms; /* for each request to the nodes; 0: 30 s to list, and 3 minutes to remove */
};

/* Lists one page of values, and removes those that match. Call it again while the result has
 * "next". The result also has "values", the {"id", "kind"} that were removed; "listed", the number
 * that were looked at; and "undated", which is always 0. A write that is stamped after the listing
 * survives, and "newer" counts the values for which a node had such a write already. A failed call
 * is safe to repeat. */
APM2_API bool apm2_call_cleanup(struct apm2_session *session, const struct apm2_cleanup *cleanup,
                                struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);
APM2_API bool apm2_observe_cleanup(struct apm2_session *session, const struct apm2_cleanup *cleanup,
                                   char **ret_json, struct apm2_error_detail *ret_detail);

enum apm2_observe_what {
    /* {"values", "nodes"}, and "next" unless it is the last page. A large set comes in parts, of
     * which all but the last have "partial". */
    APM2_OBSERVE_LIST,
    /* The same for `id` in one piece. Without a value, "values" is empty. */
    APM2_OBSERVE_GET,
    /* {"values", "cursor", "reset", "listing", "nodes"}: first the list, and with each "cursor" as
     * `after` the values that have changed or are "removed". With "reset" the list begins again,
     * and it is complete when "listing" is false: what it has not named is gone. */
    APM2_OBSERVE_WATCH,
    APM2_OBSERVE_CONFLICTS, /* {"conflicts", "nodes", "next"} */
    APM2_OBSERVE_LATE,      /* {"late", "nodes", "next"} */
    APM2_OBSERVE_FILE,      /* the newest of `id`: {"sha256", "size", "base64", "nodes"} */
    APM2_OBSERVE_PROOF,     /* of the anchored values of `id`: a file for apm2_proof_verify */
    /* {"usage", "nodes", "next"}: the namespace's bytes of quota, as {"key", "origin", "bytes"}.
     * Rows that a capability pays for also have "tenant" and "tenant_bytes". Keys can repeat. */
    APM2_OBSERVE_USAGE,
};

struct apm2_observe_query {
    size_t size; /* sizeof(struct apm2_observe_query): later versions append fields */
    enum apm2_observe_what what;
    const char *id, *prefix, *kind; /* NULL: any */
    const char *after;              /* the last answer's "next" or "cursor" */
    uint32_t limit;                 /* of a page; 0: 1000 */
    uint32_t copies;                /* nodes that must agree; 0: f + 1 */
    uint64_t since_ms;              /* CONFLICTS: from this Unix time on */
    uint64_t wait_ms;               /* WATCH: for a change, up to 10 s */
    const char *space;              /* NULL: the session's */
    uint64_t timeout_ms;            /* beside `wait_ms`; 0: 30 s */
    const char *member;             /* PROOF: only this member of the set `kind`, as JSON */
    bool complete;                  /* PROOF: spells out that a set or a counter is proven whole */
    uint64_t flags;                 /* PROOF: 0 or APM2_OBSERVE_STALE */
};
/* Prove the newest anchor's values although later writes wait for an anchor, as without a quorum.
 * Otherwise the call then fails with NOT_CURRENT. */
#define APM2_OBSERVE_STALE 1u

APM2_API bool apm2_call_observations(struct apm2_session *session,
                                     const struct apm2_observe_query *query,
                                     struct apm2_call **ret_call,
                                     struct apm2_error_detail *ret_detail);
APM2_API bool apm2_observe_read(struct apm2_session *session,
                                const struct apm2_observe_query *query, char **ret_json,
                                struct apm2_error_detail *ret_detail);
/* APM2_OBSERVE_GET. `kind` may be NULL. */
APM2_API bool apm2_observe_get(struct apm2_session *session, const char *id, const char *kind,
                               char **ret_json, struct apm2_error_detail *ret_detail);
/* APM2_OBSERVE_FILE, as bytes that have been checked against their hash. */
APM2_API bool apm2_observe_file(struct apm2_session *session,
                                const struct apm2_observe_query *query, void **ret_bytes,
                                size_t *ret_size, struct apm2_error_detail *ret_detail);

#ifdef __cplusplus
}
#endif

#endif
