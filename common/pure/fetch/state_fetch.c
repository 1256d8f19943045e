#include "common/pure/fetch/state_fetch.h"

#include <string.h>

enum { MISSING, ASKED, HERE };

static const struct state_manifest *manifest_of(const struct state_fetch *fetch)
{
    return &fetch->survey.choice.manifest;
}

void state_fetch_init(struct state_fetch *fetch, const struct survey_config *survey,
                      const struct sources_config *sources, uint64_t now_ms)
{
    state_survey_init(&fetch->survey, survey, now_ms);
    sources_init(&fetch->sources, sources);
}

/* ---- the choice ---- */

enum strike_reason state_fetch_take_offer(struct state_fetch *fetch, const struct survey_view *view,
                                          uint32_t from, const struct wire_state_offer *offer)
{
    enum strike_reason reason = state_survey_take(&fetch->survey, view, from, offer);

    if (reason != STRIKE_NONE)
        strikes_add(fetch->sources.config.strikes, from, reason, view->now_ms);
    return reason;
}

static void begin_pieces(struct state_fetch *fetch)
{
    fetch->step = FETCH_PIECES;
    fetch->without = fetch->useless = fetch->debts_asked = fetch->debts_told = 0;
    fetch->n_here = fetch->first_missing = 0;
    memset(fetch->pieces, MISSING, sizeof(fetch->pieces));
}

/* If an honest peer has gone on to a newer state, those that still serve this one may be liars who
 * drip. */
static bool has_moved_away(const struct state_fetch *fetch, const struct survey_view *view)
{
    const struct state_survey *survey = &fetch->survey;

    if (fetch->step != FETCH_PIECES || fetch->n_here == manifest_of(fetch)->n_pieces)
        return false;
    if (view->able != 0 && (view->able & ~fetch->useless) == 0)
        return true;
    return (uint32_t)__builtin_popcountll(fetch->without) > survey->n_faulty &&
           survey->highest > manifest_of(fetch)->height;
}

static void review_choice(struct state_fetch *fetch, const struct survey_view *view)
{
    bool is_away = has_moved_away(fetch, view);

    if (fetch->step == FETCH_SURVEY || (!is_away && state_survey_holds(&fetch->survey, view)))
        return;
    fetch->step = FETCH_SURVEY;
    sources_drop(&fetch->sources);
    state_survey_again(&fetch->survey, is_away ? &manifest_of(fetch)->id : nullptr, view->now_ms);
}

/* ---- pieces ---- */

static void want_again(struct state_fetch *fetch, const struct source_request *asked)
{
    if (fetch->pieces[asked->from] != ASKED)
        return;
    fetch->pieces[asked->from] = MISSING;
    if (fetch->first_missing > asked->from)
        fetch->first_missing = (uint32_t)asked->from;
}

void state_fetch_has_piece(struct state_fetch *fetch, uint32_t number)
{
    fetch->n_here += fetch->pieces[number] != HERE;
    fetch->pieces[number] = HERE;
}

/* Returns a peer that has withheld a piece while others delivered; SOURCE_NONE: none is left. */
static uint32_t expire_requests(struct state_fetch *fetch, uint64_t now_ms)
{
    struct sources *sources = &fetch->sources;
    struct source_request asked;
    enum source_due due;
    uint32_t peer;

    while ((due = sources_due(sources, now_ms, &peer, &asked)) != SOURCE_NOT_DUE) {
        if (!asked.is_late)
            want_again(fetch, &asked);
        if (due != SOURCE_LOST || asked.is_excused)
            continue;
        fetch->useless |= bit_u64(peer);
        if ((sources->heard & bit_u64(peer)) != 0 && asked.asked_ms < sources->overtaken_ms) {
            strikes_add(sources->config.strikes, peer, STRIKE_WITHHELD, now_ms);
            return peer;
        }
    }
    return SOURCE_NONE;
}

static struct fetch_order order_piece(const struct state_fetch *fetch, uint32_t peer,
                                      uint64_t request, uint32_t number)
{
    const struct state_manifest *manifest = manifest_of(fetch);

    return (struct fetch_order){.kind = FETCH_ORDER_REQUEST,
                                .peer = peer,
                                .request = {request, manifest->height, manifest->id, number}};
}

static struct fetch_order next_piece(struct state_fetch *fetch, const struct survey_view *view)
{
    uint32_t n = manifest_of(fetch)->n_pieces, peer = expire_requests(fetch, view->now_ms);

    if (peer != SOURCE_NONE)
        return (struct fetch_order){.kind = FETCH_ORDER_ACCUSE, .peer = peer};
    while (fetch->first_missing < n && fetch->pieces[fetch->first_missing] != MISSING)
        fetch->first_missing++;
    const uint32_t number = fetch->first_missing;
    if (number < n)
        peer = sources_choose(&fetch->sources, number, view->now_ms);
    if (peer == SOURCE_NONE || (view->able & bit_u64(peer)) == 0)
        return (struct fetch_order){.kind = FETCH_ORDER_NONE};
    const struct source_request asked = {.from = number, .to = number, .asked_ms = view->now_ms};
    fetch->pieces[number] = ASKED;
    return order_piece(fetch, peer, sources_ask(&fetch->sources, peer, &asked), number);
}

