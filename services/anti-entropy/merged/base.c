#include "services/anti-entropy/merged/base.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/anti-entropy/merged/align.h"
#include "services/anti-entropy/merged/live.h"
#include "common/pure/observe/merge_upkeep.h"

constexpr unsigned SCRUB_MS = 3600000;
constexpr unsigned SCRUB_FIRST_MS = 3000;
constexpr unsigned BUCKETS_AT_ONCE = 32;
constexpr unsigned LEAVES_AT_ONCE = 2000;
constexpr unsigned EXPIRY_SAMPLE = 256;

/* ---- the manifest ---- */

static void set_empty(struct merged_state *state)
{
    const struct worker_config *config = &state->config;
    struct hash *roots = mem_new(ENTRY_BUCKETS, sizeof(*roots) + sizeof(uint64_t));
    const struct hash none = merkle_root_of_hashes(nullptr, 0);
    const struct wire_feed_manifest empty = {
        .validators = span_of(config->founders, config->n_founders * sizeof(uint64_t)),
        .roots = span_of(roots, ENTRY_BUCKETS * sizeof(*roots)),
        .sizes = span_of(roots + ENTRY_BUCKETS, ENTRY_BUCKETS * sizeof(uint64_t)),
    };
    struct buf bytes;

    for (uint32_t i = 0; i < ENTRY_BUCKETS; i++)
        roots[i] = none;
    buf_init(&bytes, FRAME_BYTES_MAX);
    buf_wire(&bytes, WIRE_feed_manifest, &empty);
    MUST(manifest_set(&state->base, buf_span(&bytes)));
    buf_release(&bytes);
    free(roots);
}

/* With `was_computed`, the records here have led to this manifest, so what matched still does. */
static void read_feeds(struct merged_state *state, bool was_computed)
{
    struct anchored anchored;
    struct span bytes;
    bool awaits_history = false;

    for (uint32_t i = 0; i < state->n_feeds; i++) {
        struct merged_feed *feed = state->feeds[i];
        awaits_history |= feed->is_telemetry && feed->size < feed->anchored_size;
        feed->anchored = span_of(nullptr, 0);
        feed->anchored_size = feed->flags = 0;
        feed->is_matched &= was_computed;
        feed->is_aligned = feed->is_retired = false;
    }
    for (size_t cursor = 0; blobs_next(&state->base.is.feeds, &cursor, &bytes);) {
        MUST(anchored_decode(bytes, &anchored));
        struct merged_feed *feed = merged_feed(state, &anchored.head);
        if (feed == nullptr)
            continue;
        feed->anchored = bytes;
        feed->anchored_size = anchored.edge.tree.n;
        feed->flags = anchored.flags;
        feed->is_matched &= feed->size >= feed->anchored_size;
    }
    state->adopted_ms = merged_now_ms(state);
    /* Frequent anchors must not keep this node waiting for history that the others have dropped. */
    if (!awaits_history || !state->is_loaded)
        state->progress_ms = state->adopted_ms;
    state->align_ms = 0;
}

struct expiry_sample {
    uint64_t lowest_ms;
    uint32_t n;
};

static bool sample_expiry(void *context, const struct table_row *row,
                          const struct wire_state_entry *entry)
{
    struct expiry_sample *sample = context;
    const uint64_t expiry_ms = merge_expiry_ms(row->key, entry);

    sample->lowest_ms = expiry_ms < sample->lowest_ms ? expiry_ms : sample->lowest_ms;
    return ++sample->n < EXPIRY_SAMPLE;
}

/* A sample can miss the oldest entry, which only makes that one stay a little longer. */
static void find_expiry(struct merged_state *state)
{
    static const uint8_t ranges[] = {RANGE_KEPT, RANGE_LATE, RANGE_PENDING, RANGE_TOMBSTONE,
                                     RANGE_WAITING};
    struct cache base = {.tables = state->tables, .layer = LAYER_BASE};
    struct expiry_sample sample = {UINT64_MAX, 0};

    for (size_t i = 0; state->base.is.number > 0 && i < N_ELEMENTS(ranges); i++, sample.n = 0) {
        const uint8_t end = (uint8_t)(ranges[i] + 1);
        cache_scan(&base, span_of(&ranges[i], 1), span_of(&end, 1), sample_expiry, &sample);
    }
    state->expiry_ms = sample.lowest_ms;
}

