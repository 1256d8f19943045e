/*
 * apm2_command - what the `apm2` command and the gateway need of the engine beyond apm2.h.
 *
 * Not installed, and not exported by the shared library: it may change with every version.
 */
#ifndef APM2_LIBAPM2_APM2_COMMAND_H
#define APM2_LIBAPM2_APM2_COMMAND_H

#include "services/libapm2/apm2.h"
#include "services/libapm2/apm2_approval.h"
#include "services/libapm2/apm2_objects.h"

/* What the cluster's genesis allows. */
struct apm2_limits {
    uint64_t expiry_heights; /* for how long a bundle is signed, unless the user says otherwise */
    uint64_t expiry_heights_max;
    uint64_t bundle_bytes_max, bundle_events_max, bundle_cost_max;
    uint64_t event_bytes_max;      /* of an event that shares its bundle */
    uint64_t lone_event_bytes_max; /* of a transaction that is alone in it */
};
struct apm2_limits apm2_cluster_limits(const struct apm2_cluster *cluster);

/* Copies an event record whose bytes must not change. */
struct apm2_event *apm2_event_of_record(const char *space, const uint8_t *bytes, size_t size);
/* Returns the event's type as an `enum event_type` (common/pure/event/event.h). */
uint32_t apm2_event_type(const struct apm2_event *event);
/* What it counts against `bundle_cost_max` under the newest rules. */
uint32_t apm2_event_cost(const struct apm2_event *event);

/* ---- keys that do not come from a file ---- */

/* `secret` has libsodium's 64 bytes. */
struct apm2_key *apm2_key_of_secret(const uint8_t *secret);
struct apm2_key *apm2_key_copy(const struct apm2_key *key);

/* Makes an Ed25519 signature in another program. It may be called in the engine's thread, which
 * stands still meanwhile. If it fails, the request is refused with its error. */
typedef bool apm2_signer(const uint8_t *public_key, const uint8_t *statement, size_t size,
                         uint8_t *ret_signature, struct apm2_error_detail *ret_detail);
/* Makes a key for sessions with this cluster. It calls the signer once now, for all reads, and
 * later once for each bundle or report. */
bool apm2_key_of_signer(const struct apm2_cluster *cluster, const uint8_t *public_key,
                        apm2_signer *signer, struct apm2_key **ret_key,
                        struct apm2_error_detail *ret_detail);

/* ---- a session with an engine of its own ---- */

struct apm2_setup {
    struct apm2_cluster *cluster; /* borrowed: nobody else may use it until the session is closed */
    const struct apm2_key *key;   /* copied; nullptr: it only asks what anybody may */
    const char *key_path;         /* where a rotated key appears; nullptr: nowhere */
    uint32_t first_node;
    bool seeks_near;     /* leave the first node for a much nearer one */
    bool is_only_node;   /* never turn to another */
    bool is_for_renewal; /* a node at its limit of connections tells it the height all the same */
    bool trusts_node;    /* its word will do */
    /* For reading from a trusted node on this host: its admin socket, which needs no `key`. It is
     * borrowed. nullptr: the node's client port is used. */
    const char *local_socket;
    /* By so much the calls' timeouts may grow with the round trip. 0 if the user has chosen them.
     */
    uint64_t stretch_max_ms;
    uint64_t expiry_heights; /* 0: as apm2_cluster_limits says, and what expires is signed again */
};
bool apm2_session_adopt(const struct apm2_setup *setup, struct apm2_session **ret_session,
                        struct apm2_error_detail *ret_detail);

/* Waits until a quorum has told the chain's height, and turns to a node that answers. Nodes that
 * are loading get `loading_ms`, if that is longer. DENIED: no node knows the key. */
bool apm2_session_check_account(struct apm2_session *session, uint64_t timeout_ms,
                                uint64_t loading_ms, struct apm2_error_detail *ret_detail);
/* In a session that trusts its only node, waits for that node's first reply. *ret_json, which the
 * caller frees, is the answer or the refusal. Without a reply it is nullptr, and UNREACHABLE says
 * what was observed. */
bool apm2_session_query_node(struct apm2_session *session, const struct apm2_question *question,
                             char **ret_json, struct apm2_error_detail *ret_detail);
