#include "common/platform/ledger/query/ledger_write.h"

#include "common/pure/base/must.h"

#define IF_FENCED DB_IF_FENCED(LEDGER_FENCE)
#define INSERT_BLOCKS(values)                                                                      \
    "INSERT INTO block (id, epoch, term, seq, height, parent, proposal, n_bundles, bundles,"       \
    " n_bytes) SELECT " values " WHERE " IF_FENCED " ON CONFLICT (id) DO NOTHING"
#define INSERT_BUNDLES                                                                             \
    "INSERT INTO bundle_index (bundle, height, position)"                                          \
    " SELECT * FROM unnest($2::bytea[], $3::bigint[], $4::bigint[]) WHERE " IF_FENCED

enum {
    ADOPT_CHAIN,
    PUT_BLOCK,
    PUT_BLOCKS,
    PUT_COMMITTED,
    PUT_SEGMENTS,
    PUT_BUNDLES,
    PUT_NEW_BUNDLES,
    PUT_ANCHORS,
    DROP_LOSERS,
    PUT_EPOCH
};

/* tests/crash/sites.txt knows the statements by their names. */
static const struct db_statement statements[] = {
    [ADOPT_CHAIN] = {"adopt_chain", "INSERT INTO chain (id, chain) SELECT 1, $2::bytea"
                                    " WHERE " IF_FENCED " ON CONFLICT (id) DO NOTHING"},
    [PUT_BLOCK] = {"put_block",
                   INSERT_BLOCKS("$2::bytea, $3::bigint, $4::bigint, $5::bigint, $6::bigint,"
                                 " $7::bytea, $8::bytea, $9::bigint, $10::bytea, $11::bigint")},
    [PUT_BLOCKS] = {"put_block/many",
                    INSERT_BLOCKS(
                        "unnest($2::bytea[]), unnest($3::bigint[]), unnest($4::bigint[]),"
                        " unnest($5::bigint[]), unnest($6::bigint[]), unnest($7::bytea[]),"
                        " unnest($8::bytea[]), unnest($9::bigint[]), unnest($10::bytea[]),"
                        " unnest($11::bigint[])")},

    /* A row that stands already is counted only if it names the same block: a committed
     * block is never replaced by another. */
    [PUT_COMMITTED] = {"put_committed",
                       "INSERT INTO committed (height, block, proof, outcomes, state_root,"
                       " authority_root, ledger_root, time_ms)"
                       " SELECT unnest($2::bigint[]), unnest($3::bytea[]),"
                       " unnest($4::bytea[]), unnest($5::bytea[]), unnest($6::bytea[]),"
                       " unnest($7::bytea[]), unnest($8::bytea[]), unnest($9::bigint[])"
                       " WHERE " IF_FENCED " ON CONFLICT (height) DO UPDATE"
                       " SET block = excluded.block WHERE committed.block = excluded.block"},
    [PUT_SEGMENTS] = {"put_segments",
                      "INSERT INTO segment (height, namespace, first_seq, n_records, chain,"
                      " tree_root) SELECT * FROM unnest($2::bigint[], $3::text[],"
                      " $4::bigint[], $5::bigint[], $6::bytea[], $7::bytea[])"
                      " WHERE " IF_FENCED " ON CONFLICT (namespace, height) DO NOTHING"},
    [PUT_BUNDLES] = {"put_bundles", INSERT_BUNDLES " ON CONFLICT (bundle) DO NOTHING"},
    [PUT_NEW_BUNDLES] = {"put_bundles/new", INSERT_BUNDLES},
    [PUT_ANCHORS] = {"put_anchors", "INSERT INTO ledger_anchor (height, anchor)"
                                    " SELECT * FROM unnest($2::bigint[], $3::bytea[])"
                                    " WHERE " IF_FENCED " ON CONFLICT (height) DO NOTHING"},
    [DROP_LOSERS] = {"drop_losers",
                     "DELETE FROM block b WHERE b.height BETWEEN $2::bigint AND $3::bigint"
                     " AND NOT EXISTS (SELECT 1 FROM committed c WHERE c.height = b.height"
                     " AND c.block = b.id) AND " IF_FENCED},

    [PUT_EPOCH] = {"put_epoch", "WITH cut AS (DELETE FROM epoch_proof WHERE epoch > $4::bigint"
                                " AND epoch < $2::bigint AND " IF_FENCED ")"
                                " INSERT INTO epoch_proof (epoch, proof)"
                                " SELECT $2::bigint, $3::bytea WHERE " IF_FENCED
                                " ON CONFLICT (epoch) DO NOTHING"},
};
const struct db_statements ledger_write_statements = {statements, N_ELEMENTS(statements)};

