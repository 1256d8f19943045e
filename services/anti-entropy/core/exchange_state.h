/*
 * exchange_state - what the files of the exchange share; nobody else includes it.
 *
 * exchange.c has the step, time and strikes; ask.c what this node requests; believe.c what it
 * takes; dispute.c who is wrong when histories differ; answer.c what it serves.
 */
#ifndef APM2_EXCHANGE_STATE_H
#define APM2_EXCHANGE_STATE_H

#include "services/anti-entropy/core/exchange.h"

/* ---- exchange.c ---- */

struct exchange_action *exchange_do(struct exchange *exchange, enum exchange_action_kind kind,
                                    uint32_t peer);
/* An action about a feed; false: none fits any more, so the cause must wait. */
bool exchange_can_act(const struct exchange *exchange);
void exchange_accuse(struct exchange *exchange, uint32_t peer, enum strike_reason reason,
                     const char *what);
/* All that this peer has is known: among it, what it has of this node's own feeds. */
void exchange_note_met(struct exchange *exchange, uint32_t peer);
/* There may be something to fetch: ask soon. */
void exchange_hurry(struct exchange *exchange);
/* An exchange brought nothing: ask less often if all are like that. */
void exchange_calm(struct exchange *exchange);

/* ---- ask.c ---- */

void ask_somebody(struct exchange *exchange);
void ask_check_deadlines(struct exchange *exchange);
void ask_go_on(struct exchange *exchange); /* there may be room in the store */
void ask_unsent(struct exchange *exchange, uint32_t peer);
void ask_on_frontier(struct exchange *exchange, const struct wire_frontier *frontier);
void ask_on_chunk(struct exchange *exchange, const struct wire_chunk *chunk);

/* ---- believe.c ---- */

/* A peer's head: whose it is and that it is signed. Its feed is known or new; nullptr: it is not
 * followed. */
enum strike_reason believe_head(struct exchange *exchange, struct span bytes,
                                struct wire_feed_head *ret_head, struct feed **ret_feed);

/* Nothing more is kept of an author whose share is full. Reported once. */
bool believe_is_share_full(struct exchange *exchange, struct feed *feed);

struct chunk_finding {
    enum strike_reason reason;
    const char *what;
    bool is_disputed; /* not the peer's fault, perhaps */
    bool is_unjudged; /* its key is not known here */
};
/* Records that continue the feed become an EXCHANGE_DO_WRITE. */
struct chunk_finding believe_chunk(struct exchange *exchange, struct feed *feed,
                                   const struct wire_chunk *chunk);

/* The same for a chunk of a backup, of which the first records may be here already. */
void believe_import(struct exchange *exchange, const struct wire_chunk *chunk);

/* ---- dispute.c ---- */

enum dispute_verdict { DISPUTE_OPEN, DISPUTE_FORK, DISPUTE_LIE, DISPUTE_UNDECIDED };

void dispute_begin(struct dispute *dispute, struct feed *feed);
enum dispute_verdict dispute_take(struct exchange *exchange, struct dispute *dispute,
                                  const struct wire_chunk *chunk);

/* ---- answer.c ---- */

void answer_digest(struct exchange *exchange, const struct wire_digest *digest);
void answer_want(struct exchange *exchange, const struct wire_want *want);
void answer_take_read(struct exchange *exchange);
/* This node's own heads, to everybody: it saves the others a question. */
void answer_unasked(struct exchange *exchange);

#endif
