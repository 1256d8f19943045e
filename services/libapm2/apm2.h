/*
 * apm2 - submit events to an APM2 cluster and learn their outcomes.
 *
 *     apm2_cluster_open   the cluster's genesis: chain id, nodes, schemas
 *     apm2_key_read       an actor's key (apm2 key new)
 *     apm2_bundle_new     sign events as one bundle; its bytes may be sent again
 *     apm2_client_new     a connection to one node's client port
 *     apm2_client_submit  never blocks; any number under way at once
 *     apm2_client_next    what came back: the node's acceptance, then the outcome
 *
 * One node may lie: apm2_panel_... is the same with several, and sessions use it.
 * apm2_objects.h adds objects and the steps of registered types.
 *
 * A node that answers "OK" will send the outcome once the bundle is final. A client
 * whose node falls silent sends the same bytes to another one: a bundle takes effect
 * at most once, however often it is submitted.
 *
 * Functions return true on success, else false with the reason in ret_detail (NULL is
 * fine). Error names are those of schemas/errors.def and never change. Objects are
 * used by one thread at a time; a cluster outlives its clients.
 */
#ifndef APM2_LIBAPM2_APM2_H
#define APM2_LIBAPM2_APM2_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define APM2_API __attribute__((visibility("default")))

#define APM2_HASH_BYTES 32

struct apm2_error_detail {
    char error[32]; /* "UNREACHABLE" */
    char text[320];
};

/* A duration as the command and the settings take it: "500ms", "1.5s", "1h30m". BAD_INPUT for
 * another form, such as a number without a unit. */
APM2_API bool apm2_duration_read(const char *text, uint64_t *ret_ms,
                                 struct apm2_error_detail *ret_detail);

/* ---- cluster ---- */

struct apm2_cluster;

APM2_API bool apm2_cluster_open(const char *genesis_path, struct apm2_cluster **ret_cluster,
                                struct apm2_error_detail *ret_detail);
/* On a node's host: the validators in force as the node with this run directory knows them, from
 * the next client on. Without it they are those of genesis, or of validators.json beside it, which
 * the library keeps up to date: each node that answers tells who came since. Nodes keep their
 * indexes meanwhile, and new ones follow. */
APM2_API void apm2_cluster_follow(struct apm2_cluster *cluster, const char *run_dir);
APM2_API void apm2_cluster_close(struct apm2_cluster **cluster);
APM2_API const uint8_t *apm2_cluster_chain(const struct apm2_cluster *cluster);
APM2_API uint32_t apm2_cluster_n_nodes(const struct apm2_cluster *cluster);
/* "n1" */
APM2_API const char *apm2_cluster_node(const struct apm2_cluster *cluster, uint32_t i);
/* It told an outcome or an answer that others contradict: it lies, or its state is damaged. */
APM2_API bool apm2_cluster_doubts(const struct apm2_cluster *cluster, uint32_t i);
/* The height at which holders of the T0 keys last recovered the cluster, because its quorum was
 * lost for good. What only lost validators had decided above it does not count. 0: never. */
APM2_API uint64_t apm2_cluster_recovered_at(const struct apm2_cluster *cluster);
/* Rises when a client or a panel hears that the validators or their keys are others. The ones that
 * are open still ask the old validators: close them, and open new ones. Sessions do that
 * themselves.
 */
APM2_API uint64_t apm2_cluster_epoch(const struct apm2_cluster *cluster);

/* ---- keys ---- */

struct apm2_key;

/* An encrypted file needs its passphrase in the file that APM2_PASSPHRASE_FILE names, or as the
 * systemd credential "apm2.passphrase". The path may also name a mounted secret, or an inherited
 * pipe such as /dev/stdin, which yields its key only once. */
APM2_API bool apm2_key_read(const char *pem_path, struct apm2_key **ret_key,
                            struct apm2_error_detail *ret_detail);
/* With a passphrase that somebody typed. NULL: as apm2_key_read. */
APM2_API bool apm2_key_open(const char *pem_path, const char *passphrase, struct apm2_key **ret_key,
                            struct apm2_error_detail *ret_detail);
/* Wipes it. */
APM2_API void apm2_key_close(struct apm2_key **key);
APM2_API const uint8_t *apm2_key_public(const struct apm2_key *key);

/* ---- events and bundles ---- */

/* One event, checked and encoded. */
struct apm2_event;

