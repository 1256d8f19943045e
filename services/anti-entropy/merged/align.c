#include "services/anti-entropy/merged/align.h"

#include <stdlib.h>

constexpr unsigned ALIGN_MS = 1000;
/* A peer that sends old history slowly does not keep this node from the present for longer. */
constexpr unsigned HISTORY_WAIT_MAX_MS = 300000;

static void order(struct merged_state *state, const struct merged_feed *feed, enum align_move move)
{
    merged_emit(state,
                (struct to_loop){.kind = TO_LOOP_ALIGN,
                                 .align.alignment = {move, feed->id, feed->size, feed->anchored}});
}

/* Only telemetry is ever dropped, so other feeds can always be fetched from their beginning. */
static void start_over(struct merged_state *state, struct merged_feed *feed)
{
    feed->told = 0;
    order(state, feed, feed->is_telemetry ? ALIGN_JUMP : ALIGN_FORGET);
}

static void align_unanchored(struct merged_state *state, struct merged_feed *feed)
{
    for (uint32_t i = 0; i < state->n_feeds; i++) {
        const struct merged_feed *oldest = state->feeds[i];
        feed->is_retired |= (oldest->flags & ANCHORED_OLDEST) != 0 &&
                            oldest->author == feed->author && oldest->space == feed->space &&
                            oldest->incarnation > feed->incarnation;
    }
    feed->is_matched = feed->is_aligned = !feed->is_retired;
    if (feed->is_retired)
        order(state, feed, ALIGN_RETIRE);
}

static void align_short(struct merged_state *state, struct merged_feed *feed, uint64_t now_ms)
{
    const bool is_stalled =
        !merged_may_still_come(state, state->progress_ms) ||
        (now_ms > state->adopted_ms + HISTORY_WAIT_MAX_MS && feed->merged == feed->anchored_size);

    if (feed->fork_at != 0 || (feed->is_telemetry && is_stalled))
        start_over(state, feed);
    else
        order(state, feed, ALIGN_AWAIT);
}

/* The anchored edge and the later records give this node's root only on the anchored branch. */
static void match(struct merged_state *state, struct merged_feed *feed,
                  const struct anchored *anchored)
{
    struct merkle_frontier tree = anchored->edge.tree;

    for (uint32_t n = 1; n > 0 && tree.n > 0 && tree.n < feed->size;) {
        struct table_rows rows = merged_records(state, &feed->id, tree.n, feed->size);
        for (n = 0; n < rows.n; n++)
            merkle_frontier_append(&tree, &rows.at[n].leaf);
        table_rows_release(&rows);
    }
    const struct hash root = merkle_frontier_root(&tree);
    feed->is_matched = tree.n == 0 || hash_eq(&root, &feed->root);
    if (feed->is_matched || tree.n < feed->size)
        return;
    tables_put_fork(state->tables, &feed->id, span_of(feed->head, feed->head_size),
                    anchored->head_bytes, merged_wall_ms(state));
    start_over(state, feed);
}

static void align(struct merged_state *state, struct merged_feed *feed, uint64_t now_ms)
{
    struct anchored anchored;

    if (!anchored_decode(feed->anchored, &anchored)) {
        align_unanchored(state, feed);
        return;
    }
    if (feed->size < feed->anchored_size)
        align_short(state, feed, now_ms);
    else if (!feed->is_matched)
        match(state, feed, &anchored);
    if (!feed->is_matched)
        return;
    if (feed->anchored_size > 0)
        tables_mark(state->tables, &anchored, state->base.is.time_ms);
    order(state, feed, ALIGN_KEEP);
    feed->is_aligned = (feed->flags & ANCHORED_CLOSED) != 0
                           ? feed->size == feed->anchored_size && feed->fork_at == 0
                           : feed->fork_at == 0 || feed->fork_at > feed->anchored_size;
}

void align_feeds(struct merged_state *state)
{
    const uint64_t now_ms = merged_now_ms(state);
    uint32_t n_kept = 0;

    if (now_ms < state->align_ms || state->is_adopting)
        return;
    state->align_ms = now_ms + ALIGN_MS;
    for (uint32_t i = 0; i < state->n_feeds; i++) {
        if (state->feeds[i]->has_left && state->feeds[i]->is_retired)
            free(state->feeds[i]);
        else
            state->feeds[n_kept++] = state->feeds[i];
    }
    state->n_feeds = n_kept;
    for (uint32_t i = 0; i < state->n_feeds; i++) {
        if (state->feeds[i]->is_aligned)
            continue;
        align(state, state->feeds[i], now_ms);
        tables_commit(state->tables);
        if (state->merge_ms == 0)
            state->merge_ms = now_ms;
    }
}
