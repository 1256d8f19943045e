/* Reads records for the local socket, and chunks for peers. */
#include "services/anti-entropy/store/store_state.h"

#include "common/pure/base/must.h"
#include "common/pure/observe/entry.h"

static struct read_slot *free_slot(struct feed_store *store)
{
    for (uint32_t i = 0; i < STORE_READS_MAX; i++)
        if (!store->reads[i].is_active)
            return &store->reads[i];
    return nullptr;
}

enum apm_err feed_store_start_read(struct feed_store *store, const struct read_slot *wanted,
                                   struct db_query query, db_done *done)
{
    struct read_slot *slot = free_slot(store);

    if (!feed_store_is_up(store))
        return APM_ERR_DB_UNREACHABLE;
    if (slot == nullptr)
        return APM_ERR_BUSY;
    *slot = *wanted;
    slot->is_active = true;
    db_send(store->reader, query, done, slot);
    db_flush(store->reader);
    return APM_OK;
}

struct read_slot feed_store_end_read(void *context)
{
    struct read_slot *slot = context;
    struct read_slot taken = *slot;

    slot->is_active = false;
    return taken;
}

/* ---- records ---- */

static void on_records(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = feed_store_end_read(context);
    uint32_t n = err == APM_OK ? db_rows_n(rows) : 0;

    for (uint32_t i = 0; i < n; i++) {
        const struct store_record record = {
            .arrival = db_get_u64(rows, i, 0),
            .feed = db_get_hash(rows, i, 1),
            .seq = db_get_u64(rows, i, 2),
            .held = db_get_u64(rows, i, 3),
            .hlc = db_get_u64(rows, i, 4),
            .record = db_get_bytes(rows, i, 5),
        };
        slot.reader.record(slot.reader.context, &record);
    }
    slot.reader.done(slot.reader.context, err, n);
}

static struct db_param text_of(struct span text)
{
    return db_text(text.size > 0 ? text : span_of("", 0));
}

enum apm_err feed_store_list(struct feed_store *store, const struct store_filter *filter,
                             const struct store_reader *reader)
{
    const struct db_query query =
        DB_QUERY(&feed_store_statements[STORE_LIST], db_u64(filter->after), db_u64(filter->limit),
                 text_of(filter->space), text_of(filter->kind), text_of(filter->key),
                 db_u64(filter->max_bytes));
    return feed_store_start_read(store, &(struct read_slot){.reader = *reader}, query, on_records);
}

enum apm_err feed_store_get(struct feed_store *store, const struct hash *feed, uint64_t seq,
                            const struct store_reader *reader)
{
    const struct db_query query =
        DB_QUERY(&feed_store_statements[STORE_GET], db_hash(feed), db_u64(seq));
    return feed_store_start_read(store, &(struct read_slot){.reader = *reader}, query, on_records);
}

enum apm_err feed_store_find_newest(struct feed_store *store, const struct hash *feed,
                                    const struct store_filter *filter,
                                    const struct store_reader *reader)
{
    const struct db_query query =
        DB_QUERY(&feed_store_statements[STORE_FIND_NEWEST], db_hash(feed), text_of(filter->space),
                 text_of(filter->kind), text_of(filter->key));
    return feed_store_start_read(store, &(struct read_slot){.reader = *reader}, query, on_records);
}

enum apm_err feed_store_find_arrival(struct feed_store *store, uint64_t arrival,
                                     const struct store_reader *reader)
{
    return feed_store_start_read(
        store, &(struct read_slot){.reader = *reader},
        DB_QUERY(&feed_store_statements[STORE_FIND_ARRIVAL], db_u64(arrival)), on_records);
}

/* The history may have been dropped, and the state may be a moment behind. */
static struct store_winner winner_of(const struct db_rows *rows, uint32_t row)
{
    const struct store_winner recorded = {db_get_hash(rows, row, 0), db_get_u64(rows, row, 1),
                                          db_get_u64(rows, row, 2)};
    struct wire_state_entry entry;

    if (wire_decode_as(WIRE_state_entry, db_get_bytes(rows, row, 3), &entry) != WIRE_OK ||
        (entry_place(&entry) <= recorded.place && fold_rule_of(entry.kind) != FOLD_ONCE))
        return recorded;
    return (struct store_winner){entry.source, entry_place(&entry), hash64_of(entry.value)};
}

static void on_winners(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = feed_store_end_read(context);
    struct store_winner winners[CHUNK_RECORDS_MAX];
    uint32_t n = err == APM_OK ? db_rows_n(rows) : 0;

    MUST(n <= CHUNK_RECORDS_MAX);
    for (uint32_t i = 0; i < n; i++)
        winners[i] = winner_of(rows, i);
    slot.winners.winners(slot.winners.context, err, err == APM_OK ? winners : nullptr, n);
}