void base_load(struct merged_state *state)
{
    struct table_rows rows = tables_manifest(state->tables);

    if (rows.n == 0 || !manifest_set(&state->base, rows.at[0].bytes))
        set_empty(state);
    table_rows_release(&rows);
    read_feeds(state, false);
    find_expiry(state);
    state->scrub_ms = merged_now_ms(state) + SCRUB_FIRST_MS;
}

static void tell_finals(struct merged_state *state)
{
    for (size_t at = 0, size = 0; at < state->finals.size; at += sizeof(size) + size) {
        memcpy(&size, state->finals.data + at, sizeof(size));
        state->host.changed(state->host.context,
                            span_of(state->finals.data + at + sizeof(size), size));
    }
}

static bool retires_more(const struct merged_state *state, const struct manifest *next)
{
    struct anchored anchored;

    for (size_t cursor = 0; anchored_next(&next->is.feeds, &cursor, &anchored);) {
        const struct merged_feed *feed = merged_find(state, &anchored.id);
        if ((anchored.flags & ANCHORED_OLDEST) != 0 &&
            (feed == nullptr || (feed->flags & ANCHORED_OLDEST) == 0))
            return true;
    }
    return false;
}

/* Watchers are spared a new list if the live state has shown all that the anchor adds. */
static bool merge_up_to(struct merged_state *state, const struct manifest *next)
{
    const uint64_t until_ms = merged_now_ms(state) + MERGED_LACK_MS;
    struct anchored anchored;

    state->merge_ms = 1;
    for (size_t cursor = 0; anchored_next(&next->is.feeds, &cursor, &anchored);) {
        const struct merged_feed *feed;
        while ((feed = merged_find(state, &anchored.id)) != nullptr &&
               feed->merged < anchored.edge.tree.n) {
            if (!live_step(state) || merged_now_ms(state) > until_ms)
                return false;
            state->host.pause(state->host.context);
        }
    }
    return true;
}

static void move_draft(struct merged_state *state)
{
    struct entry_key after = {.size = 0};

    merged_clear(state, LAYER_LIVE);
    while (tables_adopt_page(state->tables, &after))
        state->host.pause(state->host.context);
    tables_commit(state->tables);
    state->is_adopting = false;
}

static void renew_live(struct merged_state *state, bool keeps_feeds, bool is_as_shown)
{
    for (uint32_t i = 0; i < state->n_feeds; i++) {
        struct merged_feed *feed = state->feeds[i];
        feed->told = feed->merged;
        is_as_shown &= (feed->flags & ANCHORED_CLOSED) == 0 || feed->read == feed->anchored_size;
    }
    const struct space_set joint = state->slicer.merge.joint;
    live_load(state, keeps_feeds);
    if (is_as_shown && span_eq(space_set_span(&joint), space_set_span(&state->slicer.merge.joint)))
        tell_finals(state);
    else
        state->host.changed(state->host.context, span_of(nullptr, 0));
}

/* Clients are served from the new state while its rows move, unless the feeds have to be compared
 * with it first. That may make the exchange drop records, so it waits until the state is durable.
 */