/* The same in a session of its own, with the setup's first node. */
bool apm2_query_node(struct apm2_setup setup, const struct apm2_question *question, char **ret_json,
                     struct apm2_error_detail *ret_detail);
/* For apm2_query_node, to a node whose genesis is not known. */
struct apm2_cluster *apm2_cluster_of_host(const char *address, uint16_t port,
                                          const uint8_t curve_key[APM2_HASH_BYTES]);

struct succession;

struct apm2_roll {
    bool has_quorum;    /* so many answer with their keys, and know of no later validators */
    bool is_superseded; /* a later epoch is proven, but nobody has told all of its cards */
    uint32_t n_answering;
    uint32_t n_with_other_keys; /* at their addresses, another node of this cluster answers */
    char observed[256];         /* of those that do not answer, in parentheses after a blank */
};
/* Asks the validators until a quorum has answered, or for `wait_ms`. They have to be complete, and
 * take over the changes that are proved meanwhile. It writes no file. */
bool apm2_roll_call(const char *genesis_path, struct succession *validators, uint64_t wait_ms,
                    struct apm2_roll *ret_roll, struct apm2_error_detail *ret_detail);

/* Sets `stretch_max_ms` for all sessions with this key. */
void apm2_session_set_stretch(struct apm2_session *session, uint64_t max_ms);
/* What is added to the calls' timeouts at present. */
uint64_t apm2_session_stretch_ms(struct apm2_session *session);
/* What it adds for a write of this size, which the validators may pass on over narrow lines. */
uint64_t apm2_session_spreading_ms(struct apm2_session *session, size_t n_bytes);
/* What a call of several round trips may take longer than on a fast network. */
uint64_t apm2_session_delay_ms(struct apm2_session *session);
bool apm2_session_is_connected(struct apm2_session *session, const char *node);
/* The public key that signs now. */
void apm2_session_actor(struct apm2_session *session, uint8_t ret_key[APM2_HASH_BYTES]);

/* ---- bundles ---- */

enum apm2_fate {
    APM2_FATE_OPEN, /* it may still be ordered, if it was sent */
    APM2_FATE_FINAL,
    APM2_FATE_EXPIRED,
    APM2_FATE_REFUSED,
};

/* What became of a bundle. */
struct apm2_receipt {
    enum apm2_fate fate;
    bool is_signed;
    uint8_t bundle[APM2_HASH_BYTES];
    uint32_t position; /* of the first event in the bundle, which other calls may share */
    uint64_t expiry_height;
    uint64_t sent_us;    /* the first time, by clock_mono_us; 0: never */
    uint64_t latency_us; /* from then to the outcome */
    uint32_t n_told;     /* OPEN: validators that told an outcome, but too few the same */
    uint64_t height;     /* FINAL */
    uint8_t code;        /* FINAL: the outcome of the first event */
    bool has_lease;      /* FINAL: the resource of the first event is leased */
    struct apm2_lease lease;
    uint64_t revision; /* FINAL: that the first event wrote or granted; 0: none */
    /* FINAL: why it was rejected, beyond its outcome's text. OPEN: what was observed of the nodes,
     * in parentheses after a blank. May be empty. */
    char note[200];
    struct apm2_error_detail detail; /* the last refusal, if there was one */
};

struct apm2_submission {
    const struct apm2_event *const *events; /* the events are borrowed until the call is closed */
    uint32_t n_events;
    uint64_t nonce;
    bool is_named; /* by a request id: an earlier bundle with this nonce may be the one that counts
                    */
};
/* Has no deadline. Succeeds when the bundle is final, whatever its outcomes are. */
bool apm2_call_submit(struct apm2_session *session, const struct apm2_submission *submission,
                      struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);

/* Of the last bundle of a submission, take or release, as far as it has come. */
void apm2_call_receipt(const struct apm2_call *call, struct apm2_receipt *ret_receipt);
/* Of a final submission: one outcome for each event. It lives as long as the call. */
const uint8_t *apm2_call_codes(const struct apm2_call *call);

/* ---- reads ---- */

