#include "common/platform/ledger/query/ledger_view.h"

#include "common/platform/ledger/query/ledger_withhold.h"
#include "common/pure/base/must.h"

constexpr unsigned BODIES_SAMPLED = 64;
#define FLOOR "(SELECT height FROM floor_v1)"

/* How a namespace stands after a block that added to it. */
#define LAST_SEGMENT "SELECT first_seq + n_records AS n_records, chain, tree_root FROM segment_v1"

enum { GET_RANGE, GET_LEDGER_POINTS, GET_PROVEN, GET_LEDGER_HEADS, GET_BLOCK_RECORDS, GET_BODIES };

static const struct db_statement statements[] = {
    /* None during a repair: another repair must not count on blocks that are about to go. */
    [GET_RANGE] =
        {"get_range",
         "SELECT height, proposal, n_bundles, bundles, proof FROM (SELECT *, sum(n_bytes) OVER w"
         " AS total, row_number() OVER w AS place FROM (SELECT * FROM block_v1"
         " WHERE (SELECT pg_try_advisory_xact_lock_shared(" LEDGER_WITHHOLD_LOCK "))"
         " AND $1::bigint > " FLOOR
         " AND height >= $1::bigint AND proposal IS NOT NULL ORDER BY height LIMIT $2::bigint)"
         " AS page WINDOW w AS (ORDER BY height)) AS counted"
         " WHERE total <= $3::bigint OR place = 1 ORDER BY height"},

    /* Point i of n stands at low + (high - low) * i / n: anti-entropy counts on it. */
    [GET_LEDGER_POINTS] =
        {"get_ledger_points",
         "WITH ends AS (SELECT top, least(top, $3::bigint) AS high FROM (SELECT coalesce((SELECT"
         " height FROM block_v1 ORDER BY height DESC LIMIT 1), 0) AS top) AS t)"
         " SELECT top, high, coalesce(n_records, 0), chain, " FLOOR
         " FROM ends CROSS JOIN generate_series(1, $4::bigint) AS i LEFT JOIN LATERAL "
         "(" LAST_SEGMENT
         " WHERE namespace = $1::text AND height <= $2::bigint + (high - $2::bigint) * i"
         " / $4::bigint ORDER BY height DESC LIMIT 1) AS s ON true ORDER BY i"},
    [GET_PROVEN] = {"get_proven", "SELECT proposal, proof FROM block_v1 WHERE height <= $1::bigint"
                                  " AND proof IS NOT NULL AND proposal IS NOT NULL"
                                  " ORDER BY height DESC LIMIT 1"},
    [GET_LEDGER_HEADS] =
        {"get_ledger_heads",
         "SELECT coalesce(n_records, 0), chain, tree_root, authority_root, ledger_root"
         " FROM unnest($1::text[]) WITH ORDINALITY AS names (name, i)"
         " LEFT JOIN LATERAL (" LAST_SEGMENT " WHERE namespace = name AND height <= $2::bigint"
         " ORDER BY height DESC LIMIT 1) AS s ON true"
         " LEFT JOIN (SELECT authority_root, ledger_root FROM block_v1 WHERE height = $2::bigint)"
         " AS b ON true ORDER BY i"},
    [GET_BLOCK_RECORDS] =
        {"get_block_records",
         "SELECT coalesce((SELECT first_seq FROM segment_v1 WHERE namespace = $1::text"
         " AND height = $2::bigint), (SELECT n_records FROM (" LAST_SEGMENT
         " WHERE namespace = $1::text AND height < $2::bigint ORDER BY height DESC LIMIT 1) AS s),"
         " 0), n_bundles, bundles, outcomes, " FLOOR " FROM (VALUES (1)) AS one"
         " LEFT JOIN block_v1 ON height = $2::bigint"},
    /* Evenly spaced ones: to look for all would take as long as the ledger is. */
    [GET_BODIES] =
        {"get_bodies",
         "SELECT coalesce((SELECT min(at) FROM (SELECT floor + ($1::bigint - floor) * i / "
         "$2::bigint"
         " AS at FROM generate_series(1, $2::bigint) AS i) AS points WHERE at > floor AND"
         " (SELECT proposal IS NOT NULL FROM block_v1 WHERE height = at) IS NOT TRUE), 0),"
         " block, proposal, floor FROM (SELECT height AS floor FROM floor_v1) AS one"
         " LEFT JOIN block_v1 ON height = $1::bigint"},
};
const struct db_statements ledger_view_statements = {statements, N_ELEMENTS(statements)};
const struct db_statements ledger_view_heads_statements = {&statements[GET_LEDGER_HEADS], 1};

static const struct db_statement get_epochs = {
    "epochs", "SELECT proof FROM epoch_v1 WHERE epoch > $1::bigint ORDER BY epoch"};
const struct db_statements ledger_view_epoch_statements = {&get_epochs, 1};

struct db_query ledger_view_blocks(uint64_t from_height, uint64_t max_blocks, uint64_t max_bytes)
{
    return DB_QUERY(&statements[GET_RANGE], db_u64(from_height), db_u64(max_blocks),
                    db_u64(max_bytes));
}