void base_adopt(struct merged_state *state, const struct manifest *next, bool is_fetched)
{
    const bool is_as_shown = !is_fetched && state->n_drafted_late == 0 && !state->finals.overflow &&
                             merge_up_to(state, next);
    const bool keeps_feeds = !is_fetched && !retires_more(state, next);

    if (is_fetched && retires_more(state, next))
        merged_emit(state, (struct to_loop){.kind = TO_LOOP_GAP});
    tables_adopt(state->tables, next->is.number, buf_span(&next->bytes));
    if (!tables_are_good(state->tables))
        return;
    state->is_adopting = state->is_changing = true;
    MUST(manifest_set(&state->base, buf_span(&next->bytes)));
    read_feeds(state, keeps_feeds);
    if (keeps_feeds)
        renew_live(state, true, is_as_shown);
    move_draft(state);
    if (!keeps_feeds)
        renew_live(state, false, is_as_shown);
    find_expiry(state);
    if (!tables_are_good(state->tables))
        return;
    state->drafted_content = (struct hash){{0}};
    state->n_adopted++;
    state->is_short_of_room = false;
    LOG_INFO("observations_anchored", F_U64("anchor", next->is.number),
             F_STR("state", is_fetched ? "fetched" : "computed"));
    if (!is_fetched && state->n_drafted_late > 0)
        LOG_WARN("observations_late", F_U64("n", state->n_drafted_late),
                 F_STR("meaning", "they do not count: see apm2 observe late"));
    align_feeds(state);
}

/* ---- hashes ---- */

void base_hash(struct merged_state *state, enum layer layer, const bool *chosen, struct hash *roots,
               uint8_t *sizes)
{
    for (uint32_t next = 0, n_max = 4; next < ENTRY_BUCKETS;) {
        uint32_t buckets[BUCKETS_AT_ONCE], n = 0, at = 0;
        for (; next < ENTRY_BUCKETS && n < n_max; next++)
            if (chosen[next])
                buckets[n++] = next;
        struct table_rows rows = tables_leaves(state->tables, layer, buckets, n);
        for (uint32_t i = 0; i < n; i++) {
            struct merkle_frontier tree;
            uint64_t size = 0;
            merkle_frontier_init(&tree);
            for (; at < rows.n && rows.at[at].bucket == buckets[i]; at++) {
                merkle_frontier_append(&tree, &rows.at[at].leaf);
                size += rows.at[at].number;
            }
            roots[buckets[i]] = merkle_frontier_root(&tree);
            u64_list_set(sizes, buckets[i], size);
        }
        n_max = 1 + n * LEAVES_AT_ONCE / (rows.n + 1);
        n_max = n_max < BUCKETS_AT_ONCE ? n_max : BUCKETS_AT_ONCE;
        table_rows_release(&rows);
        state->host.pause(state->host.context);
    }
}

static void compare_roots(struct merged_state *state)
{
    const struct hash *anchored = (const void *)state->base.is.roots.data;
    struct hash *roots = mem_new(ENTRY_BUCKETS, sizeof(*roots) + sizeof(uint64_t));
    uint8_t *sizes = (uint8_t *)(roots + ENTRY_BUCKETS);
    bool all[ENTRY_BUCKETS];

    memset(all, true, sizeof(all));
    base_hash(state, LAYER_BASE, all, roots, sizes);
    for (uint32_t i = 0; i < ENTRY_BUCKETS && tables_are_good(state->tables); i++)
        state->damaged[i] |= !hash_eq(&roots[i], &anchored[i]) ||
                             u64_list_get(span_of(sizes, state->base.is.sizes.size), i) !=
                                 u64_list_get(state->base.is.sizes, i);
    free(roots);
}

/* Damaged buckets are fetched again by the follower, which also renews the live state. */
void base_scrub(struct merged_state *state, bool has_ledger_anchor)
{
    struct cache *live = &state->live;
    bool is_base_damaged = false;

    if (merged_now_ms(state) >= state->scrub_ms) {
        state->scrub_ms = merged_now_ms(state) + SCRUB_MS;
        live->is_damaged |= tables_count_live(state->tables) != live->n_rows + (live->n_rows > 0);
        if (state->base.is.number > 0 || has_ledger_anchor)
            compare_roots(state);
    }
    if (!live->is_damaged || !tables_are_good(state->tables))
        return;
    for (uint32_t i = 0; i < ENTRY_BUCKETS; i++) {
        state->damaged[i] |= live->damaged_base[i];
        is_base_damaged |= state->damaged[i];
    }
    if (is_base_damaged)
        return;
    LOG_WARN("observed_state_damaged", F_STR("meaning", "it is merged again from the records"));
    live_rebuild(state);
}
