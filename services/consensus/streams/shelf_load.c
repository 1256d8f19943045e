#include "services/consensus/streams/shelf_load.h"

#include <stdlib.h>

#include "common/platform/ledger/query/ledger_read.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define LOAD_BYTES (1u * MIB)
constexpr unsigned NEAR_BLOCKS = 8;
constexpr unsigned PICKS_MIN = 16;

/* An event takes up at least 46 bytes. No block may push out the one that was asked for. */
static_assert(LOAD_BYTES / 46u * sizeof(struct stream_entry) + 4u * LOAD_BYTES < SHELF_BYTES_MAX,
              "a load fits its shelf");

static void end(struct shelf_load *load, enum apm_err err)
{
    load->state = LOAD_ENDED;
    load->err = err;
}

/* Copies the bundles. Returns how many of them are well formed, up to the first that is not.
 * The proposal lists their ids, so only their events are hashed. */
static uint32_t open_bundles(const struct shelf_load *load, const struct store_block *block,
                             struct body **ret_bodies, struct bundle_view *ret_views)
{
    const struct hash *chain = &load->reads->roster->genesis->chain;
    size_t cursor = 0;
    struct span bytes;
    struct wire_proposal proposal;
    uint32_t n = 0;

    if (wire_decode_as(WIRE_proposal, block->proposal, &proposal) != WIRE_OK ||
        proposal.bundles.size != block->bundles.n * sizeof(struct hash))
        return 0;
    for (; blobs_next(&block->bundles, &cursor, &bytes) && bytes.size <= LARGE_BUNDLE_BYTES_MAX;
         n++) {
        ret_bodies[n] = body_new(bytes);
        if (bundle_skim(body_span(ret_bodies[n]), chain, &ret_views[n]) != BUNDLE_OK ||
            bundle_check_events(&ret_views[n]) != BUNDLE_OK)
            break;
        memcpy(&ret_views[n].id, proposal.bundles.data + n * sizeof(struct hash),
               sizeof(struct hash));
    }
    return n;
}

/* 0: its header cannot be read. */
static uint64_t rules_of(const struct store_block *block)
{
    struct wire_header header;

    return wire_header_of(block->proposal, &header) ? header.rules_version : 0;
}

static bool shelve(struct shelf_load *load, const struct store_committed *row,
                   const struct ledger_block *block, struct body *const *bodies)
{
    struct records records;

    if (records_begin(&records, replica_ledger(load->reads->replica), block, row->outcomes) !=
        RECORDS_OK)
        return false;
    const struct shelf_range range = {
        load->space, load->next_seq,
        stream_entries_read(&records, log_text(load->space), nullptr, 0)};
    const struct shelf_delivery delivery = {.epoch = row->block.rank.epoch,
                                            .time_ms = row->time_ms,
                                            .rules = rules_of(&row->block),
                                            .id = row->block.id,
                                            .block = *block,
                                            .bodies = bodies,
                                            .outcomes = row->outcomes,
                                            .ranges = &range,
                                            .n_ranges = range.n > 0};
    shelf_put(&load->shelf, &delivery, clock_mono_ms());
    load->next_seq += range.n;
    return true;
}

static void on_row(void *context, const struct store_committed *row)
{
    struct shelf_load *load = context;
    uint32_t n = row->block.bundles.n;
    uint64_t since_ms = clock_mono_ms();

    load->is_broken |= row->block.height != load->next_height++ || n > BLOCK_BUNDLES_MAX;
    if (load->is_broken)
        return;
    struct body **bodies = mem_new(n + 1, sizeof(struct body *));
    struct bundle_view *views = mem_new(n + 1, sizeof(*views));
    const struct ledger_block block = {row->block.height, views, n};
    load->is_broken =
        open_bundles(load, &row->block, bodies, views) != n || !shelve(load, row, &block, bodies);
    for (uint32_t i = 0; i < n; i++)
        body_unref(&bodies[i]);
    free((void *)bodies);
    free(views);
    reads_worked(load->reads, since_ms);
}

static void on_done(void *context, enum apm_err err)
{
    struct shelf_load *load = context;
    bool has_record = load->shelf.n > 0 && load->next_seq > load->seq;

    if (!has_record && (err == APM_OK || err == APM_ERR_NOT_FOUND))
        err = APM_ERR_CORRUPT;
    end(load, has_record ? APM_OK : err);
}