/* From {"type", "namespace", "payload"} (namespace defaults to kernel). */
APM2_API bool apm2_event_new(struct apm2_cluster *cluster, const char *json, size_t n,
                             struct apm2_event **ret_event, struct apm2_error_detail *ret_detail);
APM2_API void apm2_event_free(struct apm2_event **event);
APM2_API const char *apm2_event_namespace(const struct apm2_event *event);
/* Bytes it takes up in a bundle. */
APM2_API size_t apm2_event_size(const struct apm2_event *event);

struct apm2_bundle {
    uint8_t id[APM2_HASH_BYTES];
    size_t size;
    uint8_t bytes[];
};

/* A random nonce. Of all bundles that one key signs with one nonce, wherever and in whatever
 * order, one takes effect, until the last of their expiry heights has passed; the others are
 * REPLAYED. So a new nonce is a new request, and the same one again is a repeat. */
APM2_API uint64_t apm2_nonce(void);

/* The nonce of the i-th bundle of a request that has a name. If the same events are submitted again
 * with it, by this host or another, they do not take effect again until the first bundle's expiry
 * height has passed, and the answer is the first one's outcome. */
APM2_API uint64_t apm2_request_nonce(const char *request_id, uint32_t i);

/* What is to be signed. */
struct apm2_draft {
    uint64_t nonce; /* apm2_nonce(), or a number of your own: see there */
    uint64_t expiry_height;
    const struct apm2_event *const *events; /* of one namespace */
    uint32_t n_events;
};

/* Signs. Free the bundle with free(). */
APM2_API bool apm2_bundle_new(const struct apm2_cluster *cluster, const struct apm2_key *key,
                              const struct apm2_draft *draft, struct apm2_bundle **ret_bundle,
                              struct apm2_error_detail *ret_detail);

/* ---- client ---- */

struct apm2_client;

/* To the node of this index. Connects in the background. */
APM2_API bool apm2_client_new(struct apm2_cluster *cluster, uint32_t node,
                              struct apm2_client **ret_client,
                              struct apm2_error_detail *ret_detail);
APM2_API void apm2_client_close(struct apm2_client **client);

/* `request`, any number below UINT64_MAX, comes back with everything that answers it. False with
 * error BUSY: not connected yet or the queue is full; nothing was sent, try again. */
APM2_API bool apm2_client_submit(struct apm2_client *client, uint64_t request,
                                 const struct apm2_bundle *bundle,
                                 struct apm2_error_detail *ret_detail);
/* The same for `n` bundles, numbered from `first_request` on. Small ones share a message, and so do
 * their replies, which saves client and node much work. Each has its own outcome. Returns how many
 * were sent; if they are fewer than `n`, `ret_detail` says why. */
APM2_API size_t apm2_client_submit_many(struct apm2_client *client, uint64_t first_request,
                                        const struct apm2_bundle *const *bundles, size_t n,
                                        struct apm2_error_detail *ret_detail);
/* From now on queries are the actor's, and the node tells more. The key is not kept. */
APM2_API void apm2_client_sign_in(struct apm2_client *client, const struct apm2_key *key);

/* `args` is JSON or NULL. Anybody may ask for "account"; an actor that has signed in also for
 * "leases", "capabilities", "actors", "event_get", "namespaces" and "parameters". An honest node's
 * answers contain everything that was committed anywhere before the question. A node that cannot be
 * sure answers NOT_CURRENT: ask another one. With "stale": true in the arguments it answers from
 * memory, with "age_ms". */
APM2_API bool apm2_client_query(struct apm2_client *client, uint64_t request, const char *verb,
                                const char *args, struct apm2_error_detail *ret_detail);

enum apm2_kind {
    APM2_ACCEPTED, /* reply on arrival; an outcome follows */
    APM2_REFUSED,  /* error and detail say why; nothing follows. Comes on arrival, or after
                    * ACCEPTED as BUSY or REJECTED, when the bundle was ordered twice */
    APM2_OUTCOME,  /* final */
    APM2_ANSWER,   /* reply to a query: error ("OK" or not), detail = JSON */
};

struct apm2_leases; /* see apm2_reply_lease */