struct db_query ledger_write_chain(uint64_t fence, const struct hash *chain)
{
    return DB_QUERY(&statements[ADOPT_CHAIN], db_u64(fence), db_hash(chain));
}

struct db_query ledger_write_block(uint64_t fence, const struct ledger_row *row)
{
    return DB_QUERY(&statements[PUT_BLOCK], db_u64(fence), db_hash(&row->block),
                    db_u64(row->rank.epoch), db_u64(row->rank.term), db_u64(row->rank.seq),
                    db_u64(row->height), db_hash(&row->parent), db_bytes(row->proposal),
                    db_u64(row->n_bundles), db_bytes(row->bundles),
                    db_u64(row->proposal.size + row->bundles.size));
}

struct db_query ledger_write_epoch(uint64_t fence, uint64_t after, uint64_t epoch,
                                   struct span proof)
{
    return DB_QUERY(&statements[PUT_EPOCH], db_u64(fence), db_u64(epoch), db_bytes(proof),
                    db_u64(after));
}

struct db_query ledger_write_drop_losers(uint64_t fence, uint64_t first, uint64_t last)
{
    return DB_QUERY(&statements[DROP_LOSERS], db_u64(fence), db_u64(first), db_u64(last));
}

/* ---- batches ---- */

/* In the order of the parameters of PUT_COMMITTED, PUT_SEGMENTS, PUT_BUNDLES and PUT_ANCHORS. */
enum column {
    COMMITTED_HEIGHT,
    COMMITTED_BLOCK,
    COMMITTED_PROOF,
    COMMITTED_OUTCOMES,
    COMMITTED_STATE_ROOT,
    COMMITTED_AUTHORITY_ROOT,
    COMMITTED_LEDGER_ROOT,
    COMMITTED_TIME_MS,
    SEGMENT_HEIGHT,
    SEGMENT_SPACE,
    SEGMENT_FIRST_SEQ,
    SEGMENT_N_RECORDS,
    SEGMENT_CHAIN,
    SEGMENT_TREE_ROOT,
    INDEX_BUNDLE,
    INDEX_HEIGHT,
    INDEX_POSITION,
    ANCHOR_HEIGHT,
    ANCHOR_BYTES,
    COLUMNS,
};
static_assert(COLUMNS == LEDGER_BATCH_COLUMNS, "a batch has an array for each column");

static const enum db_element elements[COLUMNS] = {
    [COMMITTED_HEIGHT] = DB_OF_U64,        [COMMITTED_BLOCK] = DB_OF_BYTES,
    [COMMITTED_PROOF] = DB_OF_BYTES,       [COMMITTED_OUTCOMES] = DB_OF_BYTES,
    [COMMITTED_STATE_ROOT] = DB_OF_BYTES,  [COMMITTED_AUTHORITY_ROOT] = DB_OF_BYTES,
    [COMMITTED_LEDGER_ROOT] = DB_OF_BYTES, [COMMITTED_TIME_MS] = DB_OF_U64,
    [SEGMENT_HEIGHT] = DB_OF_U64,          [SEGMENT_SPACE] = DB_OF_TEXT,
    [SEGMENT_FIRST_SEQ] = DB_OF_U64,       [SEGMENT_N_RECORDS] = DB_OF_U64,
    [SEGMENT_CHAIN] = DB_OF_BYTES,         [SEGMENT_TREE_ROOT] = DB_OF_BYTES,
    [INDEX_BUNDLE] = DB_OF_BYTES,          [INDEX_HEIGHT] = DB_OF_U64,
    [INDEX_POSITION] = DB_OF_U64,          [ANCHOR_HEIGHT] = DB_OF_U64,
    [ANCHOR_BYTES] = DB_OF_BYTES,
};

