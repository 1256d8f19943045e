/*
 * clients - bundles of clients: through the verifier threads into the mempool (clients.c), and
 * their outcomes back to the clients that wait (replies.c, waiters.h; recent_outcome.c and
 * past_outcome.c for bundles committed before).
 *
 * A client hears of its bundle twice: a reply when it is accepted or refused, and an outcome
 * when it is committed or has expired.
 */
#ifndef APM2_CLIENTS_H
#define APM2_CLIENTS_H

#include "common/platform/service/service.h"
#include "common/pure/event/outcome.h"
#include "common/pure/wire/wire.h"
#include "services/consensus/clients/past_line.h"
#include "services/consensus/clients/recheck.h"
#include "services/consensus/clients/roll_call.h"
#include "services/consensus/clients/waiters.h"
#include "services/consensus/commit/commit_log.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/mempool/verify_pool.h"
#include "services/consensus/peers/outbox.h"
#include "services/consensus/query/query.h"
#include "services/consensus/replica/replica.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/signer/statements.h"
#include "services/consensus/store/store.h"
#include "services/consensus/clients/denials.h"

struct clients {
    /* Borrowed. */
    const struct service_env *env;
    const struct roster *roster;
    const struct driver *driver;
    const struct replica *replica;
    struct mempool *mempool;
    struct verify_pool *verify_pool;
    struct store *store;
    const struct commit_log *log;
    struct outbox *outbox;
    struct statements *statements;

    struct client_listener *listener;
    uint32_t connections_max; /* the setting, or what the limit on open files allows */
    struct waiters *waiters;
    struct awaited *awaited;
    struct past_line past_line;
    struct recheck recheck;
    struct roll_calls roll_calls;
    struct denials denials;
    uint64_t refusals_paid_us[4096]; /* by delegate (admission.c) */
    uint64_t all_refusals_paid_us;   /* the latest of them */
    struct {
        uint64_t next_ms[1024]; /* by connection (line_test.c) */
        uint64_t paid_ms;
    } line_tests;
    struct hash forced; /* the change that the operator exempts from the quorum guard */
    uint64_t forced_until_ms;
    struct root_change *root_change; /* waits for its pieces or the signer; may be nullptr */
    struct reply_batches *batches;
    uint8_t *frame; /* FRAME_BYTES_MAX: messages are encoded here */
};

[[nodiscard]] enum apm_err clients_start(struct clients *clients,
                                         const struct client_listener_config *config,
                                         struct error_detail *ret_detail);
/* Call it after the store has ended. All zero is fine too. */
void clients_stop(struct clients *clients);
/* After a reload of the settings. */
void clients_configure(struct clients *clients);

/* Does the connection count towards client_connections_max already, or is it local? */
bool clients_is_admitted(const struct clients *clients, const struct client_ref *client);
uint32_t clients_count_admitted(const struct clients *clients);

/* What a request gets if it arrives on a new connection, and the node has no place left. */
enum when_full {
    WHEN_FULL_REFUSE,
    WHEN_FULL_SERVE,   /* an answer, but no place */
    WHEN_FULL_RESERVE, /* an answer, and a place of the reserve if one is left */
};

/* For a connection that is not admitted, once the actor's signature is checked. False: refuse the
 * request. */
bool clients_admit_connection(struct clients *clients, const struct client_ref *client,
                              const struct key *actor, enum when_full when_full);

/* A client's bundle as it arrives, and when it comes back from the verifier threads. `working` has
 * a bit for each validator that works; it matters only for a bundle with is_config. */
void clients_submit(struct clients *clients, const struct client_ref *from,
                    const struct key *origin, const struct wire_submit *submit);
/* The same for all bundles of a batch. False, and none is taken: it is no good batch. */
bool clients_submit_batch(struct clients *clients, const struct client_ref *from,
                          const struct key *origin, const struct wire_batch *batch);
/* Only an admitted connection is served. It gets an acceptance if a large bundle is here or is
 * arriving, so that the client sends no further copy. */
void clients_await(struct clients *clients, const struct client_ref *from,
                   const struct wire_await_outcome *message);
void clients_take(struct clients *clients, const struct verify_job *job, uint64_t working);
/* For a verified bundle with is_config: it waits in `roll_calls` if it matters who works. */
void clients_take_change(struct clients *clients, const struct verify_job *job);
/* Takes a waiting bundle out, and tells its clients, if its signer or nonce is spent, or its
 * signer's share of the ledger. False: it stays. */
bool clients_drop_if_useless(struct clients *clients, const struct hash *id);
/* Drops the bundles that no later block may hold, and tells their clients. */
void clients_expire(struct clients *clients);
/* A checked and admitted bundle, a client's or a validator's, into the mempool. */
enum mempool_verdict clients_add(struct clients *clients, const struct verify_job *job);
/* Would the next block certainly reject it? Looks at every event, but at no signature. */
struct authority_refusal clients_admit(const struct clients *clients,
                                       const struct bundle_view *bundle);
enum metric_label clients_refusal_label(enum outcome code);

