/* The anchored state: adopting the next one, fitting the stored feeds to it, and checking it. */
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/anti-entropy/keeper/keeper.h"

#define ALIGN_MS 1000u
#define SCRUB_MS 3600000u
#define SCRUB_FIRST_MS 3000u
#define BUCKETS_AT_ONCE 32u
/* A peer that sends old history slowly does not keep this node from the present for longer. */
#define HISTORY_WAIT_MAX_MS 300000u

/* ---- the manifest ---- */

void base_edge(const struct kept_feed *feed, struct feed_edge *ret_edge)
{
    struct anchored anchored;

    if (anchored_decode(feed->anchored, &anchored))
        *ret_edge = anchored.edge;
    else
        feed_edge_init(ret_edge);
}

static void set_empty(struct keeper *keeper)
{
    const struct keeper_config *config = &keeper->config;
    struct hash *roots = mem_new(ENTRY_BUCKETS, sizeof(*roots) + sizeof(uint64_t));
    const struct hash none = merkle_root_of_hashes(NULL, 0);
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
    MUST(manifest_set(&keeper->base, buf_span(&bytes)));
    buf_release(&bytes);
    free(roots);
}

static void read_feeds(struct keeper *keeper)
{
    struct anchored anchored;
    struct span bytes;

    for (uint32_t i = 0; i < keeper->n_feeds; i++) {
        struct kept_feed *feed = keeper->feeds[i];
        feed->anchored = span_of(NULL, 0);
        feed->anchored_size = feed->flags = 0;
        feed->is_matched = feed->is_aligned = feed->is_retired = false;
    }
    for (size_t cursor = 0; blobs_next(&keeper->base.is.feeds, &cursor, &bytes);) {
        MUST(anchored_decode(bytes, &anchored));
        struct kept_feed *feed = keeper_feed(keeper, &anchored.head);
        if (feed == NULL)
            continue;
        feed->anchored = bytes;
        feed->anchored_size = anchored.edge.tree.n;
        feed->flags = anchored.flags;
    }
    keeper->adopted_ms = keeper->progress_ms = keeper_now_ms(keeper);
    keeper->align_ms = 0;
}

void base_load(struct keeper *keeper)
{
    struct table_rows rows = tables_manifest(keeper->tables);

    if (rows.n == 0 || !manifest_set(&keeper->base, rows.at[0].bytes))
        set_empty(keeper);
    table_rows_release(&rows);
    read_feeds(keeper);
    keeper->scrub_ms = keeper_now_ms(keeper) + SCRUB_FIRST_MS;
}

static void tell_finals(struct keeper *keeper)
{
    for (size_t at = 0, size = 0; at < keeper->finals.size; at += sizeof(size) + size) {
        memcpy(&size, keeper->finals.data + at, sizeof(size));
        keeper->host.changed(keeper->host.context,
                             span_of(keeper->finals.data + at + sizeof(size), size));
    }
}

static bool retires_more(const struct keeper *keeper, const struct manifest *next)
{
    struct anchored anchored;

    for (size_t cursor = 0; anchored_next(&next->is.feeds, &cursor, &anchored);) {
        const struct kept_feed *feed = keeper_find(keeper, &anchored.id);
        if ((anchored.flags & ANCHORED_OLDEST) != 0 &&
            (feed == NULL || (feed->flags & ANCHORED_OLDEST) == 0))
            return true;
    }
    return false;
}

