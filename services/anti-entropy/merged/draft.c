#include "services/anti-entropy/merged/draft.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/anti-entropy/merged/base.h"
#include "services/anti-entropy/merged/draft_records.h"
#include "common/pure/observe/merge_upkeep.h"

#define FINALS_BYTES_MAX (1u * MIB)

struct drafting {
    struct merged_state *state;
    const struct anchor_copy *anchor;
    struct slicer slicer;
    struct feed_edge edges[CUT_FEEDS_MAX]; /* of the cut's feeds */
    struct hash roots[ENTRY_BUCKETS];
    uint8_t sizes[ENTRY_BUCKETS * sizeof(uint64_t)];
    uint32_t n_feeds, n_oldest;
    struct buf feeds[FEEDS_MAX]; /* of the next manifest */
    struct span spans[FEEDS_MAX];
    struct feed_name oldest[FEEDS_MAX];
};

uint64_t draft_lacks(const struct merged_state *state, const struct wire_feed_cut *cut,
                     bool *ret_may_come)
{
    struct anchored listed;

    for (size_t cursor = 0; anchored_next(&cut->feeds, &cursor, &listed);) {
        const struct merged_feed *feed = merged_find(state, &listed.id);
        if ((listed.flags & ANCHORED_UNMOVED) != 0 ||
            (feed != nullptr && feed->is_matched && feed->size >= listed.head.size))
            continue;
        *ret_may_come = feed == nullptr || (feed->fork_at == 0 && !feed->is_retired);
        return hash64_of(listed.head.author);
    }
    return 0;
}

static void note_final(void *context, struct span key)
{
    struct buf *finals = &((struct merged_state *)context)->finals;
    struct wire_state_entry names;

    if (entry_key_names(key, &names) > 0 && fold_rule_of(names.kind) == FOLD_ONCE &&
        buf_append(finals, &key.size, sizeof(key.size)))
        (void)buf_append_span(finals, key);
}

static bool list_feed(struct drafting *self, const struct anchored *feed)
{
    uint8_t edge[FEED_EDGE_BYTES_MAX];
    const struct wire_anchored_feed listed = {
        feed->head_bytes, feed->flags & ~(uint64_t)ANCHORED_UNMOVED, feed->edge.tree.n,
        feed->edge.hlc_max, span_of(edge, feed_edge_encode(&feed->edge, edge))};

    for (const struct feed_name *oldest = self->oldest; oldest < self->oldest + self->n_oldest;
         oldest++)
        if (oldest->incarnation > feed->head.incarnation &&
            span_eq(oldest->author, feed->head.author) && span_eq(oldest->space, feed->head.space))
            return true;
    if (self->n_feeds == FEEDS_MAX)
        return false;
    struct buf *bytes = &self->feeds[self->n_feeds];
    buf_init(bytes, 4u * KIB);
    buf_wire(bytes, WIRE_anchored_feed, &listed);
    self->spans[self->n_feeds++] = buf_span(bytes);
    return true;
}

/* `old` is nullptr for a feed that no anchor has named. */
static bool advance(struct drafting *self, const struct anchored *old,
                    const struct anchored *listed, const struct feed_edge *edge)
{
    struct anchored next = old != nullptr ? *old : *listed;

    if (old == nullptr)
        feed_edge_init(&next.edge);
    next.flags |= listed->flags;
    if ((listed->flags & ANCHORED_UNMOVED) != 0)
        return list_feed(self, &next);
    next.head_bytes = listed->head_bytes;
    next.edge = *edge;
    return list_feed(self, &next);
}

/* Both lists ascend by id. */
static uint64_t list_feeds(struct drafting *self)
{
    const struct blobs *base = &self->state->base.is.feeds, *cut = &self->anchor->cut.feeds;
    struct anchored old, listed;
    const struct feed_edge *edge = self->edges;
    size_t in_base = 0, in_cut = 0;

    for (size_t cursor = 0; anchored_next(cut, &cursor, &listed);)
        if ((listed.flags & ANCHORED_OLDEST) != 0)
            self->oldest[self->n_oldest++] = feed_head_name(&listed.head);
    bool has_old = anchored_next(base, &in_base, &old),
         has_new = anchored_next(cut, &in_cut, &listed);
    while (has_old || has_new) {
        const int order = has_old && has_new ? feed_id_cmp(&old.id, &listed.id) : has_new - has_old;
        if (order < 0 ? !list_feed(self, &old)
                      : !advance(self, order == 0 ? &old : nullptr, &listed, edge++))
            return hash64_of(order < 0 ? old.head.author : listed.head.author);
        if (order <= 0)
            has_old = anchored_next(base, &in_base, &old);
        if (order >= 0)
            has_new = anchored_next(cut, &in_cut, &listed);
    }
    return 0;
}

/* When all validators have signed, an older record of a node can only be a new one from a slow
 * clock. It brings nothing back, so it still counts. */