struct ledger_view_block ledger_view_block_of(const struct db_rows *rows, uint32_t row)
{
    return (struct ledger_view_block){
        .height = db_get_u64(rows, row, 0),
        .proposal = db_get_bytes(rows, row, 1),
        .n_bundles = (uint32_t)db_get_u64(rows, row, 2),
        .bundles = db_get_bytes(rows, row, 3),
        .proof = db_get_bytes(rows, row, 4),
    };
}

struct db_query ledger_view_points(const struct wire_ledger_query *query)
{
    MUST(query->n_points <= LEDGER_POINTS_MAX);
    return DB_QUERY(&statements[GET_LEDGER_POINTS], db_text(query->space), db_u64(query->low),
                    db_u64(query->high), db_u64(query->n_points));
}

struct ledger_view_points ledger_view_points_of(const struct db_rows *rows)
{
    struct ledger_view_points points = {.n = 0};

    MUST(db_rows_n(rows) <= LEDGER_POINTS_MAX);
    for (uint32_t i = 0; i < db_rows_n(rows); i++) {
        points.top = db_get_u64(rows, i, 0);
        points.high = db_get_u64(rows, i, 1);
        points.n_records = db_get_u64(rows, i, 2);
        points.floor = db_get_u64(rows, i, 4);
        points.chains[points.n++] = db_get_hash(rows, i, 3);
    }
    return points;
}

struct db_query ledger_view_proven(uint64_t height)
{
    return DB_QUERY(&statements[GET_PROVEN], db_u64(height));
}

struct ledger_view_proven ledger_view_proven_of(const struct db_rows *rows)
{
    if (db_rows_n(rows) == 0)
        return (struct ledger_view_proven){.proof = {0}};
    return (struct ledger_view_proven){db_get_bytes(rows, 0, 0), db_get_bytes(rows, 0, 1)};
}

struct db_query ledger_view_heads(const struct ledger *names, uint64_t height,
                                  struct db_array *ret_scratch)
{
    db_array_init(ret_scratch, DB_OF_TEXT);
    for (uint32_t i = 0; i < names->n; i++)
        db_array_add(ret_scratch, span_of(names->heads[i].space, strlen(names->heads[i].space)));
    return DB_QUERY(&statements[GET_LEDGER_HEADS], db_array_param(ret_scratch), db_u64(height));
}

void ledger_view_heads_of(const struct db_rows *rows, const struct ledger *names,
                          struct ledger_view_heads *ret_heads)
{
    struct merkle_frontier empty;

    *ret_heads = (struct ledger_view_heads){.n = 0};
    merkle_frontier_init(&empty);
    MUST(db_rows_n(rows) == names->n);
    for (uint32_t i = 0; i < names->n; i++) {
        struct ledger_position *head = &ret_heads->at[ret_heads->n];
        const struct ledger_head *name = &names->heads[i];
        head->space = span_of(name->space, strlen(name->space));
        head->n_records = db_get_u64(rows, i, 0);
        head->chain = db_get_hash(rows, i, 1);
        head->tree_root =
            head->n_records > 0 ? db_get_hash(rows, i, 2) : merkle_frontier_root(&empty);
        ret_heads->authority_root = db_get_hash(rows, i, 3);
        ret_heads->ledger_root = db_get_hash(rows, i, 4);
        /* One that was made later has its first record from the beginning. */
        ret_heads->n += name->made_at == 0 || head->n_records > 0;
    }
}

struct db_query ledger_view_records(struct span space, uint64_t height)
{
    return DB_QUERY(&statements[GET_BLOCK_RECORDS], db_text(space), db_u64(height));
}

struct ledger_view_records ledger_view_records_of(const struct db_rows *rows)
{
    return (struct ledger_view_records){
        .first_seq = db_get_u64(rows, 0, 0),
        .n_bundles = db_get_u64(rows, 0, 1),
        .bundles = db_get_bytes(rows, 0, 2),
        .outcomes = db_get_bytes(rows, 0, 3),
        .floor = db_get_u64(rows, 0, 4),
    };
}

struct db_query ledger_view_bodies(uint64_t height)
{
    return DB_QUERY(&statements[GET_BODIES], db_u64(height), db_u64(BODIES_SAMPLED));
}

struct ledger_view_bodies ledger_view_bodies_of(const struct db_rows *rows)
{
    return (struct ledger_view_bodies){
        .missing = db_get_u64(rows, 0, 0),
        .block = db_get_hash(rows, 0, 1),
        .proposal = db_get_bytes(rows, 0, 2),
        .floor = db_get_u64(rows, 0, 3),
    };
}

struct db_query ledger_view_epochs(uint64_t after_epoch)
{
    return DB_QUERY(&get_epochs, db_u64(after_epoch));
}

struct span ledger_view_epoch_of(const struct db_rows *rows, uint32_t row)
{
    return db_get_bytes(rows, row, 0);
}
