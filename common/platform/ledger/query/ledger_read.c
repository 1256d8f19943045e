#include "common/platform/ledger/query/ledger_read.h"

#define BLOCK_COLUMNS                                                                              \
    "b.id, b.epoch, b.term, b.seq, b.height, b.parent, b.proposal, b.n_bundles, b.bundles"
#define COMMITTED_COLUMNS                                                                          \
    "c.proof, c.outcomes, c.state_root, c.authority_root, c.ledger_root, c.time_ms"

/* The columns of GET_RANGE, _OUTLINE, _BLOCK and _UNCOMMITTED, in order. */
enum column {
    COLUMN_ID,
    COLUMN_EPOCH,
    COLUMN_TERM,
    COLUMN_SEQ,
    COLUMN_HEIGHT,
    COLUMN_PARENT,
    COLUMN_PROPOSAL,
    COLUMN_N_BUNDLES,
    COLUMN_BUNDLES,
    COLUMN_PROOF,
    COLUMN_OUTCOMES,
    COLUMN_STATE_ROOT,
    COLUMN_AUTHORITY_ROOT,
    COLUMN_LEDGER_ROOT,
    COLUMN_TIME_MS,
    COLUMN_FIRST_SEQ, /* only of GET_PICKED */
};

enum {
    GET_EPOCHS,
    GET_RANGE,
    GET_OUTLINE,
    GET_PICKED,
    GET_TIP,
    GET_ANCHOR,
    GET_BLOCK,
    GET_UNCOMMITTED,
    FIND_BUNDLE,
    FIND_RECORD,
};