/* Pointers are good until the client's next call. Texts end with a 0. */
struct apm2_reply {
    enum apm2_kind kind;
    uint64_t request;
    uint8_t bundle[APM2_HASH_BYTES];
    const char *error;
    const char *detail;
    /* OUTCOME; 0 = it expired without being ordered. If `block` is all zero and this is 1, it was
     * rejected without being ordered, because the key has a right to none of its events. */
    uint64_t height;
    uint64_t index;
    uint8_t block[APM2_HASH_BYTES];
    const uint8_t *codes; /* one per event: schemas/outcomes.def, 0 = applied */
    size_t n_codes;
    const struct apm2_leases *leases;
};

/* Who holds a resource. */
struct apm2_lease {
    uint8_t id[APM2_HASH_BYTES]; /* of the grant: renewing and releasing name it */
    uint64_t token;              /* a later grant of the resource has a higher one */
    uint8_t issuer[APM2_HASH_BYTES];
    char holder[129];
    uint64_t expires_ms; /* the holder stops then, by its own clock */
};

/* OUTCOME: the lease on the resource that the bundle's event (from 0) was about: one's own if it
 * was granted (apm2_lease_id tells), or the one that stands in the way. False: the resource is
 * free, or the event is about none. */
APM2_API bool apm2_reply_lease(const struct apm2_reply *reply, uint32_t event,
                               struct apm2_lease *ret_lease);

/* The id that a lease gets if the bundle's event (from 0) is granted. */
APM2_API void apm2_lease_id(const struct apm2_bundle *bundle, uint32_t event,
                            uint8_t ret_id[APM2_HASH_BYTES]);

/* The next reply that has arrived; false when there is none. Never blocks. */
APM2_API bool apm2_client_next(struct apm2_client *client, struct apm2_reply *ret_reply);

/* Waits until one of the clients has something, or takes messages again after it was BUSY, or the
 * time is over. */
APM2_API void apm2_client_wait(struct apm2_client *const *clients, uint32_t n, int timeout_ms);

/* For other event loops. Edge-triggered (ZMQ_FD): when it becomes readable, and after
 * each submit, call apm2_client_next until it says false; also once a second, for a node
 * that is known by name may come back at another address. */
APM2_API int apm2_client_fd(struct apm2_client *client);

/* ---- panel: several nodes, because one may lie ---- */

/* Like a client of the node `first`. But an outcome comes only once f + 1 of the validators have
 * told the same one, where f = (n - 1) / 3 may lie: so an honest one is among them. The same holds
 * for a lasting refusal and for an expiry, unless fewer than f + 1 can be reached. */
struct apm2_panel;

/* `trusts_first`: its word will do; nobody else is asked. */
APM2_API bool apm2_panel_new(struct apm2_cluster *cluster, uint32_t first, bool trusts_first,
                             struct apm2_panel **ret_panel, struct apm2_error_detail *ret_detail);
APM2_API void apm2_panel_close(struct apm2_panel **panel);
/* As apm2_client_submit. Once the reply has settled the request, or nobody waits for it any more,
 * forget it. */
APM2_API bool apm2_panel_submit(struct apm2_panel *panel, uint64_t request,
                                const struct apm2_bundle *bundle,
                                struct apm2_error_detail *ret_detail);
APM2_API void apm2_panel_forget(struct apm2_panel *panel, uint64_t request);
/* How many have told an outcome of a request that is not settled: too few, or different ones. */
APM2_API uint32_t apm2_panel_told(struct apm2_panel *panel, uint64_t request);
APM2_API bool apm2_panel_next(struct apm2_panel *panel, struct apm2_reply *ret_reply);
/* Until there may be something, or the time is over. */
APM2_API void apm2_panel_wait(struct apm2_panel *panel, int timeout_ms);

/* ---- session: a cluster and an actor, whichever node answers ---- */

/* All threads of a program may share it. A thread of the library sends again what is not answered,
 * and turns to another node when one is silent, slow, behind or cut off, or has refused a call.
 * Sessions of one process with the same genesis and key file share that thread and its connections.
 * In the child of a fork(), the functions of an inherited session, call or lease fail with FORKED
 * or do nothing; a new session works. */
struct apm2_session;

/* `genesis_path` and `key_path` are all that a host needs: copies will do. */
APM2_API bool apm2_session_open(const char *genesis_path, const char *key_path,
                                struct apm2_session **ret_session,
                                struct apm2_error_detail *ret_detail);
/* Ends its leases, and waits up to 2 s for the cluster to confirm that. Its calls end with the
 * error CLOSED. Their handles, and those of the leases, stay valid until they are closed or
 * released. */
