/*
 * Writes batches, as many as wait in one transaction.
 *
 * A batch is kept until the server has confirmed COMMIT. If the connection is lost before,
 * the batch is written again under the same numbers.
 */
#include "services/anti-entropy/store/store_state.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/fold/fold.h"

constexpr unsigned BATCHES_PER_WRITE = 16;

void write_init(struct feed_store *store)
{
    db_array_init(&store->seqs, DB_OF_U64);
    db_array_init(&store->kinds, DB_OF_TEXT);
    db_array_init(&store->keys, DB_OF_TEXT);
    db_array_init(&store->hlcs, DB_OF_U64);
    db_array_init(&store->hashes, DB_OF_BYTES);
    db_array_init(&store->records, DB_OF_BYTES);
    db_array_init(&store->helds, DB_OF_U64);
    db_array_init(&store->arrivals, DB_OF_U64);
    db_array_init(&store->objects, DB_OF_U64);
    db_array_init(&store->places, DB_OF_U64);
    db_array_init(&store->replaces, DB_OF_U64);
    db_array_init(&store->contents, DB_OF_U64);
    db_array_init(&store->names, DB_OF_U64);
}

static void each_array(struct feed_store *store, void (*visit)(struct db_array *array))
{
    struct db_array *const arrays[] = {
        &store->seqs,     &store->kinds,    &store->keys,     &store->hlcs,    &store->hashes,
        &store->records,  &store->helds,    &store->arrivals, &store->objects, &store->places,
        &store->replaces, &store->contents, &store->names,
    };
    for (size_t i = 0; i < N_ELEMENTS(arrays); i++)
        visit(arrays[i]);
}

static struct batch *take_first(struct feed_store *store)
{
    struct batch *batch = OWNER_OF(list_take(&store->queue), struct batch, link);

    store->queue_bytes -= batch->records.size;
    return batch;
}

void write_release(struct feed_store *store)
{
    while (store->queue.first != nullptr) {
        struct batch *batch = take_first(store);
        batch_destroy(&batch);
    }
    each_array(store, db_array_release);
}

/* ---- one batch's statements ---- */

struct store_marks feed_store_marks_of(const struct wire_feed_record *record, struct span bytes)
{
    const enum fold_rule rule = fold_rule_of(record->kind);
    const bool is_first = rule == FOLD_ONCE || hash_is_zero(&record->prev);

    if (record->key.size == 0 || (rule != FOLD_LWW && rule != FOLD_ONCE))
        return (struct store_marks){.object = 0};
    const struct hash object = fold_object_of(record), id = merkle_leaf(bytes),
                      content = hash_bytes(record->payload);
    return (struct store_marks){
        .object = fold_hash64(&object),
        .place = rule == FOLD_LWW && record->place > record->hlc ? record->place : record->hlc,
        .replaces = is_first ? fold_hash64(&object) : fold_name_of(&object, &record->prev),
        .content = fold_hash64(&content),
        .name = fold_name_of(&object, &id),
    };
}

static void add_marks(struct feed_store *store, const struct wire_feed_record *record,
                      struct span bytes)
{
    const struct store_marks marks = feed_store_marks_of(record, bytes);

    db_array_add_u64(&store->objects, marks.object);
    db_array_add_u64(&store->places, marks.place);
    db_array_add_u64(&store->replaces, marks.replaces);
    db_array_add_u64(&store->contents, marks.content);
    db_array_add_u64(&store->names, marks.name);
}

static void add_record(struct feed_store *store, const struct batch *batch, uint32_t i,
                       struct span bytes)
{
    struct wire_feed_record record;
    struct hash leaf = merkle_leaf(bytes);

    MUST(wire_decode_as(WIRE_feed_record, bytes, &record) == WIRE_OK); /* checked when it arrived */
    db_array_add_u64(&store->seqs, record.seq);
    db_array_add(&store->kinds, record.kind);
    db_array_add(&store->keys, record.key.size > 0 ? record.key : span_of("", 0));
    db_array_add_u64(&store->hlcs, record.hlc);
    db_array_add(&store->hashes, span_of(leaf.b, sizeof(leaf.b)));
    db_array_add(&store->records, bytes);
    db_array_add_u64(&store->helds, batch->held[i]);
    db_array_add_u64(&store->arrivals, batch->first_arrival + i);
    add_marks(store, &record, bytes);
}

static void run(struct feed_store *store, enum store_statement statement,
                const struct db_param *params, uint32_t n)
{
    db_run(store->writer, &(struct db_call){statement, n, params, nullptr, nullptr});
}

static void put_records(struct feed_store *store, const struct batch *batch, struct db_param epoch)
{
    size_t cursor = 0;
    struct span bytes;

    each_array(store, db_array_clear);
    for (uint32_t i = 0; feed_records_next(buf_span(&batch->records), &cursor, &bytes); i++)
        add_record(store, batch, i, bytes);
    const struct db_param params[] = {
        epoch,
        db_hash(&batch->feed->id),
        db_text(feed_name_of(batch->feed).space),
        db_array_param(&store->seqs),
        db_array_param(&store->kinds),
        db_array_param(&store->keys),
        db_array_param(&store->hlcs),
        db_array_param(&store->hashes),
        db_array_param(&store->records),
        db_array_param(&store->helds),
        db_array_param(&store->arrivals),
        db_array_param(&store->objects),
        db_array_param(&store->places),
        db_array_param(&store->replaces),
        db_array_param(&store->contents),
        db_array_param(&store->names),
    };
    run(store, batch->kind == BATCH_MEND ? STORE_MEND_RECORDS : STORE_PUT_RECORDS, params,
        N_ELEMENTS(params));
}