void ledger_batch_init(struct ledger_batch *batch)
{
    for (uint32_t i = 0; i < COLUMNS; i++)
        db_array_init(&batch->columns[i], elements[i]);
    batch->are_bundles_new = false;
}

void ledger_batch_release(struct ledger_batch *batch)
{
    for (uint32_t i = 0; i < COLUMNS; i++)
        db_array_release(&batch->columns[i]);
}

void ledger_batch_clear(struct ledger_batch *batch)
{
    for (uint32_t i = 0; i < COLUMNS; i++)
        db_array_clear(&batch->columns[i]);
}

static struct span null_if_empty(struct span bytes)
{
    return bytes.size == 0 ? span_of(nullptr, 0) : bytes;
}

static struct span never_null(struct span bytes)
{
    return bytes.size == 0 ? span_of("", 0) : bytes;
}

void ledger_batch_add(struct ledger_batch *batch, const struct ledger_row *row,
                      struct span bundle_ids)
{
    struct db_array *columns = batch->columns;

    MUST(bundle_ids.size % sizeof(struct hash) == 0);
    db_array_add_u64(&columns[COMMITTED_HEIGHT], row->height);
    db_array_add(&columns[COMMITTED_BLOCK], hash_span(&row->block));
    db_array_add(&columns[COMMITTED_PROOF], null_if_empty(row->proof));
    db_array_add(&columns[COMMITTED_OUTCOMES], never_null(row->outcomes));
    db_array_add(&columns[COMMITTED_STATE_ROOT], hash_span(&row->state_root));
    db_array_add(&columns[COMMITTED_AUTHORITY_ROOT], hash_span(&row->authority_root));
    db_array_add(&columns[COMMITTED_LEDGER_ROOT], hash_span(&row->ledger_root));
    db_array_add_u64(&columns[COMMITTED_TIME_MS], row->time_ms);
    for (size_t at = 0; at < bundle_ids.size; at += sizeof(struct hash)) {
        db_array_add(&columns[INDEX_BUNDLE], span_of(bundle_ids.data + at, sizeof(struct hash)));
        db_array_add_u64(&columns[INDEX_HEIGHT], row->height);
        db_array_add_u64(&columns[INDEX_POSITION], at / sizeof(struct hash));
    }
}

void ledger_batch_add_segment(struct ledger_batch *batch, const struct ledger_segment_row *row)
{
    struct db_array *columns = batch->columns;

    db_array_add_u64(&columns[SEGMENT_HEIGHT], row->height);
    db_array_add(&columns[SEGMENT_SPACE], never_null(row->space));
    db_array_add_u64(&columns[SEGMENT_FIRST_SEQ], row->first_seq);
    db_array_add_u64(&columns[SEGMENT_N_RECORDS], row->n_records);
    db_array_add(&columns[SEGMENT_CHAIN], hash_span(&row->chain));
    db_array_add(&columns[SEGMENT_TREE_ROOT], hash_span(&row->tree_root));
}

void ledger_batch_add_anchor(struct ledger_batch *batch, uint64_t height, struct span anchor)
{
    db_array_add_u64(&batch->columns[ANCHOR_HEIGHT], height);
    db_array_add(&batch->columns[ANCHOR_BYTES], anchor);
}

/* One segment of each namespace stands for all its records so far. */
void ledger_batch_add_floor(struct ledger_batch *batch, const struct anchor *floor)
{
    const struct ledger_row row = {
        .height = floor->height,
        .block = floor->block,
        .state_root = anchor_state_root(floor),
        .authority_root = floor->authority_root,
        .ledger_root = ledger_root(&floor->ledger),
        .time_ms = floor->time_ms,
    };
    ledger_batch_add(batch, &row, span_of(nullptr, 0));
    for (uint32_t i = 0; i < floor->ledger.n; i++) {
        const struct ledger_head *head = &floor->ledger.heads[i];
        const struct ledger_segment_row segment = {
            .height = floor->height,
            .space = span_of(head->space, strlen(head->space)),
            .n_records = head->n_records,
            .chain = head->chain,
            .tree_root = merkle_frontier_root(&head->tree),
        };
        if (head->n_records > 0)
            ledger_batch_add_segment(batch, &segment);
    }
}

