#include "common/platform/ledger/query/ledger_names.h"

#include "common/platform/ledger/query/ledger_write.h"

#define ON_CONFLICT                                                                                \
    " ON CONFLICT (height, bucket) DO UPDATE SET first_height = excluded.first_height,"            \
    " block = excluded.block, postings = excluded.postings"

enum { PUT_NAMES, GET_NAMES };

/* tests/crash/sites.txt knows the statements by their names. */
static const struct db_statement statements[] = {
    [PUT_NAMES] = {"put_names",
                   "INSERT INTO name_index (height, bucket, first_height, block, postings)"
                   " SELECT $2::bigint, place - 1, $3::bigint, $4::bytea, postings"
                   " FROM unnest($5::bytea[]) WITH ORDINALITY AS run (postings, place)"
                   " WHERE " DB_IF_FENCED(LEDGER_FENCE) ON_CONFLICT},
    [GET_NAMES] = {"get_names",
                   "SELECT first_height, height, postings FROM (SELECT *,"
                   " sum(octet_length(postings)) OVER (ORDER BY height, bucket) AS total"
                   " FROM (SELECT * FROM name_index n WHERE height >= $1::bigint"
                   " AND bucket = ANY($2::bigint[])"
                   " AND block = (SELECT block FROM committed c WHERE c.height = n.height)"
                   " ORDER BY height, bucket LIMIT 512) AS page) AS summed"
                   " WHERE total - octet_length(postings) < 524288 ORDER BY height, bucket"},
};
const struct db_statements ledger_names_statements = {statements, N_ELEMENTS(statements)};

struct db_query ledger_names_put(uint64_t fence, uint64_t first, uint64_t last,
                                 const struct hash *block, const struct db_array *postings)
{
    return DB_QUERY(&statements[PUT_NAMES], db_u64(fence), db_u64(last), db_u64(first),
                    db_hash(block), db_array_param(postings));
}

struct db_query ledger_names_get(uint64_t height, const struct db_array *buckets)
{
    return DB_QUERY(&statements[GET_NAMES], db_limit(height), db_array_param(buckets));
}

struct ledger_names_row ledger_names_row_of(const struct db_rows *rows, uint32_t row)
{
    return (struct ledger_names_row){db_get_u64(rows, row, 0), db_get_u64(rows, row, 1),
                                     db_get_bytes(rows, row, 2)};
}

struct db_query ledger_names_sweep(void)
{
    static const struct db_statement sweep = {
        .sql = "DELETE FROM name_index WHERE height <= (SELECT height FROM floor_v1)"};

    return (struct db_query){.statement = &sweep};
}
