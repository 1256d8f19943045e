/* Blocks for peers and clients, and where a bundle stands. */
#include "services/consensus/store/store_state.h"

#include "common/platform/os/clock.h"

const struct anchor *store_floor(const struct store *store)
{
    return &store->floor;
}

uint64_t store_floor_since_ms(const struct store *store)
{
    return store->floor_since_ms;
}

void store_set_floor(struct store *store, const struct anchor *floor)
{
    if (floor->height == store->floor.height)
        return;
    store->floor = *floor;
    store->floor_since_ms = clock_mono_ms();
}

/* Asked before a read and again after it: the floor may move meanwhile, and rows go after that. */
static bool is_pruned(const struct read_slot *slot)
{
    const struct anchor *floor = &slot->store->floor;

    return (slot->from_height > 0 && slot->from_height <= floor->height) ||
           slot->seq < anchor_first_seq(floor, span_of(slot->space, strlen(slot->space)));
}

void store_row(const struct db_rows *rows, uint32_t row, struct store_committed *ret_row)
{
    const struct ledger_row read = ledger_read_row_of(rows, row);

    *ret_row = (struct store_committed){
        .block.id = read.block,
        .block.rank = read.rank,
        .block.height = read.height,
        .block.parent = read.parent,
        .block.proposal = read.proposal,
        .block.bundles = blobs_stored(read.bundles, read.n_bundles),
        .proof = read.proof,
        .outcomes = read.outcomes,
        .state_root = read.state_root,
        .authority_root = read.authority_root,
        .ledger_root = read.ledger_root,
        .time_ms = read.time_ms,
    };
}

/* The slot is free before the callback, which may ask for more. */
static void on_blocks(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot *slot = context;
    struct store_reader reader = slot->reader;
    slot->is_active = false;

    if (is_pruned(slot))
        err = APM_ERR_PRUNED;
    uint32_t n = err == APM_OK ? db_rows_n(rows) : 0;
    for (uint32_t i = 0; i < n && reader.row != nullptr; i++) {
        struct store_committed row;
        store_row(rows, i, &row);
        reader.row(reader.context, &row);
    }
    if (err == APM_OK && n == 0)
        err = APM_ERR_NOT_FOUND;
    reader.done(reader.context, err);
}

static void on_place(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot *slot = context;
    struct store_finder finder = slot->finder;
    slot->is_active = false;

    uint64_t height = 0, index = 0;
    if (err == APM_OK)
        err = ledger_read_place_of(rows, &height, &index);
    if (is_pruned(slot))
        err = APM_ERR_PRUNED;
    else if (err == APM_OK && height <= slot->store->floor.height)
        err = APM_ERR_NOT_FOUND;
    finder.found(finder.context, err, height, index);
}

/* `wanted` goes into a free slot, which is the context of `done`. */
static enum apm_err start(struct store *store, struct db_query query, db_done *done,
                          struct read_slot wanted)
{
    wanted.store = store;
    if (is_pruned(&wanted))
        return APM_ERR_PRUNED;
    if (store->group.failure != APM_OK || !db_is_up(store->reader))
        return APM_ERR_DB_UNREACHABLE;
    for (uint32_t i = 0; i < STORE_READS_MAX; i++) {
        struct read_slot *slot = &store->reads[i];
        if (slot->is_active)
            continue;
        *slot = wanted;
        slot->is_active = true;
        db_send(store->reader, query, done, slot);
        db_flush(store->reader);
        return APM_OK;
    }
    return APM_ERR_BUSY;
}

enum apm_err store_read_range(struct store *store, const struct store_range *range,
                              const struct store_reader *reader)
{
    uint32_t max = range->max_blocks < RANGE_BLOCKS_MAX ? range->max_blocks : RANGE_BLOCKS_MAX;
    const struct db_query query =
        range->is_outline ? ledger_read_outline(range->from_height, max, range->max_bytes)
                          : ledger_read_range(range->from_height, max, range->max_bytes);
    return start(store, query, on_blocks,
                 (struct read_slot){.from_height = range->from_height, .reader = *reader});
}

enum apm_err store_read_block(struct store *store, const struct hash *id,
                              const struct store_reader *reader)
{
    return start(store, ledger_read_block(id), on_blocks, (struct read_slot){.reader = *reader});
}

static void on_rows(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot *slot = context;

    slot->is_active = false;
    slot->done(slot->context, err, rows);
}

enum apm_err store_ask(struct store *store, struct db_query query, db_done *done, void *context)
{
    return start(store, query, on_rows, (struct read_slot){.done = done, .context = context});
}

static void on_heads(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot *slot = context;
    struct store_heads_reader reader = slot->heads;
    struct ledger_view_heads heads;
    slot->is_active = false;

    if (is_pruned(slot))
        err = APM_ERR_PRUNED;
    if (err == APM_OK)
        ledger_view_heads_of(rows, reader.names, &heads);
    reader.done(reader.context, err, err == APM_OK ? &heads : nullptr);
}

enum apm_err store_read_heads(struct store *store, uint64_t height,
                              const struct store_heads_reader *reader)
{
    struct db_array names;
    enum apm_err err = start(store, ledger_view_heads(reader->names, height, &names), on_heads,
                             (struct read_slot){.from_height = height + 1, .heads = *reader});

    db_array_release(&names);
    return err;
}

enum apm_err store_find_bundle(struct store *store, const struct hash *bundle,
                               const struct store_finder *finder)
{
    return start(store, ledger_read_find_bundle(bundle), on_place,
                 (struct read_slot){.finder = *finder});
}

enum apm_err store_find_record(struct store *store, struct span space, uint64_t seq,
                               const struct store_finder *finder)
{
    struct read_slot wanted = {.seq = seq, .finder = *finder};

    if (space.size > 0 && space.size <= ID_BYTES_MAX)
        memcpy(wanted.space, space.data, space.size);
    return start(store, ledger_read_find_record(space, seq), on_place, wanted);
}