/* tests/crash/sites.txt knows the statements by their names. */
static const struct db_statement statements[] = {
    [GET_EPOCHS] = {"get_epochs", "SELECT epoch, proof FROM epoch_proof"
                                  " WHERE epoch >= $1::bigint ORDER BY epoch LIMIT 64"},

    /* From the first height to below the second. The running sum is over lengths alone: bytes
     * beyond the limit are not read. */
    [GET_RANGE] = {"get_range",
                   "SELECT id, epoch, term, seq, height, parent, proposal, n_bundles,"
                   " bundles, proof, outcomes, state_root, authority_root, ledger_root,"
                   " time_ms FROM (SELECT " BLOCK_COLUMNS ", " COMMITTED_COLUMNS ","
                   " sum(b.n_bytes + octet_length(c.outcomes)) OVER (ORDER BY c.height)"
                   " AS n_bytes FROM committed c JOIN block b ON b.id = c.block"
                   " WHERE c.height >= $1::bigint AND c.height < $2::bigint) r"
                   " WHERE n_bytes <= $3::bigint OR height = $1::bigint ORDER BY height"},
    [GET_OUTLINE] = {"get_outline",
                     "SELECT id, epoch, term, seq, height, parent, proposal, 0::bigint,"
                     " ''::bytea, proof, ''::bytea, state_root, authority_root, ledger_root,"
                     " time_ms FROM (SELECT " BLOCK_COLUMNS ", " COMMITTED_COLUMNS ","
                     " sum(octet_length(b.proposal)) OVER (ORDER BY c.height)"
                     " AS n_bytes FROM committed c JOIN block b ON b.id = c.block"
                     " WHERE c.height >= $1::bigint AND c.height < $2::bigint) r"
                     " WHERE n_bytes <= $3::bigint ORDER BY height"},
    /* A block that lacks a row must not be left out in silence, hence the outer joins. OFFSET keeps
     * the planner from reading whole tables. */
    [GET_PICKED] = {"get_picked",
                    "SELECT id, epoch, term, seq, height, parent, proposal, n_bundles,"
                    " bundles, proof, outcomes, state_root, authority_root, ledger_root,"
                    " time_ms, first_seq FROM (SELECT r.*, first_seq, row_number() OVER w AS place,"
                    " sum(coalesce(n_bytes + octet_length(outcomes), 0)) OVER w AS total"
                    " FROM (SELECT DISTINCT s.* FROM unnest($2::bigint[]) AS pick, LATERAL"
                    " (SELECT height, first_seq FROM segment WHERE namespace = $1::text"
                    " AND height <= pick ORDER BY height DESC LIMIT 1) s) picked"
                    " LEFT JOIN LATERAL (SELECT " BLOCK_COLUMNS ", " COMMITTED_COLUMNS ","
                    " n_bytes FROM committed c JOIN block b ON b.id = c.block"
                    " WHERE c.height = picked.height OFFSET 0) r ON true"
                    " WINDOW w AS (ORDER BY picked.height)) summed"
                    " WHERE total <= $3::bigint OR place = 1 ORDER BY place"},
    [GET_TIP] = {"get_tip", "SELECT coalesce(max(height), 0) FROM committed"},
    [GET_ANCHOR] = {"get_anchor", "SELECT anchor FROM ledger_anchor WHERE height > $1::bigint"
                                  " AND height <= $2::bigint ORDER BY height DESC LIMIT 1"},
    [GET_BLOCK] = {"get_block", "SELECT " BLOCK_COLUMNS ", " COMMITTED_COLUMNS " FROM block b"
                                " LEFT JOIN committed c ON c.height = b.height AND c.block = b.id"
                                " WHERE b.id = $1::bytea"},
    [GET_UNCOMMITTED] = {"get_uncommitted",
                         "SELECT " BLOCK_COLUMNS " FROM block b WHERE b.height > $1::bigint"
                         " AND (b.epoch, b.term, b.seq, b.id) >"
                         " ($2::bigint, $3::bigint, $4::bigint, $5::bytea)"
                         " ORDER BY b.epoch, b.term, b.seq, b.id LIMIT 4"},
    [FIND_BUNDLE] = {"find_bundle",
                     "SELECT height, position FROM bundle_index WHERE bundle = $1::bytea"},
    /* The last segment that begins at or before it; past the newest record, none. */
    [FIND_RECORD] = {"find_record",
                     "SELECT height, $2::bigint - first_seq FROM (SELECT height, first_seq,"
                     " n_records FROM segment WHERE namespace = $1::text"
                     " AND first_seq <= $2::bigint ORDER BY first_seq DESC LIMIT 1) s"
                     " WHERE first_seq + n_records > $2::bigint"},
};
const struct db_statements ledger_read_statements = {statements, N_ELEMENTS(statements)};

static const struct db_statement get_chain = {"get_chain", "SELECT chain FROM chain WHERE id = 1"};
const struct db_statements ledger_chain_statements = {&get_chain, 1};

struct db_query ledger_read_chain(void)
{
    return (struct db_query){.statement = &get_chain};
}

enum apm_err ledger_read_chain_of(const struct db_rows *rows, const struct hash *chain)
{
    if (db_rows_n(rows) == 0)
        return APM_ERR_NOT_FOUND;
    return span_eq(db_get_bytes(rows, 0, 0), hash_span(chain)) ? APM_OK : APM_ERR_GENESIS;
}

static struct db_query range_query(const struct db_statement *statement, uint64_t from_height,
                                   uint32_t max_blocks, uint64_t max_bytes)
{
    uint64_t end =
        from_height < (uint64_t)INT64_MAX - max_blocks ? from_height + max_blocks : INT64_MAX;
    return DB_QUERY(statement, db_limit(from_height), db_u64(end), db_u64(max_bytes));
}

struct db_query ledger_read_range(uint64_t from_height, uint32_t max_blocks, uint64_t max_bytes)
{
    return range_query(&statements[GET_RANGE], from_height, max_blocks, max_bytes);
}

struct db_query ledger_read_outline(uint64_t from_height, uint32_t max_blocks, uint64_t max_bytes)
{
    return range_query(&statements[GET_OUTLINE], from_height, max_blocks, max_bytes);
}