APM2_API void apm2_session_close(struct apm2_session **session);
/* Begin with this node; others are asked only if it fails. It applies to all sessions that share
 * the connections. Otherwise they begin with the validator that the environment variable
 * APM2_FIRST_NODE names, or with a random one among the nearest. */
APM2_API void apm2_session_prefer(struct apm2_session *session, uint32_t node);
/* False, with UNREACHABLE, once fewer validators than a quorum have answered for a few seconds. The
 * text says what was observed of them, and what to do if they have moved. The session keeps looking
 * for them, and calls without a deadline keep waiting: show this text while you wait for such a
 * call. It does not block, and sends nothing. */
APM2_API bool apm2_session_is_in_touch(struct apm2_session *session,
                                       struct apm2_error_detail *ret_detail);
/* The namespace of leases, questions, records and events that name none. At first it is "kernel",
 * or APM2_LOGIN_NAMESPACE for the key that `apm2 login` has put into APM2_KEY. */
APM2_API bool apm2_session_set_namespace(struct apm2_session *session, const char *space,
                                         struct apm2_error_detail *ret_detail);

/* Whose word the session's questions and records are. Their JSON says "confirmed": true if f + 1
 * validators agree on it, and "contradicted_by" names the nodes that were caught lying so far. */
enum apm2_reads {
    APM2_READS_DEFAULT,   /* confirmed, or the call fails */
    APM2_READS_CONFIRMED, /* the same */
    APM2_READS_TRUST_NODE,
};
APM2_API void apm2_session_set_reads(struct apm2_session *session, enum apm2_reads reads);

/* A question as in apm2_client_query; waits for the answer. Free *ret_json with free(). With
 * "confirmed": true or "trust_node": true among its arguments it overrides the session's choice;
 * "stale" asks one node, too. A confirmed list comes whole, and the timeout counts anew
 * for each thousand rows. */
struct apm2_question {
    const char *verb;
    const char *args; /* JSON of at most 4 KiB, or NULL */
    uint64_t timeout_ms;
};
APM2_API bool apm2_session_ask(struct apm2_session *session, const struct apm2_question *question,
                               char **ret_json, struct apm2_error_detail *ret_detail);

/* After an import from etcd, one `seq` can be a record's number and the token of another record. It
 * is then refused with BAD_INPUT. Add this to a `seq` that is known to be a number. */
#define APM2_BY_NUMBER (UINT64_C(1) << 62)

/* The record of this number in the ledger of the namespace, as in `apm2 event get --seq`; waits for
 * it if it does not exist yet. Asked for one after the other, they show all that happens.
 * It needs no quorum, so NOT_FOUND says only that the record has not arrived within `wait_ms`. The
 * question "event_get" tells for certain whether it exists. */
struct apm2_place {
    const char *space; /* NULL: the session's */
    uint64_t seq;      /* from 0; a lease's token names the record that granted it, too */
    uint64_t wait_ms;
};
APM2_API bool apm2_session_record(struct apm2_session *session, const struct apm2_place *place,
                                  char **ret_json, struct apm2_error_detail *ret_detail);

/* Submits one event, {"type", "namespace", "payload"}, and waits until it is applied. If it is not,
 * ret_detail->error is the name of its outcome, as in "LEASE_CONFLICT". If the nodes refuse to
 * order it, the error may be "REJECTED" instead, and the text then begins with that name. The
 * payload of a registered type's step is {"resource": the object's name, "data": {...}}. */
APM2_API bool apm2_session_apply(struct apm2_session *session, const char *json,
                                 uint64_t timeout_ms, struct apm2_error_detail *ret_detail);

/* ---- leases that the session keeps ---- */

/* One that is held. The session renews it until it is released or the session closes. If the
 * process dies, others get the resource after the session's ttl. */
struct apm2_held;

/* Before the first lease; 10 s otherwise. */
APM2_API void apm2_session_set_ttl(struct apm2_session *session, uint64_t ttl_ms);

struct apm2_wish {
    const char *resource; /* "db/primary" */
    const char *holder;   /* a name for others to see; NULL: this host and process */
    uint64_t wait_ms;     /* for the present holder; 0: LEASE_CONFLICT at once */
};
/* Waits as apm2_call_take does. After a failure the program holds nothing: a request that is still
 * UNDECIDED is taken back. */
APM2_API bool apm2_lease_take(struct apm2_session *session, const struct apm2_wish *wish,
                              struct apm2_held **ret_held, struct apm2_error_detail *ret_detail);

