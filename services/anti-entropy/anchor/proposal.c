#include "services/anti-entropy/anchor/proposal.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/anti-entropy/follow/unseal.h"
#include "services/anti-entropy/merged/draft.h"

/* The feeds of a cut while it is put together. */
struct listing {
    struct cut_choice choice;
    uint32_t n;
    struct {
        struct span items[CUT_FEEDS_MAX];
        uint8_t bytes[CUT_FEEDS_MAX][CUT_FEED_BYTES_MAX];
    } open, sealed;
};

/* A record that cannot be read keeps the horizon where it is. */
static uint64_t own_omitted_ms(struct merged_state *state, const struct anchor_view *view,
                               const struct wire_feed_cut *cut)
{
    uint64_t oldest_ms = UINT64_MAX;

    for (uint32_t i = 0; i < view->n_feeds; i++) {
        const uint64_t seq = judge_first_omitted(view, cut, &view->feeds[i]);
        if (seq == 0)
            continue;
        struct table_rows rows = merged_records(state, &view->feeds[i].id, seq - 1, seq);
        struct wire_feed_record first;
        const bool is_read =
            rows.n > 0 && wire_decode_as(WIRE_feed_record, rows.at[0].bytes, &first) == WIRE_OK;
        const uint64_t left_ms = is_read ? feed_hlc_ms(first.hlc) : view->base->horizon_ms;
        oldest_ms = left_ms < oldest_ms ? left_ms : oldest_ms;
        table_rows_release(&rows);
    }
    return oldest_ms;
}

static void list_head(struct listing *listing, struct span head, uint64_t flags)
{
    uint8_t *open = listing->open.bytes[listing->n], *sealed = listing->sealed.bytes[listing->n];

    listing->open.items[listing->n] = span_of(open, cut_feed_encode(head, flags, false, open));
    listing->sealed.items[listing->n++] =
        span_of(sealed, cut_feed_encode(head, flags, true, sealed));
}

static void list_closed(struct tables *tables, struct listing *listing,
                        const struct feed_view *feed, uint64_t size_max)
{
    struct table_rows rows = tables_head(tables, &feed->id, size_max);
    struct wire_feed_head head;

    if (rows.n > 0 && feed_head_decode(rows.at[0].bytes, &head) == FEED_OK &&
        head.size > feed->anchored_size)
        list_head(listing, rows.at[0].bytes, ANCHORED_CLOSED);
    else
        list_head(listing, feed->head, ANCHORED_CLOSED | ANCHORED_UNMOVED);
    table_rows_release(&rows);
}

/* Returns true if all validators have to sign it. */
static bool write_cut(struct merged_state *state, const struct anchor_view *view,
                      const struct blame *blame, enum horizon_aim aim, struct buf *ret_bytes)
{
    struct listing *listing = mem_new(1, sizeof(*listing));

    choice_of_cut(view, blame, &listing->choice);
    for (uint32_t i = 0; i < view->n_feeds; i++) {
        const struct chosen_feed *chosen = &listing->choice.feeds[i];
        if (chosen->is_chosen && chosen->flags == ANCHORED_CLOSED)
            list_closed(state->tables, listing, &view->feeds[i], chosen->size_max);
        else if (chosen->is_chosen)
            list_head(listing, view->feeds[i].head, chosen->flags);
    }
    struct wire_feed_cut cut = {
        view->base_id, 0, view->validators, {.n = listing->n, .items = listing->open.items}};
    const struct horizon_choice horizon =
        choice_of_horizon(view_horizon_facts(view, own_omitted_ms(state, view, &cut)), aim);
    const struct wire_sealed_cut sealed = {cut.base,
                                           horizon.ms,
                                           cut.validators,
                                           {.n = listing->n, .items = listing->sealed.items},
                                           space_set_span(&view->joint.all),
                                           space_set_span(&view->joint.founded)};
    cut.horizon_ms = horizon.ms;
    buf_init(ret_bytes, FRAME_BYTES_MAX);
    if (view->needs_sealed_cuts)
        buf_wire(ret_bytes, WIRE_sealed_cut, &sealed);
    else
        buf_wire(ret_bytes, WIRE_feed_cut, &cut);
    free(listing);
    return horizon.is_unanimous;
}

static bool set_payload(struct anchor_copy *copy, const struct payload_ObservationsAnchored *anchor)
{
    struct buf bytes;

    anchor_payload(anchor, &bytes);
    const bool is_set = anchor_copy_set(copy, buf_span(&bytes));
    buf_release(&bytes);
    return is_set;
}

/* The state is computed from the encoded cut, exactly as the signers will compute it. */
struct own_proposal anchor_propose(struct merged_state *state, const struct anchor_view *view,
                                   const struct blame *blame, enum horizon_aim aim,
                                   struct anchor_copy *ret_anchor)
{
    struct buf cut;
    struct own_proposal own = {.is_unanimous = write_cut(state, view, blame, aim, &cut),
                               .is_sealed = view->needs_sealed_cuts};
    struct payload_ObservationsAnchored anchor = {.number = view_next_number(view),
                                                  .follows = view->ledger_manifest,
                                                  .time_ms = view->wall_ms,
                                                  .state = view->base_id,
                                                  .manifest = view->base_id,
                                                  .cut = buf_span(&cut),
                                                  .unanimous = own.is_unanimous};
    bool may_arrive = false;

    if (set_payload(ret_anchor, &anchor)) {
        own.author = cut_lacks(state, ret_anchor, &may_arrive);
        own.is_made = own.author == 0 && draft_make(state, ret_anchor, &own.author);
    }
    if (own.is_made) {
        anchor.manifest = state->drafted.id;
        anchor.state = manifest_state(&state->drafted.is);
        MUST(set_payload(ret_anchor, &anchor));
        state->drafted_content = own.content = ret_anchor->content;
    }
    buf_release(&cut);
    return own;
}

struct anchor_judgement anchor_examine(struct merged_state *state, const struct anchor_view *view,
                                       uint32_t proposer, struct anchor_copy *anchor)
{
    struct anchor_proposal proposal = {.anchor = &anchor->is,
                                       .cut = &anchor->cut,
                                       .is_sealed = anchor->is_sealed,
                                       .joint = anchor->joint,
                                       .proposer = proposer,
                                       .came_ms = anchor->came_ms};
    uint64_t author = 0;

    proposal.lacking_author = cut_lacks(state, anchor, &proposal.may_arrive);
    if (proposal.lacking_author == 0)
        proposal.own_omitted_ms = own_omitted_ms(state, view, &anchor->cut);
    const struct anchor_judgement judgement = judge_anchor(view, &proposal);
    if (judgement.verdict != ANCHOR_GOOD)
        return judgement;
    if (!draft_confirms(state, anchor, &author))
        return (struct anchor_judgement){ANCHOR_BAD,
                                         author != 0 ? "a feed has other records here"
                                                     : "its state is not that of its records",
                                         author};
    /* All validators together move the horizon by days, as after a split. The reports from that
     * split first need the time to be endorsed. */
    if (anchor->is.unanimous != 0 && state->has_draft_cut_short)
        return (struct anchor_judgement){ANCHOR_BAD,
                                         "its horizon ends reports that await witnesses", 0};
    return judgement;
}