struct db_query ledger_read_block(const struct hash *id)
{
    return DB_QUERY(&statements[GET_BLOCK], db_hash(id));
}

struct db_query ledger_read_uncommitted(uint64_t height, const struct rank *after,
                                        const struct hash *after_id)
{
    return DB_QUERY(&statements[GET_UNCOMMITTED], db_u64(height), db_u64(after->epoch),
                    db_u64(after->term), db_u64(after->seq), db_hash(after_id));
}

struct ledger_row ledger_read_row_of(const struct db_rows *rows, uint32_t row)
{
    struct ledger_row read = {
        .block = db_get_hash(rows, row, COLUMN_ID),
        .rank = {db_get_u64(rows, row, COLUMN_EPOCH), db_get_u64(rows, row, COLUMN_TERM),
                 db_get_u64(rows, row, COLUMN_SEQ)},
        .height = db_get_u64(rows, row, COLUMN_HEIGHT),
        .parent = db_get_hash(rows, row, COLUMN_PARENT),
        .proposal = db_get_bytes(rows, row, COLUMN_PROPOSAL),
        .n_bundles = db_get_u64(rows, row, COLUMN_N_BUNDLES),
        .bundles = db_get_bytes(rows, row, COLUMN_BUNDLES),
    };
    if (db_rows_columns(rows) <= COLUMN_PROOF)
        return read; /* GET_UNCOMMITTED has no more */
    read.proof = db_get_bytes(rows, row, COLUMN_PROOF);
    read.outcomes = db_get_bytes(rows, row, COLUMN_OUTCOMES);
    read.state_root = db_get_hash(rows, row, COLUMN_STATE_ROOT);
    read.authority_root = db_get_hash(rows, row, COLUMN_AUTHORITY_ROOT);
    read.ledger_root = db_get_hash(rows, row, COLUMN_LEDGER_ROOT);
    read.time_ms = db_get_u64(rows, row, COLUMN_TIME_MS);
    return read;
}

struct db_query ledger_read_picked(struct span space, const struct db_array *heights,
                                   uint64_t max_bytes)
{
    return DB_QUERY(&statements[GET_PICKED], db_text(space), db_array_param(heights),
                    db_u64(max_bytes));
}

uint64_t ledger_read_first_seq_of(const struct db_rows *rows, uint32_t row)
{
    return db_get_u64(rows, row, COLUMN_FIRST_SEQ);
}

struct db_query ledger_read_tip(void)
{
    return (struct db_query){.statement = &statements[GET_TIP]};
}

uint64_t ledger_read_tip_of(const struct db_rows *rows)
{
    return db_get_u64(rows, 0, 0);
}

struct db_query ledger_read_anchor(uint64_t after, uint64_t last)
{
    return DB_QUERY(&statements[GET_ANCHOR], db_limit(after), db_limit(last));
}

struct db_query ledger_read_epochs(uint64_t from_epoch)
{
    return DB_QUERY(&statements[GET_EPOCHS], db_u64(from_epoch));
}

struct span ledger_read_epoch_of(const struct db_rows *rows, uint32_t row, uint64_t *ret_epoch)
{
    *ret_epoch = db_get_u64(rows, row, 0);
    return db_get_bytes(rows, row, 1);
}

struct db_query ledger_read_find_bundle(const struct hash *bundle)
{
    return DB_QUERY(&statements[FIND_BUNDLE], db_hash(bundle));
}

struct db_query ledger_read_find_record(struct span space, uint64_t seq)
{
    return DB_QUERY(&statements[FIND_RECORD], db_text(space), db_limit(seq));
}

enum apm_err ledger_read_place_of(const struct db_rows *rows, uint64_t *ret_height,
                                  uint64_t *ret_index)
{
    if (db_rows_n(rows) == 0)
        return APM_ERR_NOT_FOUND;
    *ret_height = db_get_u64(rows, 0, 0);
    *ret_index = db_get_u64(rows, 0, 1);
    return APM_OK;
}