enum apm2_read_end {
    APM2_READ_OPEN,      /* or the time was over, and too few agreed */
    APM2_READ_CONFIRMED, /* the answer, or the refusal */
    APM2_READ_TOO_FEW,   /* some answer alike, and the others are out of reach */
    /* Nobody has answered: */
    APM2_READ_UNREACHABLE, /* fewer than f + 1 are within reach */
    APM2_READ_NOT_CURRENT, /* more may be */
};

/* As apm2_call_ask, but it asks all validators, to find a liar, and fails
 * as soon as waiting is of no use. A list takes the argument "prefix". With the argument
 * "confirmed", it also confirms a query whose rule is WHOLE. */
bool apm2_call_confirm(struct apm2_session *session, const struct apm2_question *question,
                       struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);

struct apm2_read_state {
    enum apm2_read_end end;
    uint64_t n_rows;     /* of a list, so far */
    const char *refusal; /* {"message", "hint"}, for as long as the call lives; nullptr: none */
};
void apm2_call_read_state(const struct apm2_call *call, struct apm2_read_state *ret_state);
/* The answer of such a call that has succeeded; a list comes in parts. Free each with free(). */
char *apm2_call_next_page(struct apm2_call *call, bool *ret_is_last);

struct apm2_observe_query;
struct json_t;
/* A list or a watch of observations below several prefixes, in place of the query's `prefix`. They
 * are a JSON array, in order, and none lies within another. */
bool apm2_call_observations_within(struct apm2_session *session,
                                   const struct apm2_observe_query *query,
                                   const struct json_t *prefixes, struct apm2_call **ret_call,
                                   struct apm2_error_detail *ret_detail);

/* One page of a confirmed list, in the order of the names. Each call reads the whole list. */
struct apm2_window {
    const char *verb;   /* "leases" or "capabilities", of the session's namespace */
    const char *prefix; /* of the names; nullptr: all */
    const char *after;  /* the page begins behind this name; nullptr: at the first */
    const char *scope;  /* only capabilities whose resource prefix begins so; nullptr: all */
    uint32_t limit;     /* at least 1 */
    uint64_t timeout_ms;
};
/* apm2_call_json gives the answer of apm2_call_ask with three more members: "count" of all selected
 * rows, how many of them are "skipped" before the page, and "next", the `after` of the next page.
 */
bool apm2_call_window(struct apm2_session *session, const struct apm2_window *window,
                      struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);

/* ---- reports ---- */

struct apm2_report;
struct buf;

/* Encodes a report without a key or a signature, for the node on this host to write as its own.
 * Pass a zeroed buffer, and release it also after a failure. */
bool apm2_report_for_node(const struct apm2_report *report, struct buf *ret_bytes,
                          struct apm2_error_detail *ret_detail);

/* ---- leases that the session does not keep ---- */

struct apm2_acquisition {
    const char *resource, *holder;
    uint64_t ttl_ms;
    const uint8_t *session; /* the id of a lease with which this one ends; nullptr: none */
    uint64_t wait_ms;       /* in the queue; 0: LEASE_CONFLICT at once */
    uint64_t timeout_ms;    /* for the cluster's answers, beyond `wait_ms` */
    /* A repeat, from any host, gets the same grant or waits in the same place. nullptr: none will
     * come, so the request is taken back if the call is closed or ends undecided. */
    const char *request_id;
};
/* The call's receipt has the lease: the granted one, or after LEASE_CONFLICT the one in the way. */
bool apm2_call_acquire(struct apm2_session *session, const struct apm2_acquisition *options,
                       struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);

/* ---- following a lease ---- */

/* The descriptor of an adopted session is also readable after the state of one of its takes or
 * leases has changed. Call this before you read their states. */
void apm2_session_clear_news(struct apm2_session *session);

/* The descriptor of this adopted session is then also readable, until the news are cleared, after
 * the result of apm2_session_is_in_touch has changed. */
void apm2_session_tell_outages(struct apm2_session *session);

/* A take then ends with the short first term of a long lease, which is extended a moment later. A
 * holder that is done by then saves that write. */
void apm2_session_extend_later(struct apm2_session *session);

