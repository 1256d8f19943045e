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

#include "common/pure/event/outcome.h"
#include "common/pure/wire/wire.h"
#include "services/consensus/clients/waiters.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/mempool/verify_pool.h"

struct node;

bool clients_on_message(void *arg, short revents);
bool clients_on_verified(void *arg, short revents);
void clients_frame(struct node *node, const struct client_ref *client, const struct key *origin,
                   struct span frame);
/* A checked and admitted bundle, a client's or a validator's, into the mempool. */
enum mempool_verdict clients_add(struct node *node, const struct verify_job *job);
/* Would the next block certainly reject it? Looks at every event, but at no signature. */
struct authority_refusal clients_admit(const struct node *node, const struct bundle_view *bundle);
enum metric_label clients_refusal_label(enum outcome code);

/* To every client that waits for the bundle; NULL if it expired without being ordered. */
void clients_outcome(struct node *node, const struct wire_outcome *outcome,
                     const struct bundle_view *bundle);
/* No later block may have the bundle. */
bool clients_has_expired(const struct node *node, const struct bundle_view *bundle);
/* If a bundle was sent again while this node was still catching up, it may be ordered twice. The
 * client has to learn the first outcome, and this is not it. */
bool clients_is_repeat(const struct wire_outcome *outcome);
/* The bundle left the mempool because execution would answer `code`. Tells its clients. */
void clients_spent(struct node *node, const struct hash *bundle, enum outcome code);
/* It left the mempool, and may be sent again later. */
void clients_put_off(struct node *node, const struct hash *bundle, enum mempool_verdict why);

/* What execution would answer now to a bundle with this body: APPLIED when it may take
 * effect. */
enum outcome clients_judge(const struct node *node, const struct wire_bundle_body *body);
/* The waiter's bundle is here already, and has no outcome yet. Takes the waiter, and replies. */
void clients_wait_again(struct node *node, struct waiter *waiter, const struct hash *bundle);
/* Sends one client the outcome of a bundle that was executed earlier, with its leases as they are
 * now. */
void clients_send_earlier_outcome(struct node *node, const struct client_ref *client,
                                  const struct wire_outcome *outcome,
                                  const struct bundle_view *bundle);
void clients_reply(struct node *node, const struct client_ref *client, const struct hash *bundle,
                   enum apm_err err, const char *detail);
void clients_send(struct node *node, const struct client_ref *client, struct span frame);

/* on_query.c: a question that anybody may ask. All askers share a rate of large ones. */
#define LARGE_QUESTIONS_BYTES_PER_S (2u * MIB)
void clients_on_query(struct node *node, const struct client_ref *client,
                      const struct wire_query *query);

/* on_read.c: a question of an actor elsewhere. `connection` is the connection's CURVE key. */
void clients_on_read(struct node *node, const struct client_ref *client,
                     const struct key *connection, const struct wire_read *message);

/* overload.c: why a bundle of this size is answered with "busy" before it is hashed. NULL: it is
 * not. */
const char *overload_reason(const struct node *node, const struct client_ref *client, size_t size);

/* recent_outcome.c: answers from memory, now or once the bundle's block is executed, and takes the
 * waiter. False: only the database can tell. */
bool recent_outcome_answer(struct node *node, struct waiter *waiter,
                           const struct bundle_view *bundle);

/* past_outcome.c: the outcome of a bundle committed before, or of the one that first made the same
 * request. Of `bundle` the id is enough; `body` has its bytes, NULL if they are not at hand. */
void past_outcome_answer(struct node *node, const struct client_ref *client,
                         const struct bundle_view *bundle, struct body *body);
/* The store has ended: drops the questions that it did not answer. */
void past_outcome_stop(struct node *node);

#endif