static void note_lack(struct state_fetch *fetch, uint32_t from, const struct wire_piece *piece,
                      uint64_t now_ms)
{
    struct source_request asked;

    if (!sources_take_back(&fetch->sources, from, piece->request, &asked))
        return;
    if (!asked.is_late)
        want_again(fetch, &asked);
    fetch->without |= bit_u64(from);
    fetch->useless |= bit_u64(from);
    sources_pause(&fetch->sources, from, now_ms);
}

/* A piece whose request is lost is still of use, unless its sender has just lied. */
static enum piece_verdict take_piece(struct state_fetch *fetch, uint32_t from,
                                     const struct wire_piece *piece, uint64_t now_ms)
{
    struct strikes *strikes = fetch->sources.config.strikes;
    struct source_request asked;
    bool is_owed = sources_answered(&fetch->sources, from, piece->request, now_ms, &asked);

    if (is_owed && !asked.is_late)
        want_again(fetch, &asked);
    if (!is_owed && strikes_is_out(strikes, from, now_ms))
        return PIECE_NEEDLESS;
    if ((is_owed && piece->number != asked.from) ||
        !state_piece_is_right(manifest_of(fetch), piece->number, piece->bytes)) {
        fetch->useless |= bit_u64(from);
        strikes_add(strikes, from, STRIKE_BAD_PIECE, now_ms);
        return PIECE_WRONG;
    }
    if (fetch->pieces[piece->number] == HERE)
        return PIECE_NEEDLESS;
    fetch->without &= ~bit_u64(from);
    fetch->useless &= ~bit_u64(from);
    strikes_forgive(strikes, from);
    return PIECE_RIGHT;
}

/* ---- debts ---- */

static struct fetch_order next_debts(struct state_fetch *fetch, const struct survey_view *view)
{
    uint64_t unasked = view->able & ~fetch->debts_asked;

    if (unasked != 0) {
        uint32_t peer = (uint32_t)__builtin_ctzll(unasked);
        fetch->debts_asked |= bit_u64(peer);
        return order_piece(fetch, peer, 0, manifest_of(fetch)->n_pieces);
    }
    if ((view->able & ~fetch->debts_told & ~fetch->useless) == 0 || view->now_ms >= fetch->debts_ms)
        fetch->step = FETCH_DONE;
    return (struct fetch_order){.kind = FETCH_ORDER_NONE};
}

static enum piece_verdict take_debts(struct state_fetch *fetch, uint32_t from,
                                     const struct wire_piece *piece)
{
    if ((fetch->debts_asked & ~fetch->debts_told & bit_u64(from)) == 0)
        return PIECE_NEEDLESS;
    fetch->debts_told |= bit_u64(from);
    return piece->is_gone != 0 ? PIECE_NEEDLESS : PIECE_DEBTS;
}

/* ---- both ---- */

enum piece_verdict state_fetch_take_piece(struct state_fetch *fetch, uint32_t from,
                                          const struct wire_piece *piece, uint64_t now_ms)
{
    if (fetch->step == FETCH_SURVEY || !hash_eq(&piece->state, &manifest_of(fetch)->id))
        return PIECE_NEEDLESS;
    if (fetch->step == FETCH_DEBTS && piece->number == manifest_of(fetch)->n_pieces)
        return take_debts(fetch, from, piece);
    if (fetch->step != FETCH_PIECES)
        return PIECE_NEEDLESS;
    if (piece->is_gone == 0)
        return take_piece(fetch, from, piece, now_ms);
    note_lack(fetch, from, piece, now_ms);
    return PIECE_NEEDLESS;
}

struct fetch_order state_fetch_next(struct state_fetch *fetch, const struct survey_view *view)
{
    struct fetch_order order = {.kind = FETCH_ORDER_QUERY};

    sources_hear(&fetch->sources, view->able);
    review_choice(fetch, view);
    order.peer = state_survey_next(&fetch->survey, view, &order.query.epoch);
    if (order.peer != SOURCE_NONE)
        return order;
    if (fetch->step == FETCH_SURVEY && state_survey_close(&fetch->survey, view)) {
        begin_pieces(fetch);
        return (struct fetch_order){.kind = FETCH_ORDER_OPEN};
    }
    if (fetch->step == FETCH_PIECES && fetch->n_here == manifest_of(fetch)->n_pieces) {
        fetch->step = FETCH_DEBTS;
        fetch->debts_ms = view->now_ms + 2 * fetch->sources.patience_ms;
    }
    if (fetch->step == FETCH_PIECES)
        return next_piece(fetch, view);
    return fetch->step == FETCH_DEBTS ? next_debts(fetch, view)
                                      : (struct fetch_order){.kind = FETCH_ORDER_NONE};
}