static uint64_t next_node_horizon_ms(const struct wire_feed_manifest *base,
                                     const struct anchor_copy *anchor)
{
    const uint64_t next_ms = anchor->cut.horizon_ms;

    return next_ms < base->node_horizon_ms ||
                   (next_ms > base->horizon_ms && anchor->is.unanimous == 0)
               ? next_ms
               : base->node_horizon_ms;
}

static void finish(struct drafting *self)
{
    struct merged_state *state = self->state;
    const struct wire_feed_manifest *base = &state->base.is;
    const struct anchor_copy *anchor = self->anchor;
    const struct wire_feed_manifest next = {
        .number = anchor->is.number,
        .time_ms = anchor->is.time_ms,
        .began_ms = base->number > 0 && base->began_ms < anchor->is.time_ms ? base->began_ms
                                                                            : anchor->is.time_ms,
        .horizon_ms = anchor->cut.horizon_ms,
        .node_horizon_ms = next_node_horizon_ms(base, anchor),
        .validators = anchor->cut.validators,
        .feeds = {.n = self->n_feeds, .items = self->spans},
        .roots = span_of(self->roots, sizeof(self->roots)),
        .sizes = span_of(self->sizes, sizeof(self->sizes)),
    };
    struct buf bytes;

    if (self->slicer.merge.uses_rules_5)
        draft_records_release(self->state, &self->slicer);
    merge_switch_joint(&self->slicer.merge, &anchor->joint.all);
    merge_expire(&self->slicer.merge, next.horizon_ms);
    cache_flush(&state->draft);
    tables_commit(state->tables);
    memcpy(self->roots, base->roots.data, sizeof(self->roots));
    memcpy(self->sizes, base->sizes.data, sizeof(self->sizes));
    base_hash(state, LAYER_DRAFT, state->draft.touched, self->roots, self->sizes);
    buf_init(&bytes, 4u * FRAME_BYTES_MAX);
    buf_wire(&bytes, WIRE_feed_manifest, &next);
    state->draft.is_damaged |=
        bytes.size > 4u * MIB || !manifest_set(&state->drafted, buf_span(&bytes));
    buf_release(&bytes);
}

/* The first sealed cut converts the state to the rules 5, and there is no way back. */
static bool begin(struct drafting *self)
{
    const struct anchor_copy *anchor = self->anchor;
    struct merge *merge = &self->slicer.merge;

    merged_begin_slicer(self->state, &self->state->draft, &self->slicer);
    merge->anchor = anchor->is.number;
    merge->now_ms = anchor->is.time_ms;
    merge->validators[1] = anchor->cut.validators;
    self->state->draft.uses_rules_5 = anchor->is_sealed;
    merge_add_founded_joint(merge, &anchor->joint.founded);
    if (merge->uses_rules_5)
        return anchor->is_sealed;
    if (anchor->is_sealed)
        merge_convert(merge);
    else
        draft_records_release(self->state, &self->slicer);
    return true;
}

bool draft_make(struct merged_state *state, const struct anchor_copy *anchor, uint64_t *ret_author)
{
    const uint64_t began_ms = merged_now_ms(state);
    struct drafting *self = mem_new(1, sizeof(*self));

    state->drafted_content = (struct hash){{0}};
    state->draft = merged_cache(state, LAYER_DRAFT);
    state->draft.changed = note_final;
    state->draft.context = state;
    buf_release(&state->finals);
    buf_init(&state->finals, FINALS_BYTES_MAX);
    merged_clear(state, LAYER_DRAFT);
    self->state = state;
    self->anchor = anchor;
    const bool has_begun = begin(self);
    *ret_author =
        has_begun ? draft_records_merge(state, &self->slicer, &anchor->cut, self->edges) : 0;
    if (has_begun && *ret_author == 0)
        *ret_author = list_feeds(self);
    if (has_begun && *ret_author == 0)
        finish(self);
    tables_commit(state->tables);
    cache_forget(&state->draft);
    for (uint32_t i = 0; i < ENTRY_BUCKETS; i++)
        state->damaged[i] |= state->draft.damaged_base[i];
    state->n_drafted_late = self->slicer.merge.n_late;
    state->has_draft_cut_short = self->slicer.merge.has_cut_short;
    state->draft_ms = merged_now_ms(state) - began_ms;
    while (self->n_feeds > 0)
        buf_release(&self->feeds[--self->n_feeds]);
    free(self);
    return has_begun && *ret_author == 0 && !state->draft.is_damaged &&
           tables_are_good(state->tables);
}

bool draft_confirms(struct merged_state *state, const struct anchor_copy *anchor,
                    uint64_t *ret_author)
{
    if (hash_eq(&state->drafted_content, &anchor->content))
        return true;
    if (!draft_make(state, anchor, ret_author))
        return false;
    const struct hash root = manifest_state(&state->drafted.is);
    if (!hash_eq(&state->drafted.id, &anchor->is.manifest) || !hash_eq(&root, &anchor->is.state))
        return false;
    state->drafted_content = anchor->content;
    return true;
}
