#include "common/platform/ledger/query/ledger_state.h"

#include "common/platform/ledger/query/ledger_write.h"

#define IF_FENCED DB_IF_FENCED(LEDGER_FENCE)
#define TAKE_STATE                                                                                 \
    " block = excluded.block, state = excluded.state, manifest = excluded.manifest,"               \
    " certificate = excluded.certificate"

enum {
    GET_STATES,
    GET_BASE,
    GET_PIECE,
    GET_COMMITTED,
    PUT_STATE,
    PUT_PIECE,
    PUT_BASE,
    SWEEP_PIECES
};

/* tests/crash/sites.txt knows the statements by their names. */
static const struct db_statement statements[] = {
    [GET_STATES] = {"get_states", "SELECT height, manifest, certificate, ''::bytea FROM state_v1"
                                  " ORDER BY height DESC LIMIT 8"},
    [GET_BASE] = {"get_base", "SELECT height, manifest, certificate, debts FROM state_base_v1"},
    [GET_PIECE] = {"get_piece", "SELECT bytes FROM state_piece_v1"
                                " WHERE state = $1::bytea AND number = $2::bigint"},
    [GET_COMMITTED] = {"get_committed",
                       "SELECT block, state_root, proof FROM committed WHERE height = $1::bigint"},

    [PUT_STATE] = {"put_state",
                   "WITH old AS (DELETE FROM state WHERE height < least($7::bigint, $2::bigint)"
                   " AND " IF_FENCED ")"
                   " INSERT INTO state (height, block, state, manifest, certificate)"
                   " SELECT $2::bigint, $3::bytea, $4::bytea, $5::bytea, $6::bytea"
                   " WHERE " IF_FENCED " ON CONFLICT (height) DO UPDATE SET" TAKE_STATE},
    /* It replaces a stored piece, which may be damaged. */
    [PUT_PIECE] = {"put_piece",
                   "INSERT INTO state_piece (state, number, bytes)"
                   " SELECT $2::bytea, $3::bigint, $4::bytea WHERE " IF_FENCED
                   " ON CONFLICT (state, number) DO UPDATE SET bytes = excluded.bytes"},
    [PUT_BASE] = {"put_base",
                  "INSERT INTO state_base (id, height, block, state, manifest, certificate, debts)"
                  " SELECT 1, $2::bigint, $3::bytea, $4::bytea, $5::bytea, $6::bytea, $7::bytea"
                  " WHERE (SELECT count(*) FROM state_piece WHERE state = $4::bytea) = $8::bigint"
                  " AND " IF_FENCED " ON CONFLICT (id) DO UPDATE"
                  " SET height = excluded.height, debts = excluded.debts," TAKE_STATE},
    [SWEEP_PIECES] = {"sweep_pieces",
                      "DELETE FROM state_piece WHERE (state, number) IN"
                      " (SELECT state, number FROM state_piece p WHERE NOT EXISTS"
                      " (SELECT 1 FROM state_base b WHERE b.state = p.state) LIMIT 4)"
                      " AND " IF_FENCED},
};
const struct db_statements ledger_state_statements = {statements, N_ELEMENTS(statements)};

/* ---- reading ---- */

struct db_query ledger_state_list(void)
{
    return (struct db_query){.statement = &statements[GET_STATES]};
}

struct db_query ledger_state_base(void)
{
    return (struct db_query){.statement = &statements[GET_BASE]};
}

struct ledger_state ledger_state_of(const struct db_rows *rows, uint32_t row)
{
    return (struct ledger_state){
        .height = db_get_u64(rows, row, 0),
        .manifest = db_get_bytes(rows, row, 1),
        .certificate = db_get_bytes(rows, row, 2),
        .debts = db_get_bytes(rows, row, 3),
    };
}

struct db_query ledger_state_piece(const struct hash *id, uint32_t number)
{
    return DB_QUERY(&statements[GET_PIECE], db_hash(id), db_u64(number));
}

struct span ledger_state_piece_of(const struct db_rows *rows)
{
    return db_rows_n(rows) == 1 ? db_get_bytes(rows, 0, 0) : span_of(nullptr, 0);
}

struct db_query ledger_state_committed(uint64_t height)
{
    return DB_QUERY(&statements[GET_COMMITTED], db_limit(height));
}

bool ledger_state_committed_of(const struct db_rows *rows, struct ledger_committed *ret_committed)
{
    if (db_rows_n(rows) != 1)
        return false;
    *ret_committed = (struct ledger_committed){db_get_hash(rows, 0, 0), db_get_hash(rows, 0, 1),
                                               db_get_bytes(rows, 0, 2)};
    return true;
}

/* ---- writing ---- */

struct db_query ledger_state_put(uint64_t fence, const struct state_manifest *manifest,
                                 struct span certificate, uint64_t lowest_height)
{
    return DB_QUERY(&statements[PUT_STATE], db_u64(fence), db_u64(manifest->height),
                    db_hash(&manifest->block), db_hash(&manifest->id), db_bytes(manifest->bytes),
                    db_bytes(certificate), db_limit(lowest_height));
}

struct db_query ledger_state_put_piece(uint64_t fence, const struct hash *id, uint32_t number,
                                       struct span piece)
{
    return DB_QUERY(&statements[PUT_PIECE], db_u64(fence), db_hash(id), db_u64(number),
                    db_bytes(piece));
}

struct db_query ledger_state_put_base(uint64_t fence, const struct state_manifest *manifest,
                                      struct span certificate, struct span debts)
{
    return DB_QUERY(&statements[PUT_BASE], db_u64(fence), db_u64(manifest->height),
                    db_hash(&manifest->block), db_hash(&manifest->id), db_bytes(manifest->bytes),
                    db_bytes(certificate), db_bytes(debts.size > 0 ? debts : span_of("", 0)),
                    db_u64(manifest->n_pieces));
}

struct db_query ledger_state_sweep(uint64_t fence)
{
    return DB_QUERY(&statements[SWEEP_PIECES], db_u64(fence));
}