void base_adopt(struct keeper *keeper, const struct manifest *next, bool is_fetched)
{
    bool is_as_shown = !is_fetched && keeper->n_drafted_late == 0 && !keeper->finals.overflow &&
                       live_merge(keeper, KEEPER_LACK_MS);

    if (is_fetched && retires_more(keeper, next))
        keeper_emit(keeper, (struct note){.kind = NOTE_GAP});
    tables_adopt(keeper->tables, next->is.number, buf_span(&next->bytes));
    tables_commit(keeper->tables);
    if (!tables_are_good(keeper->tables))
        return;
    MUST(manifest_set(&keeper->base, buf_span(&next->bytes)));
    read_feeds(keeper);
    for (uint32_t i = 0; i < keeper->n_feeds; i++) {
        struct kept_feed *feed = keeper->feeds[i];
        feed->told = feed->merged;
        is_as_shown &= (feed->flags & ANCHORED_CLOSED) == 0 || feed->merged == feed->anchored_size;
    }
    live_load(keeper);
    keeper->drafted_content = (struct hash){{0}};
    keeper->news_ms = keeper->wanted_until_ms = 0;
    keeper->is_irreproducible = false;
    if (is_as_shown)
        tell_finals(keeper);
    else
        keeper->host.changed(keeper->host.context, span_of(NULL, 0));
    LOG_INFO("observations_anchored", F_U64("anchor", next->is.number),
             F_STR("state", is_fetched ? "fetched" : "computed"));
    if (!is_fetched && keeper->n_drafted_late > 0)
        LOG_WARN("observations_late", F_U64("n", keeper->n_drafted_late),
                 F_STR("meaning", "they do not count: see apm2 observe late"));
    base_align(keeper);
}

/* ---- the feeds that are here, against the anchored ones ---- */

static void order(struct keeper *keeper, const struct kept_feed *feed, enum align_move move)
{
    keeper_emit(keeper, (struct note){.kind = NOTE_ALIGN,
                                      .number = move,
                                      .size = feed->size,
                                      .id = feed->id,
                                      .bytes = feed->anchored});
}

/* Only telemetry is ever dropped, so other feeds can always be fetched from their beginning. */
static void start_over(struct keeper *keeper, struct kept_feed *feed)
{
    feed->told = 0;
    order(keeper, feed, feed->is_telemetry ? ALIGN_JUMP : ALIGN_FORGET);
}

static void align_unanchored(struct keeper *keeper, struct kept_feed *feed)
{
    for (uint32_t i = 0; i < keeper->n_feeds; i++) {
        const struct kept_feed *oldest = keeper->feeds[i];
        feed->is_retired |= (oldest->flags & ANCHORED_OLDEST) != 0 &&
                            oldest->author == feed->author && oldest->space == feed->space &&
                            oldest->incarnation > feed->incarnation;
    }
    feed->is_matched = feed->is_aligned = !feed->is_retired;
    if (feed->is_retired)
        order(keeper, feed, ALIGN_RETIRE);
}

static void align_short(struct keeper *keeper, struct kept_feed *feed, uint64_t now_ms)
{
    const bool is_stalled =
        now_ms > keeper->progress_ms + KEEPER_LACK_MS ||
        (now_ms > keeper->adopted_ms + HISTORY_WAIT_MAX_MS && feed->merged == feed->anchored_size);

    if (feed->fork_at != 0 || (feed->is_telemetry && is_stalled))
        start_over(keeper, feed);
    else
        order(keeper, feed, ALIGN_AWAIT);
}

/* The anchored edge and the later records give this node's root only on the anchored branch. */
static void match(struct keeper *keeper, struct kept_feed *feed, const struct anchored *anchored)
{
    struct merkle_frontier tree = anchored->edge.tree;

    for (uint32_t n = 1; n > 0 && tree.n > 0 && tree.n < feed->size;) {
        struct table_rows rows = live_records(keeper, &feed->id, tree.n, feed->size);
        for (n = 0; n < rows.n; n++)
            merkle_frontier_append(&tree, &rows.at[n].leaf);
        table_rows_release(&rows);
    }
    const struct hash root = merkle_frontier_root(&tree);
    feed->is_matched = tree.n == 0 || hash_eq(&root, &feed->root);
    if (feed->is_matched || tree.n < feed->size)
        return;
    tables_put_fork(keeper->tables, &feed->id, span_of(feed->head, feed->head_size),
                    anchored->head_bytes, keeper_wall_ms(keeper));
    start_over(keeper, feed);
}

static void align(struct keeper *keeper, struct kept_feed *feed, uint64_t now_ms)
{
    struct anchored anchored;

    if (!anchored_decode(feed->anchored, &anchored)) {
        align_unanchored(keeper, feed);
        return;
    }
    if (feed->size < feed->anchored_size)
        align_short(keeper, feed, now_ms);
    else if (!feed->is_matched)
        match(keeper, feed, &anchored);
    if (!feed->is_matched)
        return;
    if (feed->anchored_size > 0)
        tables_mark(keeper->tables, &anchored, keeper->base.is.time_ms);
    order(keeper, feed, ALIGN_KEEP);
    feed->is_aligned = (feed->flags & ANCHORED_CLOSED) != 0
                           ? feed->size == feed->anchored_size && feed->fork_at == 0
                           : feed->fork_at == 0 || feed->fork_at > feed->anchored_size;
}