/* A take of a standalone lease then ends only once the lease lasts this long, whatever its ttl. */
void apm2_session_hold_at_least(struct apm2_session *session, uint64_t least_ms);

struct apm2_take_state {
    bool is_blocked;
    struct apm2_lease blocker; /* only its holder and its expiry */
    bool lacks_key;            /* the key was rotated, and its file does not hold the new one */
    bool lacks_least;          /* the last grant could not be extended to the least time */
};
void apm2_call_take_state(const struct apm2_call *call, struct apm2_take_state *ret_state);

struct apm2_held_state {
    struct apm2_lease lease;
    uint64_t ends_ms;    /* at the earliest, by clock_boot_ms */
    uint64_t span_ms;    /* how long the last grant or renewal was for */
    uint64_t n_renewals; /* that were applied */
    bool is_lost;
    bool is_refused;             /* the last renewal was, and the next one follows */
    struct apm2_receipt receipt; /* of the last renewal that was decided */
};
void apm2_held_state(const struct apm2_held *held, struct apm2_held_state *ret_state);

/* Frees the handle and leaves the lease to expire. */
void apm2_held_leave(struct apm2_held **held);

/* The id of the lease on this resource, if the process belongs to the job of its `lease hold`. */
bool apm2_grant_of_job(const char *space, const char *resource, uint8_t ret_id[APM2_HASH_BYTES]);

/* ---- following a watch ---- */

/* In numbers of records; all 0 until the watch has begun. */
struct apm2_watch_progress {
    uint64_t first; /* it began here */
    uint64_t next;
    uint64_t n_records; /* of the namespace, as far as the nodes have told */
    /* About the memory that its present holders or objects take; 0 once they are told. */
    uint64_t present_bytes;
    bool has_begun;
    bool has_skipped;  /* the records before `first` were wanted too, but are pruned */
    char doubted[200]; /* the nodes that have contradicted the others, separated by blanks */
};
struct apm2_watch_progress apm2_watch_progress(struct apm2_watch *watch);

struct apm2_renewal {
    const char *resource;
    const uint8_t *lease_id;
    uint64_t ttl_ms, timeout_ms;
    bool wants_grace;
};
/* As apm2_call_event with a LeaseRenewed or a LeaseRenewedWithGrace, without the cost of JSON. The
 * resource and the TTL have to be valid. */
bool apm2_call_renewal(struct apm2_session *session, const struct apm2_renewal *renewal,
                       struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);

struct apm2_transaction;
struct object_edits;

/* As apm2_call_change, with these edits in place of the transaction's lists. */
bool apm2_call_edits(struct apm2_session *session, const struct apm2_transaction *transaction,
                     const struct object_edits *edits, struct apm2_call **ret_call,
                     struct apm2_error_detail *ret_detail);

/* The transaction as an event for apm2_call_submit, in the session's namespace. nullptr: refused.
 */
struct apm2_event *apm2_transaction_event(struct apm2_session *session,
                                          const struct apm2_transaction *transaction,
                                          struct apm2_error_detail *ret_detail);

struct apm2_prefixes {
    const char *const *list; /* none is empty */
    uint32_t n;              /* 1 to 400 */
};

/* Like apm2_watch_objects, for the objects below any of these prefixes, in one order. It borrows
 * them until it is closed. `options` has no name and no prefix, and does not begin "now". Where
 * reads are limited, each prefix has to be exactly that of one of the key's capabilities. */
bool apm2_watch_prefixes(struct apm2_session *session, const struct apm2_watch_options *options,
                         struct apm2_prefixes prefixes, struct apm2_watch **ret_watch,
                         struct apm2_error_detail *ret_detail);

/* The watch's changes of objects get no `json`, `seq` and `cursor`, which saves most of their cost.
 */
void apm2_watch_make_bare(struct apm2_watch *watch);
/* The watch shares its stream with no other, so a reader of old records never holds it up. */
void apm2_watch_keep_apart(struct apm2_watch *watch);
/* Watches share a large change or record until apm2_watch_next copies it. */
bool apm2_watch_next_is_large(struct apm2_watch *watch);
/* Frees the last item, which otherwise stays until there is another. */
void apm2_watch_drop_item(struct apm2_watch *watch);

#endif