static void put_feed(struct feed_store *store, const struct batch *batch, struct db_param epoch)
{
    struct hash root = merkle_frontier_root(&batch->edge.tree);
    struct feed_name name = feed_name_of(batch->feed);
    uint8_t edge[FEED_EDGE_BYTES_MAX];
    size_t edge_size = feed_edge_encode(&batch->edge, edge);
    const struct db_param params[] = {
        epoch,
        db_hash(&batch->feed->id),
        db_text(name.space),
        db_text(name.author),
        db_u64(name.incarnation),
        db_u64(batch->edge.tree.n),
        db_hash(&root),
        db_bytes(span_of(edge, edge_size)),
        db_bytes(batch_head(batch)),
        db_u64(batch->edge.hlc_max),
        db_u64(feed_room(batch->records.size, batch->n)),
    };
    run(store, STORE_PUT_FEED, params, N_ELEMENTS(params));
    const struct db_param head[] = {
        epoch,          db_hash(&batch->feed->id),   db_u64(batch->edge.tree.n),
        db_hash(&root), db_bytes(batch_head(batch)),
    };
    run(store, STORE_PUT_HEAD, head, N_ELEMENTS(head));
}

/* ---- one transaction ---- */

static void on_fence(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct feed_store *store = context;
    store->is_fence_held = err == APM_OK && db_rows_n(rows) == 1;
}

static void on_commit(void *context, enum apm_err err, const struct db_rows *)
{
    struct feed_store *store = context;
    uint32_t n = store->n_sent;

    if (err != APM_OK)
        return; /* unknown: on_writer_down lets all of it run again */
    if (!store->is_fence_held) {
        db_group_fail(&store->group, APM_ERR_FENCED, DB_FENCED_TEXT);
        return;
    }

    for (uint32_t i = 0; i < n; i++) {
        struct batch *batch = take_first(store);
        if (batch->kind == BATCH_GAP)
            store->arrived = store->dropped = batch->first_arrival;
        else if (batch->n > 0)
            store->arrived = batch->first_arrival + batch->n - 1;
        if (batch->kind == BATCH_RECORDS && batch->n > 0)
            store->least_arrival = store->arrived;
        else if (batch->kind == BATCH_RESET)
            store->least_arrival = 0;
        batch->done(batch->context, batch);
    }
    store->n_sent = 0;
    write_resume(store);
}

static void change(struct feed_store *store, struct db_query query)
{
    db_send(store->writer, query, nullptr, nullptr);
}

static void put_batch(struct feed_store *store, struct batch *batch, struct db_param epoch)
{
    const struct db_statement *sql = feed_store_statements;
    const struct feed *feed = batch->feed;

    switch (batch->kind) {
    case BATCH_RECORDS:
    case BATCH_MEND:
        put_records(store, batch, epoch);
        put_feed(store, batch, epoch);
        break;
    case BATCH_FORK:
        change(store, DB_QUERY(&sql[STORE_MARK_FORK], epoch, db_hash(&feed->id),
                               db_u64(feed->durable.fork_at)));
        break;
    case BATCH_RESET:
        store->least_arrival = 0; /* also if the answer to the commit is lost */
        change(store, DB_QUERY(&sql[STORE_CUT_FEED], epoch, db_hash(&feed->id),
                               db_u64(batch->edge.tree.n)));
        if (batch->edge.tree.n > 0)
            put_feed(store, batch, epoch);
        change(store, DB_QUERY(&sql[STORE_RESET_FEED], epoch, db_hash(&feed->id),
                               db_u64(feed->floor.tree.n), db_u64(feed->closed_at != 0)));
        break;
    case BATCH_RETIRE:
        change(store, DB_QUERY(&sql[STORE_RETIRE], epoch, db_hash(&feed->id)));
        break;
    case BATCH_GAP:
        change(store, DB_QUERY(&sql[STORE_NOTE_GAP], epoch, db_u64(batch->first_arrival)));
        break;
    case BATCH_BARRIER:
        break;
    }
}

void write_resume(struct feed_store *store)
{
    if (store->queue.first == nullptr || store->n_sent > 0 || store->group.failure != APM_OK ||
        !store->is_loaded || !db_is_up(store->writer))
        return;
    struct db_param epoch = db_u64(db_fence_epoch(store->writer));
    uint32_t n = 0;
    store->is_fence_held = false;
    db_begin(store->writer);
    db_run(store->writer, &(struct db_call){STORE_HOLD_FENCE, 1, &epoch, on_fence, store});
    for (struct list_link *at = store->queue.first; at != nullptr && n < BATCHES_PER_WRITE;
         at = at->next, n++)
        put_batch(store, OWNER_OF(at, struct batch, link), epoch);
    store->n_sent = n;
    db_commit(store->writer, on_commit, store);
}

bool feed_store_has_room(const struct feed_store *store)
{
    return store->group.failure == APM_OK && store->queue_bytes < STORE_QUEUE_BYTES_MAX;
}

bool feed_store_is_idle(const struct feed_store *store)
{
    return store->queue.first == nullptr;
}

void feed_store_put(struct feed_store *store, struct batch *batch)
{
    MUST(store->is_loaded && (batch->n > 0) == (batch->kind <= BATCH_MEND) &&
         batch->n <= CHUNK_RECORDS_MAX);
    batch->first_arrival = store->next_arrival;
    store->next_arrival += batch->n + (batch->kind == BATCH_GAP);
    list_append(&store->queue, &batch->link);
    store->queue_bytes += batch->records.size;
    write_resume(store);
}
