/* Reads consensus's ledger: blocks for peers, and what is compared with a peer's ledger. */
#include "services/anti-entropy/store/store_state.h"

static void on_blocks(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = feed_store_end_read(context);
    uint32_t n = err == APM_OK ? db_rows_n(rows) : 0;

    for (uint32_t i = 0; i < n; i++) {
        const struct ledger_view_block block = ledger_view_block_of(rows, i);
        slot.blocks.block(slot.blocks.context, &block);
    }
    slot.blocks.done(slot.blocks.context, err);
}

enum apm_err feed_store_read_range(struct feed_store *store, const struct store_range *range,
                                   const struct store_block_reader *reader)
{
    const struct db_query query =
        ledger_view_blocks(range->from_height, range->max_blocks, range->max_bytes);
    return feed_store_start_read(store, &(struct read_slot){.blocks = *reader}, query, on_blocks);
}

static void on_points(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = feed_store_end_read(context);
    struct ledger_view_points points;

    if (err == APM_OK)
        points = ledger_view_points_of(rows);
    slot.ledger.points(slot.ledger.context, err, err == APM_OK ? &points : nullptr);
}

enum apm_err feed_store_read_points(struct feed_store *store, const struct wire_ledger_query *query,
                                    const struct store_ledger_reader *reader)
{
    return feed_store_start_read(store, &(struct read_slot){.ledger = *reader},
                                 ledger_view_points(query), on_points);
}

static void on_proven(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = feed_store_end_read(context);
    struct ledger_view_proven proven;

    if (err == APM_OK)
        proven = ledger_view_proven_of(rows);
    slot.ledger.proven(slot.ledger.context, err, err == APM_OK ? &proven : nullptr);
}

enum apm_err feed_store_read_proven(struct feed_store *store, uint64_t height,
                                    const struct store_ledger_reader *reader)
{
    return feed_store_start_read(store, &(struct read_slot){.ledger = *reader},
                                 ledger_view_proven(height), on_proven);
}

static void on_heads(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = feed_store_end_read(context);
    struct ledger_view_heads heads;

    if (err == APM_OK)
        ledger_view_heads_of(rows, slot.names, &heads);
    slot.ledger.heads(slot.ledger.context, err, err == APM_OK ? &heads : nullptr);
}

enum apm_err feed_store_read_heads(struct feed_store *store, const struct ledger *names,
                                   uint64_t height, const struct store_ledger_reader *reader)
{
    const struct read_slot wanted = {.ledger = *reader, .names = names};
    struct db_array scratch;
    enum apm_err err =
        feed_store_start_read(store, &wanted, ledger_view_heads(names, height, &scratch), on_heads);

    db_array_release(&scratch);
    return err;
}

static void on_records(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = feed_store_end_read(context);
    struct ledger_view_records records;

    if (err == APM_OK)
        records = ledger_view_records_of(rows);
    slot.ledger.records(slot.ledger.context, err, err == APM_OK ? &records : nullptr);
}

enum apm_err feed_store_read_block_records(struct feed_store *store, struct span space,
                                           uint64_t height,
                                           const struct store_ledger_reader *reader)
{
    return feed_store_start_read(store, &(struct read_slot){.ledger = *reader},
                                 ledger_view_records(space, height), on_records);
}

static void on_bodies(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = feed_store_end_read(context);
    struct ledger_view_bodies bodies;

    if (err == APM_OK)
        bodies = ledger_view_bodies_of(rows);
    slot.ledger.bodies(slot.ledger.context, err, err == APM_OK ? &bodies : nullptr);
}

enum apm_err feed_store_read_bodies(struct feed_store *store, uint64_t height,
                                    const struct store_ledger_reader *reader)
{
    return feed_store_start_read(store, &(struct read_slot){.ledger = *reader},
                                 ledger_view_bodies(height), on_bodies);
}

static void on_floor(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = feed_store_end_read(context);
    const uint64_t height = err == APM_OK ? ledger_floor_height_of(rows) : 0;

    slot.ledger.floor(slot.ledger.context, err, err == APM_OK ? &height : nullptr);
}

enum apm_err feed_store_read_floor(struct feed_store *store,
                                   const struct store_ledger_reader *reader)
{
    return feed_store_start_read(store, &(struct read_slot){.ledger = *reader}, ledger_floor_read(),
                                 on_floor);
}