/* Waits until nobody seems to hold the resource. False: not in time. For programs that want to do
 * something between attempts. */
APM2_API bool apm2_lease_await(struct apm2_session *session, const char *resource,
                               uint64_t wait_ms);

/* A later holder has a higher one. Write it with everything that the lease protects, and let the
 * database refuse lower ones: only that keeps out a process that was paused. */
APM2_API uint64_t apm2_held_token(const struct apm2_held *held);
/* For so long nobody else gets it. 0: it is lost. Does not wait. If somebody else releases it
 * (`apm2 lease release`), that normally shows after a third of the ttl, and always before others
 * can get it; with `--now` they get it at once. */
APM2_API uint64_t apm2_held_left_ms(const struct apm2_held *held);
/* Asks the cluster whether it is in force now: for long work, before each step. False with error
 * LEASE_LOST: it is over. With any other error nobody knows. */
APM2_API bool apm2_lease_check(struct apm2_held *held, struct apm2_error_detail *ret_detail);
/* Frees the handle in any case, so no other thread may be using it. False: others may have to wait,
 * for the ttl at most or until a node can be reached again: the session goes on releasing it. */
APM2_API bool apm2_lease_release(struct apm2_held **held, struct apm2_error_detail *ret_detail);

/* ---- calls: the same without blocking ---- */

#define APM2_FOREVER UINT64_MAX

/* One request under way. Of the functions below, only apm2_call_wait blocks. Those that start a
 * call fail only for bad input, a closed session (CLOSED) or a forked child (FORKED). Close each
 * call that was started. */
struct apm2_call;

APM2_API bool apm2_call_ask(struct apm2_session *session, const struct apm2_question *question,
                            struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);
APM2_API bool apm2_call_record(struct apm2_session *session, const struct apm2_place *place,
                               struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);
/* An event that was sent cannot be taken back: it may take effect after the call was closed. */
APM2_API bool apm2_call_apply(struct apm2_session *session, const char *json, uint64_t timeout_ms,
                              struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);

struct apm2_lease_options {
    size_t size;       /* sizeof(struct apm2_lease_options): later versions append fields */
    const char *space; /* NULL: the session's */
    const char *resource;
    const char *holder;  /* NULL: this host and process */
    uint64_t ttl_ms;     /* 0: the session's */
    uint64_t wait_ms;    /* for other holders, or APM2_FOREVER; 0: LEASE_CONFLICT at once */
    uint64_t timeout_ms; /* for the whole call; 0: wait_ms and 5 s, or 30 s if wait_ms is 0 */
    bool is_standalone;  /* it is renewed by itself, and needs no lease of the session */
};
/* Waiters get the lease in the order in which they asked. A wait
 * outlasts outages, changes of the leader and a rotation of the key. */
APM2_API bool apm2_call_take(struct apm2_session *session, const struct apm2_lease_options *options,
                             struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);
/* As apm2_lease_check. `timeout_ms` 0 means the time that the lease has left. */
APM2_API bool apm2_call_check(struct apm2_held *held, uint64_t timeout_ms,
                              struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);
/* As apm2_lease_release: it frees the handle in any case. `timeout_ms` 0 means 30 s. */
APM2_API bool apm2_call_release(struct apm2_held **held, uint64_t timeout_ms,
                                struct apm2_call **ret_call, struct apm2_error_detail *ret_detail);
/* Ends when the lease is lost (the result is false, with LEASE_LOST) or the program releases it
 * (true). A release by somebody else shows after a third of the ttl at most. */
APM2_API bool apm2_call_loss(struct apm2_held *held, struct apm2_call **ret_call,
                             struct apm2_error_detail *ret_detail);

APM2_API bool apm2_call_is_done(const struct apm2_call *call);
/* True: it is done. */
APM2_API bool apm2_call_wait(struct apm2_call *call, uint64_t timeout_ms);
/* Whether it has succeeded. A call that is not done gives BUSY. */
APM2_API bool apm2_call_result(const struct apm2_call *call, struct apm2_error_detail *ret_detail);
/* The answer to a question, or the record; it lives as long as the call. NULL: there is none. */
APM2_API const char *apm2_call_json(const struct apm2_call *call);
/* The lease of a take, which is the caller's from now on. NULL: none, or it was collected before.
 */