uint32_t ledger_batch_n_blocks(const struct ledger_batch *batch)
{
    return batch->columns[COMMITTED_HEIGHT].n;
}

uint32_t ledger_batch_n_bundles(const struct ledger_batch *batch)
{
    return batch->columns[INDEX_BUNDLE].n;
}

bool ledger_query_puts_bundles(const struct db_query *query)
{
    return query->statement == &statements[PUT_BUNDLES] ||
           query->statement == &statements[PUT_NEW_BUNDLES];
}

size_t ledger_batch_bytes(const struct ledger_batch *batch)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < COLUMNS; i++)
        bytes += batch->columns[i].size;
    return bytes;
}

uint32_t ledger_batch_queries(const struct ledger_batch *batch, uint64_t fence,
                              struct db_query ret_queries[LEDGER_BATCH_QUERIES_MAX])
{
    static const struct {
        uint32_t statement, first_column, end_column;
    } tables[LEDGER_BATCH_QUERIES_MAX] = {
        {PUT_COMMITTED, COMMITTED_HEIGHT, SEGMENT_HEIGHT},
        {PUT_SEGMENTS, SEGMENT_HEIGHT, INDEX_BUNDLE},
        {PUT_BUNDLES, INDEX_BUNDLE, ANCHOR_HEIGHT},
        {PUT_ANCHORS, ANCHOR_HEIGHT, COLUMNS},
    };
    uint32_t n = 0;

    for (size_t i = 0; i < N_ELEMENTS(tables); i++) {
        if (batch->columns[tables[i].first_column].n == 0)
            continue;
        struct db_query *query = &ret_queries[n++];
        bool is_plain = tables[i].statement == PUT_BUNDLES && batch->are_bundles_new;
        *query =
            DB_QUERY(&statements[is_plain ? PUT_NEW_BUNDLES : tables[i].statement], db_u64(fence));
        for (uint32_t j = tables[i].first_column; j < tables[i].end_column; j++)
            query->params[query->n_params++] = db_array_param(&batch->columns[j]);
    }
    return n;
}

/* ---- many blocks ---- */

/* The columns are the parameters of PUT_BLOCK after the fence. */
void ledger_blocks_add(struct ledger_blocks *blocks, const struct ledger_row *row)
{
    const struct db_query one = ledger_write_block(0, row);

    for (uint32_t i = 0; i < LEDGER_BLOCK_COLUMNS; i++) {
        const struct db_param *value = &one.params[1 + i];
        if (blocks->n == 0)
            db_array_init(&blocks->columns[i], value->type == DB_U64 ? DB_OF_U64 : DB_OF_BYTES);
        if (value->type == DB_U64)
            db_array_add_u64(&blocks->columns[i], value->u64);
        else
            db_array_add(&blocks->columns[i], never_null(value->bytes));
    }
    blocks->n++;
}

struct db_query ledger_blocks_query(const struct ledger_blocks *blocks, uint64_t fence)
{
    struct db_query query = DB_QUERY(&statements[PUT_BLOCKS], db_u64(fence));

    MUST(blocks->n > 0);
    for (uint32_t i = 0; i < LEDGER_BLOCK_COLUMNS; i++)
        query.params[query.n_params++] = db_array_param(&blocks->columns[i]);
    return query;
}

void ledger_blocks_release(struct ledger_blocks *blocks)
{
    for (uint32_t i = 0; i < LEDGER_BLOCK_COLUMNS; i++)
        db_array_release(&blocks->columns[i]);
    blocks->n = 0;
}

/* ---- restore and repair ---- */