/* Tells the clients that wait for a bundle of this executed block. */
void clients_tell_block(struct clients *clients, const struct commit_running *block);
/* To every client that waits for the bundle; nullptr if it expired without being ordered. */
void clients_outcome(struct clients *clients, const struct wire_outcome *outcome,
                     const struct bundle_view *bundle, const uint64_t *revisions);
/* No later block may have the bundle. */
bool clients_has_expired(const struct clients *clients, const struct bundle_view *bundle);
/* If a bundle was sent again while this node was still catching up, it may be ordered twice. The
 * client has to learn the first outcome, and this is not it. */
bool clients_is_repeat(const struct wire_outcome *outcome);
/* The bundle left the mempool because execution would answer `code`. Tells its clients. */
void clients_spent(struct clients *clients, const struct hash *bundle, enum outcome code);
/* It left the mempool, and may be sent again later. */
void clients_put_off(struct clients *clients, const struct hash *bundle, enum mempool_verdict why);

/* What execution would answer now to a bundle with this body: APPLIED when it may take
 * effect. */
enum outcome clients_judge(const struct clients *clients, const struct wire_bundle_body *body);
/* The waiter's bundle is here already, and has no outcome yet. Takes the waiter, and replies. */
void clients_wait_again(struct clients *clients, struct waiter *waiter, const struct hash *bundle);
/* Sends one client the outcome of a bundle that was executed earlier, with its leases as they are
 * now. */
void clients_send_earlier_outcome(struct clients *clients, const struct client_ref *client,
                                  const struct wire_outcome *outcome,
                                  const struct bundle_view *bundle, const uint64_t *revisions);
void clients_reply(struct clients *clients, const struct client_ref *client,
                   const struct hash *bundle, enum apm_err err, const char *detail);
/* The answer to a question. */
void clients_answer(struct clients *clients, const struct client_ref *client, enum apm_err err,
                    struct span body);
void clients_send_message(struct clients *clients, const struct client_ref *client, enum wire_id id,
                          const void *message);
void clients_send(struct clients *clients, const struct client_ref *client, struct span frame);
/* Sends what has been collected for clients that read batches. Each turn ends with it. */
void clients_flush(struct clients *clients);
bool clients_owe_flush(const struct clients *clients);

/* line_test.c: answers with padding. Only an admitted connection gets any. */
void clients_test_line(struct clients *clients, const struct client_ref *from,
                       const struct wire_line_test *test);

/* overload.c: why a bundle of this size is answered with "busy" before it is hashed. nullptr: it is
 * not. */
const char *overload_reason(const struct clients *clients, const struct client_ref *client,
                            size_t size);

/* quorum_guard.c: REJECTED if the bundle changes the validators so that too few would work. BUSY
 * while another such change waits. The query `force` exempts one approved change. */
[[nodiscard]] enum apm_err quorum_guard_check(const struct clients *clients,
                                              const struct bundle_view *bundle, uint64_t working,
                                              struct error_detail *ret_detail);
/* Would the guard refuse the bundle if only these validators worked? */
bool quorum_guard_objects(const struct clients *clients, const struct bundle_view *bundle,
                          uint64_t working);
enum apm_err query_force(struct clients *clients, struct query_args *args, struct buf *ret_body);

/* root_change.c: submits an approved new root or root acts under the validator's key. Answers the
 * ticket once the bundle is in the mempool. */
void root_change_begin(struct clients *clients, uint64_t ticket, struct query_args *args);

/* recent_outcome.c: answers from memory, now or once the bundle's block is executed, and takes the
 * waiter. False: only the database can tell. */
bool recent_outcome_answer(struct clients *clients, struct waiter *waiter,
                           const struct bundle_view *bundle);
/* The same for a bundle that the mempool does not know. */
bool recent_outcome_answer_recorded(struct clients *clients, struct waiter *waiter,
                                    const struct bundle_view *bundle);

/* past_outcome.c: the outcome of a bundle committed before, or of the one that first made the same
 * request. Of `bundle` the id is enough; `body` has its bytes, nullptr if they are not at hand. */
void past_outcome_answer(struct clients *clients, const struct client_ref *client,
                         const struct bundle_view *bundle, struct body *body);
/* The store has ended: drops the questions that it did not answer. */
void past_outcome_stop(struct clients *clients);

/* admission.c */

struct submission {
    const struct client_ref *client;
    const struct key *origin;
    const struct bundle_view *bundle;
    struct body *body; /* nullptr until its signature is checked */
};

/* Keeps out of blocks what execution would certainly reject, and what the signer has no right to.
 * True: the client has been answered, or will be. */
bool clients_turn_away(struct clients *clients, const struct submission *submission);

/* Holds a request whose currency is not confirmed, as recheck.h describes. After an error the
 * caller answers with it, and with this text. */
enum apm_err clients_recheck(struct clients *clients, const struct client_ref *client,
                             const struct key *origin, enum wire_id id, const void *message);
#define CLIENTS_RECHECK_TEXT                                                                       \
    "this node knows no right of the key for this, and cannot make sure just now that it is "      \
    "current"

#endif