APM2_API struct apm2_held *apm2_call_held(struct apm2_call *call);
/* For the caller's own use. */
APM2_API void apm2_call_set_context(struct apm2_call *call, void *context);
APM2_API void *apm2_call_context(const struct apm2_call *call);
/* Cancels the call if it is under way, and frees it. A take is taken back: its place in the queue,
 * a request that may still be ordered, or a lease that apm2_call_held has not collected. A release
 * goes on in the background. */
APM2_API void apm2_call_close(struct apm2_call **call);

/* For event loops. It is readable while a call of the session is done, and has been neither
 * returned by apm2_session_next nor closed. Do not read or close it. -1: no descriptor is free. */
APM2_API int apm2_session_fd(struct apm2_session *session);
/* The next call that is done. NULL: there is none. */
APM2_API struct apm2_call *apm2_session_next(struct apm2_session *session);

/* ---- watches: changes of holder, and the ledger's records ---- */

/* A sequence of items, in order and complete, that f + 1 validators have confirmed. It goes on
 * across reconnects, restarts and changes of the validators. The watches of a process share their
 * questions to the nodes; it may have APM2_WATCHES_MAX for each key. */
struct apm2_watch;

#define APM2_WATCHES_MAX 16384

struct apm2_watch_options {
    size_t size;          /* sizeof(struct apm2_watch_options): later versions append fields */
    const char *space;    /* NULL: the session's */
    const char *resource; /* only this one; NULL: see `prefix` */
    const char *prefix;   /* only resources whose names begin with this; NULL or "": all */
    /* A cursor, a record's number or a token, "oldest" for the first record that is not pruned, or
     * "now", which is the same as NULL. */
    const char *from;
    uint64_t timeout_ms;     /* for the watch to begin; 0: 30 s */
    uint64_t silence_max_ms; /* it fails when apm2_watch_silence_ms exceeds this; 0: never */
    /* It fails with FELL_BEHIND when it has had a MiB unread, and has not caught up again within
     * this time; 0: 30 s. With APM2_FOREVER it goes on at the reader's pace. It also fails so at
     * an item above 128 KiB while the key's watches have 128 MiB of other large items unread. */
    uint64_t lag_max_ms;

    /* Only for records. */
    const char *types;   /* "LeaseIssued,LeaseExpired"; NULL: all */
    uint64_t n_before;   /* "now" begins so many records earlier, counting those of all types */
    bool ends_at_newest; /* APM2_ITEM_END follows once all that was committed before has come */
    bool is_stale;       /* "now" and "newest" need no quorum, and may be out of date */
};

/* Changes of holder. From "now", the present holders come first. Like the calls above, these two
 * fail only for bad input, CLOSED or FORKED, and with BUSY for too many watches. */
APM2_API bool apm2_watch_leases(struct apm2_session *session,
                                const struct apm2_watch_options *options,
                                struct apm2_watch **ret_watch,
                                struct apm2_error_detail *ret_detail);
/* The records of the ledger. */
APM2_API bool apm2_watch_records(struct apm2_session *session,
                                 const struct apm2_watch_options *options,
                                 struct apm2_watch **ret_watch,
                                 struct apm2_error_detail *ret_detail);

enum apm2_item_kind {
    APM2_ITEM_HELD,   /* a present holder */
    APM2_ITEM_FREE,   /* nobody holds the one resource that is watched */
    APM2_ITEM_LISTED, /* these were all present holders below the prefix */
    APM2_ITEM_GRANTED,
    APM2_ITEM_RELEASED,
    APM2_ITEM_EXPIRED, /* by its time, or with its session or capability */
    APM2_ITEM_RECORD,
    APM2_ITEM_END, /* it comes again with every further call */
    /* Of objects: see apm2_watch_objects. */
    APM2_ITEM_OBJECT,
    APM2_ITEM_PUT,
    APM2_ITEM_DELETED,
};

struct apm2_object;

/* Later versions append fields. */
struct apm2_item {
    enum apm2_item_kind kind;
    const char *resource; /* NULL: it is about none */
    const char *holder;   /* HELD and GRANTED; else NULL */
    uint64_t token;       /* likewise; else 0 */
    uint64_t seq;         /* of its record, if it has one */
    const char *cursor;   /* as `from`, it continues after this item */
    const char *json;     /* all of it, on one line; NULL for END */