/* A damaged row may stand at any height. The bodies go first, and reopening keeps them. */
static const struct db_statement cut[] = {
    {.sql = "DELETE FROM block WHERE id IN (SELECT block FROM committed"
            " WHERE height > $1::bigint OR height < 1"
            " EXCEPT SELECT block FROM committed WHERE height BETWEEN 1 AND $1::bigint)"},
    {.sql = "DELETE FROM committed WHERE height > $1::bigint OR height < 1"},
    {.sql = "DELETE FROM segment WHERE height > $1::bigint OR height < 1"},
    {.sql = "DELETE FROM bundle_index WHERE height > $1::bigint OR height < 1"},
    {.sql = "DELETE FROM ledger_anchor WHERE height > $1::bigint"},
};
const struct db_statements ledger_write_cut = {cut, N_ELEMENTS(cut)};
const struct db_statements ledger_write_reopen = {cut + 1, N_ELEMENTS(cut) - 1};

static const struct db_statement clear = {
    .sql = "TRUNCATE block, committed, segment, bundle_index, ledger_anchor, ledger_floor"};
const struct db_statements ledger_write_clear = {&clear, 1};

static const struct db_statement drop_below[] = {
    {.sql = "DELETE FROM block WHERE height <= $1::bigint"},
    {.sql = "DELETE FROM committed WHERE height <= $1::bigint"},
    {.sql = "DELETE FROM segment WHERE height <= $1::bigint"},
    {.sql = "DELETE FROM bundle_index WHERE height <= $1::bigint"},
    {.sql = "DELETE FROM ledger_anchor WHERE height <= $1::bigint"},
};
const struct db_statements ledger_write_drop_below = {drop_below, N_ELEMENTS(drop_below)};

static const struct db_statement drop_above = {.sql =
                                                   "DELETE FROM block WHERE height > $1::bigint"};
const struct db_statements ledger_write_drop_above = {&drop_above, 1};

static const struct db_statement drop_base[] = {{.sql = "DELETE FROM state_base"},
                                                {.sql = "DELETE FROM state_piece"}};
const struct db_statements ledger_write_drop_base = {drop_base, N_ELEMENTS(drop_base)};

struct db_query ledger_write_floor(uint64_t height, struct span anchor)
{
    static const struct db_statement put_floor = {
        .sql =
            "INSERT INTO ledger_floor (id, height, anchor) VALUES (1, $1::bigint, $2::bytea)"
            " ON CONFLICT (id) DO UPDATE SET height = excluded.height, anchor = excluded.anchor"};

    return DB_QUERY(&put_floor, db_u64(height), db_bytes(anchor));
}

static const struct db_statement set_aside[] = {
    {.sql = "CREATE TEMP TABLE own_block ON COMMIT DROP AS SELECT b.* FROM block b"
            " JOIN committed c ON c.block = b.id WHERE c.height > $1::bigint"},
    {.sql = "CREATE TEMP TABLE own_segment ON COMMIT DROP AS"
            " SELECT * FROM segment WHERE height > $1::bigint"},
    {.sql = "CREATE TEMP TABLE own_index ON COMMIT DROP AS"
            " SELECT * FROM bundle_index WHERE height > $1::bigint"},
    {.sql = "CREATE TEMP TABLE own_committed ON COMMIT DROP AS"
            " SELECT * FROM committed WHERE height > $1::bigint"},
};
const struct db_statements ledger_write_set_aside = {set_aside, N_ELEMENTS(set_aside)};

static const struct db_statement put_back[] = {
    {.sql = "INSERT INTO block SELECT * FROM own_block ON CONFLICT DO NOTHING"},
    {.sql = "INSERT INTO segment SELECT * FROM own_segment ON CONFLICT DO NOTHING"},
    {.sql = "INSERT INTO bundle_index SELECT * FROM own_index ON CONFLICT DO NOTHING"},
    {.sql = "INSERT INTO committed SELECT * FROM own_committed ON CONFLICT DO NOTHING"},
};
const struct db_statements ledger_write_put_back = {put_back, N_ELEMENTS(put_back)};

static const struct db_statement cut_epochs = {
    .sql = "DELETE FROM epoch_proof WHERE epoch > $1::bigint"};
const struct db_statements ledger_write_cut_epochs = {&cut_epochs, 1};

static const struct db_statement drop_epoch = {
    .sql = "DELETE FROM epoch_proof WHERE epoch = $1::bigint"};
const struct db_statements ledger_write_drop_epoch = {&drop_epoch, 1};