void base_align(struct keeper *keeper)
{
    const uint64_t now_ms = keeper_now_ms(keeper);
    uint32_t n_kept = 0;

    if (now_ms < keeper->align_ms)
        return;
    keeper->align_ms = now_ms + ALIGN_MS;
    for (uint32_t i = 0; i < keeper->n_feeds; i++) {
        if (keeper->feeds[i]->has_left && keeper->feeds[i]->is_retired)
            free(keeper->feeds[i]);
        else
            keeper->feeds[n_kept++] = keeper->feeds[i];
    }
    keeper->n_feeds = n_kept;
    for (uint32_t i = 0; i < keeper->n_feeds; i++) {
        if (keeper->feeds[i]->is_aligned)
            continue;
        align(keeper, keeper->feeds[i], now_ms);
        tables_commit(keeper->tables);
        if (keeper->merge_ms == 0)
            keeper->merge_ms = now_ms;
    }
}

/* ---- hashes ---- */

void base_hash(struct keeper *keeper, enum layer layer, const bool *chosen, struct hash *roots,
               uint8_t *sizes)
{
    for (uint32_t next = 0; next < ENTRY_BUCKETS;) {
        uint32_t buckets[BUCKETS_AT_ONCE], n = 0, at = 0;
        for (; next < ENTRY_BUCKETS && n < BUCKETS_AT_ONCE; next++)
            if (chosen[next])
                buckets[n++] = next;
        struct table_rows rows = tables_leaves(keeper->tables, layer, buckets, n);
        for (uint32_t i = 0; i < n; i++) {
            struct merkle_frontier tree;
            uint64_t size = 0;
            merkle_frontier_init(&tree);
            for (; at < rows.n && rows.at[at].bucket == buckets[i]; at++) {
                merkle_frontier_append(&tree, &rows.at[at].leaf);
                size += rows.at[at].number;
            }
            roots[buckets[i]] = merkle_frontier_root(&tree);
            mark_put(sizes, buckets[i], size);
        }
        table_rows_release(&rows);
        keeper->host.pause(keeper->host.context);
    }
}

static void compare_roots(struct keeper *keeper)
{
    const struct hash *anchored = (const void *)keeper->base.is.roots.data;
    struct hash *roots = mem_new(ENTRY_BUCKETS, sizeof(*roots) + sizeof(uint64_t));
    uint8_t *sizes = (uint8_t *)(roots + ENTRY_BUCKETS);
    bool all[ENTRY_BUCKETS];

    memset(all, true, sizeof(all));
    base_hash(keeper, LAYER_BASE, all, roots, sizes);
    for (uint32_t i = 0; i < ENTRY_BUCKETS && tables_are_good(keeper->tables); i++)
        keeper->damaged[i] |= !hash_eq(&roots[i], &anchored[i]) ||
                              mark_at(span_of(sizes, keeper->base.is.sizes.size), i) !=
                                  mark_at(keeper->base.is.sizes, i);
    free(roots);
}

/* Damaged buckets are fetched again by follow.c, which also renews the live state. */
void base_scrub(struct keeper *keeper)
{
    struct cache *live = &keeper->live;
    bool is_base_damaged = false;

    if (keeper_now_ms(keeper) >= keeper->scrub_ms) {
        keeper->scrub_ms = keeper_now_ms(keeper) + SCRUB_MS;
        live->is_damaged |= tables_count_live(keeper->tables) != live->n_rows + (live->n_rows > 0);
        if (keeper->base.is.number > 0 || keeper->ledger.is.number > 0)
            compare_roots(keeper);
    }
    if (!live->is_damaged || !tables_are_good(keeper->tables))
        return;
    for (uint32_t i = 0; i < ENTRY_BUCKETS; i++) {
        keeper->damaged[i] |= live->damaged_base[i];
        is_base_damaged |= keeper->damaged[i];
    }
    if (!is_base_damaged)
        live_rebuild(keeper);
}