static enum apm_err read_all(struct shelf_load *load)
{
    const struct store_range range = {
        .from_height = load->next_height, .max_blocks = RANGE_BLOCKS_MAX, .max_bytes = LOAD_BYTES};
    const struct store_reader reader = {.context = load, .row = on_row, .done = on_done};

    return store_read_range(load->reads->store, &range, &reader);
}

/* ---- by the index ---- */

static void on_picked(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct shelf_load *load = context;

    if (load->next_height <= store_floor(load->reads->store)->height)
        err = APM_ERR_PRUNED;
    for (uint32_t i = 0; err == APM_OK && i < db_rows_n(rows) && !load->is_broken; i++) {
        const uint64_t first_seq = ledger_read_first_seq_of(rows, i);
        struct store_committed row;
        store_row(rows, i, &row);
        if (row.block.height < load->next_height || first_seq < load->next_seq)
            break;
        load->gaps[load->n_gaps++] = (struct shelf_gap){load->next_seq, first_seq};
        load->next_height = row.block.height;
        load->next_seq = first_seq;
        on_row(load, &row);
    }
    load->n_fitted = load->n_gaps;
    on_done(load, err);
}

/* The database looks up every picked block, however few of them fit, so a load picks only twice as
 * many as fitted last time. If that leaves no hit out, the last block that was searched is read
 * too, because its records tell the reader's position. */
static enum apm_err read_picked(struct shelf_load *load)
{
    const uint64_t n = min_u64(load->search.n, PICKS_MIN + 2u * load->n_fitted);
    struct db_array heights;

    db_array_init(&heights, DB_OF_U64);
    for (uint32_t i = 0; i < n; i++)
        db_array_add_u64(&heights, load->search.hits[i]);
    if (n == load->search.n)
        db_array_add_u64(&heights, load->search.next - 1);
    enum apm_err err =
        store_ask(load->reads->store,
                  ledger_read_picked(log_text(load->space), &heights, LOAD_BYTES), on_picked, load);
    db_array_release(&heights);
    return err;
}

static void on_runs(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct shelf_load *load = context;
    const uint64_t since_ms = clock_mono_ms();

    name_index_search(load->index, &load->search, err, rows);
    reads_worked(load->reads, since_ms);
    if (err == APM_OK)
        err = load->search.next > load->next_height ? read_picked(load) : read_all(load);
    if (err != APM_OK)
        end(load, err);
}

/* Readers near the end share a load of all blocks. */
static bool ask_index(struct shelf_load *load)
{
    const uint64_t last = load->reads->log->recorded_height;

    if (!stream_filter_is_indexed(&load->filter) || last < load->next_height + NEAR_BLOCKS)
        return false;
    name_search_begin(&load->search, log_text(load->space), &load->filter, load->next_height, last);
    return name_index_ask(load->index, &load->search, on_runs, load) == APM_OK;
}

uint64_t shelf_load_skip(const struct shelf_load *load, const char *space, uint64_t seq,
                         const struct stream_filter *filter)
{
    if (strcmp(load->space, space) != 0 || !stream_filter_eq(&load->filter, filter))
        return seq;
    for (uint32_t i = 0; i < load->n_gaps; i++)
        if (load->gaps[i].first <= seq && seq < load->gaps[i].end)
            return load->gaps[i].end;
    return seq;
}

/* ---- the beginning ---- */

static void on_found(void *context, enum apm_err err, uint64_t height, uint64_t index)
{
    struct shelf_load *load = context;

    load->next_height = height;
    load->next_seq = load->seq - index;
    load->is_broken = false;
    if (err == APM_OK && !ask_index(load))
        err = read_all(load);
    if (err != APM_OK)
        end(load, err);
}

void shelf_load_begin(struct shelf_load *load, const char *space, uint64_t seq,
                      const struct stream_filter *filter)
{
    const struct store_finder finder = {.context = load, .found = on_found};

    MUST(load->state != LOAD_RUNNING);
    MUST(span_to_text(log_text(space), load->space, sizeof(load->space)));
    load->seq = seq;
    load->filter = *filter;
    load->n_gaps = 0;
    load->state = LOAD_RUNNING;
    shelf_clear(&load->shelf);
    enum apm_err err = store_find_record(load->reads->store, log_text(space), seq, &finder);
    if (err != APM_OK)
        end(load, err);
}