enum apm_err feed_store_find_winners(struct feed_store *store,
                                     const struct wire_feed_record *records, uint32_t n,
                                     const struct store_winner_reader *reader)
{
    struct db_array array, keys;

    MUST(n <= CHUNK_RECORDS_MAX);
    db_array_init(&array, DB_OF_U64);
    db_array_init(&keys, DB_OF_BYTES);
    for (uint32_t i = 0; i < n; i++) {
        const struct hash object = fold_object_of(&records[i]);
        struct entry_key key;
        entry_key_value(&key, &(struct wire_state_entry){.space = records[i].space,
                                                         .id = records[i].key,
                                                         .kind = records[i].kind});
        db_array_add_u64(&array, fold_hash64(&object));
        db_array_add(&keys, entry_key_span(&key));
    }
    const struct db_query query = DB_QUERY(&feed_store_statements[STORE_GET_WINNERS],
                                           db_array_param(&array), db_array_param(&keys));
    enum apm_err err =
        feed_store_start_read(store, &(struct read_slot){.winners = *reader}, query, on_winners);
    db_array_release(&array);
    db_array_release(&keys);
    return err;
}

/* ---- chunks ---- */

/* Of STORE_AUDIT_CHUNK. */
enum chunk_column {
    AT_SEQ,
    AT_RECORD,
    AT_HEAD,
    AT_SPACE,
    AT_KIND,
    AT_KEY,
    AT_HLC,
    AT_HASH,
    AT_HELD,
    AT_MARKS
};

static bool follows_from_record(const struct store_chunk_reader *reader, const struct db_rows *rows,
                                uint32_t row)
{
    struct span bytes = db_get_bytes(rows, row, AT_RECORD);
    struct wire_feed_record record;

    if (wire_decode_as(WIRE_feed_record, bytes, &record) != WIRE_OK)
        return false;
    const struct hash leaf = merkle_leaf(bytes), stored = db_get_hash(rows, row, AT_HASH);
    const struct store_marks marks = feed_store_marks_of(&record, bytes);
    const uint64_t due[] = {marks.object, marks.place, marks.replaces, marks.content, marks.name};
    for (uint32_t i = 0; i < N_ELEMENTS(due); i++)
        if (db_get_u64(rows, row, AT_MARKS + i) != due[i])
            return false;
    return db_get_u64(rows, row, AT_SEQ) == record.seq &&
           span_eq(db_get_bytes(rows, row, AT_SPACE), record.space) &&
           span_eq(db_get_bytes(rows, row, AT_KIND), record.kind) &&
           span_eq(db_get_bytes(rows, row, AT_KEY), record.key) &&
           db_get_u64(rows, row, AT_HLC) == record.hlc && hash_eq(&stored, &leaf) &&
           db_get_u64(rows, row, AT_HELD) == reader->held(reader->context, &record);
}

static void on_chunk(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct read_slot slot = feed_store_end_read(context);
    uint32_t n = err == APM_OK ? db_rows_n(rows) : 0;
    struct buf records;

    if (n == 0) {
        slot.chunk.chunk(slot.chunk.context, err == APM_OK ? APM_ERR_NOT_FOUND : err, nullptr);
        return;
    }
    for (uint32_t i = 0; slot.chunk.held != nullptr && i < n; i++)
        if (!follows_from_record(&slot.chunk, rows, i)) {
            slot.chunk.chunk(slot.chunk.context, APM_ERR_CORRUPT, nullptr);
            return;
        }
    buf_init(&records, CHUNK_ROOM_BYTES);
    for (uint32_t i = 0; i < n; i++)
        (void)buf_append_span(&records, db_get_bytes(rows, i, AT_RECORD));
    const struct store_chunk chunk = {
        .from_seq = slot.from_seq,
        .to_seq = db_get_u64(rows, n - 1, AT_SEQ),
        .records = buf_span(&records),
        .head = db_get_bytes(rows, n - 1, AT_HEAD),
    };
    const bool has_holes = chunk.to_seq - chunk.from_seq + 1 != n;
    slot.chunk.chunk(slot.chunk.context, records.overflow || has_holes ? APM_ERR_CORRUPT : APM_OK,
                     &chunk);
    buf_release(&records);
}

enum apm_err feed_store_read_chunk(struct feed_store *store, const struct hash *feed,
                                   uint64_t from_seq, const struct store_chunk_reader *reader)
{
    enum store_statement statement = reader->held != nullptr ? STORE_AUDIT_CHUNK : STORE_GET_CHUNK;
    const struct db_query query =
        DB_QUERY(&feed_store_statements[statement], db_hash(feed), db_u64(from_seq),
                 db_u64(CHUNK_RECORDS_MAX), db_u64(CHUNK_BYTES_MAX));
    return feed_store_start_read(store, &(struct read_slot){.chunk = *reader, .from_seq = from_seq},
                                 query, on_chunk);
}
