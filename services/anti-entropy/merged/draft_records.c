#include "services/anti-entropy/merged/draft_records.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

/* Each holds a page of records. This number is part of the rules. */
constexpr unsigned INTERLEAVED_MAX = 32;
#define RUN_BYTES_MAX (256u * KIB)

struct feed_reader {
    struct anchored listed;
    struct feed_edge *edge;
    struct table_rows page;
    uint32_t at;
    struct decoded_record *next; /* nullptr: it has ended */
};

static void read_next(struct merged_state *state, struct feed_reader *reader)
{
    reader->next = nullptr;
    if (reader->at == reader->page.n) {
        table_rows_release(&reader->page);
        reader->at = 0;
        if (reader->edge->tree.n < reader->listed.head.size)
            reader->page = merged_records(state, &reader->listed.id, reader->edge->tree.n,
                                          reader->listed.head.size);
    }
    if (reader->page.n == 0)
        return;
    reader->next = slice_decode(&reader->page.at[reader->at++]);
    merkle_frontier_append(&reader->edge->tree, &reader->next->leaf);
    reader->edge->hlc_max = reader->next->record.hlc;
}

static struct decoded_record *take_earliest(struct merged_state *state, struct feed_reader *readers,
                                            uint32_t n)
{
    struct feed_reader *best = nullptr;

    for (struct feed_reader *reader = readers; reader < readers + n; reader++)
        if (reader->next != nullptr &&
            (best == nullptr || reader->next->record.hlc < best->next->record.hlc))
            best = reader;
    if (best == nullptr)
        return nullptr;
    struct decoded_record *taken = best->next;
    read_next(state, best);
    return taken;
}

static void end_slice(struct merged_state *state)
{
    cache_trim(&state->draft);
    tables_commit(state->tables);
    state->host.pause(state->host.context);
}

/* Returns false if the readers have ended. */
static bool merge_run(struct merged_state *state, struct slicer *slicer,
                      struct feed_reader *readers, uint32_t n_readers)
{
    UNCLEARED struct decoded_record *records[SLICE_WORK];
    struct merge_progress progress = {.index = 0};
    uint32_t n = 0;

    for (size_t size = 0; n < SLICE_WORK && size < RUN_BYTES_MAX &&
                          (records[n] = take_earliest(state, readers, n_readers)) != nullptr;
         n++)
        size += records[n]->size;
    for (uint32_t at = 0; at < n; end_slice(state))
        at += slice_merge(slicer, records + at, n - at, &progress);
    for (uint32_t i = 0; i < n; i++)
        free(records[i]);
    return n > 0;
}

/* A head is signed, so records that reach another root show a fork. */
static uint64_t merge_feeds(struct merged_state *state, struct slicer *slicer,
                            struct feed_reader *readers, uint32_t n)
{
    uint64_t author = 0;

    for (uint32_t i = 0; i < n; i++)
        read_next(state, &readers[i]);
    while (merge_run(state, slicer, readers, n))
        continue;
    for (uint32_t i = n; i-- > 0;) {
        const struct anchored *listed = &readers[i].listed;
        const enum feed_verdict verdict = feed_edge_reaches(readers[i].edge, &listed->head);
        table_rows_release(&readers[i].page);
        if (verdict != FEED_OK)
            author = hash64_of(listed->head.author);
        if (verdict == FEED_WRONG_ROOT)
            merged_emit(state, (struct to_loop){.kind = TO_LOOP_ALIGN,
                                                .align = {{.move = ALIGN_FORKED,
                                                           .id = listed->id,
                                                           .size = listed->head.size},
                                                          listed->head_bytes}});
    }
    return author;
}

static void find_anchored_edge(const struct merged_state *state, const struct hash *id,
                               struct feed_edge *ret_edge)
{
    const struct merged_feed *feed = merged_find(state, id);
    struct anchored old;

    if (feed != nullptr && anchored_decode(feed->anchored, &old))
        *ret_edge = old.edge;
    else
        feed_edge_init(ret_edge);
}

uint64_t draft_records_merge(struct merged_state *state, struct slicer *slicer,
                             const struct wire_feed_cut *cut,
                             struct feed_edge ret_edges[CUT_FEEDS_MAX])
{
    const uint32_t n_max = slicer->merge.uses_rules_5 ? INTERLEAVED_MAX : 1;
    struct anchored *listed = mem_new(cut->feeds.n + 1, sizeof(*listed));
    struct feed_reader *readers = mem_new(n_max, sizeof(*readers));
    bool is_left[CUT_FEEDS_MAX] = {false};
    uint64_t author = 0;

    for (size_t i = 0, cursor = 0; anchored_next(&cut->feeds, &cursor, &listed[i]); i++)
        is_left[i] = (listed[i].flags & ANCHORED_UNMOVED) == 0;
    for (uint32_t first = 0; author == 0 && first < cut->feeds.n; first++) {
        uint32_t n = 0;
        for (uint32_t i = is_left[first] ? first : cut->feeds.n; i < cut->feeds.n && n < n_max;
             i++) {
            if (!is_left[i] || !span_eq(listed[i].head.space, listed[first].head.space))
                continue;
            is_left[i] = false;
            find_anchored_edge(state, &listed[i].id, &ret_edges[i]);
            readers[n++] = (struct feed_reader){.listed = listed[i], .edge = &ret_edges[i]};
        }
        author = merge_feeds(state, slicer, readers, n);
    }
    free(readers);
    free(listed);
    return author;
}

void draft_records_release(struct merged_state *state, struct slicer *slicer)
{
    struct entry_key at = {.size = 0};

    for (bool is_done = false; !is_done; end_slice(state)) {
        slicer->merge.budget = SLICE_WORK;
        is_done = merge_release_waiting(&slicer->merge, &at);
    }
}