    /* Only of objects. For one that is gone, the revision is that of its end. */
    const struct apm2_object *object; /* NULL for FREE, LISTED and END */
    uint64_t revision;                /* for FREE and LISTED: the namespace's */
    uint32_t n_following;             /* items of the same transaction, which have arrived */
    /* Of a change of an object. If it is above `revision`, that revision comes in several parts,
     * and `n_following` counts within one. All have come once apm2_watch_revision is this high. */
    uint64_t complete_at;
};

/* Waits up to `wait_ms` for the next item, which is valid until the next call; with 0 it does not
 * block. *ret_item is NULL if none has come. False: the watch has failed for good, as with PRUNED,
 * HISTORY_CUT, FELL_BEHIND or DENIED. */
APM2_API bool apm2_watch_next(struct apm2_watch *watch, uint64_t wait_ms,
                              const struct apm2_item **ret_item,
                              struct apm2_error_detail *ret_detail);
/* For event loops: a call that succeeds once apm2_watch_next has an item or a failure. It takes
 * nothing from the watch, so closing it early loses nothing. */
APM2_API bool apm2_call_watch(struct apm2_watch *watch, struct apm2_call **ret_call,
                              struct apm2_error_detail *ret_detail);
/* Where a new watch continues this one, also after a failure. It advances while nothing happens to
 * the watched resources, and is valid until the next call of this function. */
APM2_API const char *apm2_watch_cursor(struct apm2_watch *watch);
/* For how long no f + 1 validators that hear a quorum have confirmed that nothing is missing. Up to
 * 4 s are normal. */
APM2_API uint64_t apm2_watch_silence_ms(struct apm2_watch *watch);
/* No other thread may be using it. Its calls end with CLOSED. */
APM2_API void apm2_watch_close(struct apm2_watch **watch);

/* ---- proofs: files that anybody can check with genesis alone ---- */

/* What to prove: `object` as it is now, or else the holder of `resource`, or else that `bundle` is
 * final, or else record `seq`. */
struct apm2_proof_options {
    size_t size;       /* sizeof(struct apm2_proof_options): later versions append fields */
    const char *space; /* NULL: the session's. A bundle has its own */
    const char *resource;
    const char *nonce;  /* the verifier's, for a resource or an object; NULL: a random one */
    const char *bundle; /* its id in hex */
    uint64_t seq;
    bool with_content;   /* the whole bundle, or the derived event */
    uint64_t timeout_ms; /* 0: 10 s */
    const char *object;
    bool without_voters; /* of an approval: leave out the requester and the voters */
    uint64_t flags;      /* APM2_PROOF_PARTY, APM2_PROOF_WHOLE_BUNDLE */
};
/* The proof also names who acted: the key, and its member in a joint namespace. */
#define APM2_PROOF_PARTY 1u
/* A record's content is its whole bundle, in which the library may have batched other calls.
 * Without this flag, the proof of such a record with content fails with REJECTED. */
#define APM2_PROOF_WHOLE_BUNDLE 2u
/* apm2_call_json gives the file's text, which has been verified. Besides a node's refusals, the
 * errors are NOT_CURRENT (too few validators signed) and UNDECIDED (they did not sign the same). */
APM2_API bool apm2_call_proof(struct apm2_session *session,
                              const struct apm2_proof_options *options, struct apm2_call **ret_call,
                              struct apm2_error_detail *ret_detail);
/* The same, waiting. Free *ret_text with free(). */
APM2_API bool apm2_session_proof(struct apm2_session *session,
                                 const struct apm2_proof_options *options, char **ret_text,
                                 struct apm2_error_detail *ret_detail);

struct apm2_proof_check {
    size_t size;      /* sizeof(struct apm2_proof_check) */
    const void *text; /* the file's bytes */
    size_t text_size;
    const char *nonce; /* NULL: any, or none */
    uint64_t min_epoch;
};
/* Uses only the cluster's genesis, and any number of threads may call it at once. True: it is
 * valid, and *ret_json (NULL is fine) says what is proven, as `apm2 proof verify --json` does; free
 * it with free(). Otherwise ret_detail->error is the cause, as in "BAD_SIGNATURE". */
APM2_API bool apm2_proof_verify(const struct apm2_cluster *cluster,
                                const struct apm2_proof_check *check, char **ret_json,
                                struct apm2_error_detail *ret_detail);

/* "LEASE_CONFLICT", "the resource is leased to another holder". */
APM2_API const char *apm2_outcome_name(uint8_t code);
APM2_API const char *apm2_outcome_text(uint8_t code);

#ifdef __cplusplus
}
#endif

#endif
