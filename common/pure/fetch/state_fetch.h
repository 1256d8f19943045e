/*
 * state_fetch - gets a certified state from the peers: the choice, its pieces, and the debts.
 *
 * Pure. The caller carries out orders until there is none, and hands over what the peers send.
 * Each piece is checked against the certified manifest when it arrives, so any peer may deliver
 * it. A wrong piece strikes its sender, and a late one is requested from another peer. The state is
 * given up for another when its epoch ends, or when the peers do not have it any more.
 *
 * The pieces stay with the caller. About 1 MB: not for the stack.
 */
#ifndef APM2_STATE_FETCH_H
#define APM2_STATE_FETCH_H

#include "common/pure/fetch/state_survey.h"

enum fetch_step {
    FETCH_SURVEY,
    FETCH_PIECES,
    FETCH_DEBTS, /* asked of every peer, as the piece after the last */
    FETCH_DONE,
};

enum fetch_order_kind {
    FETCH_ORDER_NONE,
    FETCH_ORDER_QUERY,   /* `query` to `peer` */
    FETCH_ORDER_OPEN,    /* a state is chosen: tell which of its pieces are here already */
    FETCH_ORDER_REQUEST, /* `request` to `peer` */
    FETCH_ORDER_ACCUSE,  /* `peer` has withheld a piece, and got a strike */
};

struct fetch_order {
    enum fetch_order_kind kind;
    uint32_t peer;
    struct wire_state_query query;
    struct wire_piece_request request;
};

/* Sets of peers are one bit each. */
struct state_fetch {
    enum fetch_step step;
    struct state_survey survey;
    struct sources sources;
    uint64_t without; /* say that they do not have the state */
    uint64_t useless; /* those, and the peers whose last piece was wrong or did not come */
    uint64_t debts_asked, debts_told;
    uint64_t debts_ms; /* when the wait for them ends */
    uint32_t n_here;
    uint32_t first_missing; /* no piece below is */
    uint8_t pieces[STATE_PIECES_MAX];
};

/* On zeros. The limits of `sources` are the planner's. */
void state_fetch_init(struct state_fetch *fetch, const struct survey_config *survey,
                      const struct sources_config *sources, uint64_t now_ms);

struct fetch_order state_fetch_next(struct state_fetch *fetch, const struct survey_view *view);

/* Returns the strike that the peer got, if any. */
enum strike_reason state_fetch_take_offer(struct state_fetch *fetch, const struct survey_view *view,
                                          uint32_t from, const struct wire_state_offer *offer);

enum piece_verdict {
    PIECE_NEEDLESS,
    PIECE_WRONG, /* the peer got a strike */
    PIECE_RIGHT, /* store it, and then call state_fetch_has_piece */
    PIECE_DEBTS, /* this peer's, for the first time */
};
enum piece_verdict state_fetch_take_piece(struct state_fetch *fetch, uint32_t from,
                                          const struct wire_piece *piece, uint64_t now_ms);
void state_fetch_has_piece(struct state_fetch *fetch, uint32_t number);

#endif
