/* Puts verified blocks below the floor. Consensus may run meanwhile, in this process or another:
 * it writes only above the floor, and pruning deletes only below the floor that it sees. */
#include "common/platform/ledger/refill/history_chunk.h"

#include <stdlib.h>

#include "common/platform/ledger/query/ledger_read.h"
#include "common/platform/os/mem.h"

#define CITING_BYTES (8u * MIB)

static const struct db_statement get_fence = {
    .sql = "SELECT epoch FROM fence WHERE service = $1::text"};
static const struct db_statement hold_fence = {.sql = DB_HOLD_FENCE(LEDGER_FENCE)};
static const struct db_statement lower_floor = {.sql =
                                                    "UPDATE ledger_floor SET height = $1::bigint, "
                                                    "anchor = $2::bytea WHERE height = $3::bigint"};
/* The rows that stood in for the blocks. A bundle that was ordered twice has its row at the second
 * place so far. Names and ids let the server use its indexes. */
static const struct db_statement clear_below = {
    .sql = "WITH bodies AS (DELETE FROM block WHERE height <= $1::bigint),"
           " segments AS (DELETE FROM segment WHERE namespace = ANY($2::text[]) AND height <= "
           "$1::bigint),"
           " places AS (DELETE FROM bundle_index WHERE bundle = ANY($3::bytea[])),"
           " anchors AS (DELETE FROM ledger_anchor WHERE height < $1::bigint)"
           " DELETE FROM committed WHERE height <= $1::bigint"};

static bool is_cited_otherwise(const struct history_chunk *chunk, struct span bytes)
{
    const uint64_t after = chunk->from.height;
    struct wire_header header;

    if (!wire_header_of(bytes, &header) || header.prev_height == 0 || header.prev_height < after ||
        header.prev_height > chunk->to.height)
        return false;
    const struct hash root = header.prev_height == after
                                 ? anchor_state_root(&chunk->from)
                                 : chunk->blocks[header.prev_height - after - 1].row.state_root;
    return !hash_eq(&root, &header.prev_root);
}

/* What a verification of the whole ledger will check across the present floor. */
static enum apm_err check_seam(const struct history_chunk *chunk, struct ledger_error *error)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_console_ask(
        chunk->plan->console,
        ledger_read_outline(chunk->to.height + 1, EXECUTED_ROOTS, CITING_BYTES), &rows, error);

    if (err == APM_OK && db_rows_n(rows) == 0 && chunk->blocks[chunk->n - 1].row.proof.size == 0)
        err = ledger_fail(error, APM_ERR_NOT_FOUND,
                          "no commit proof covers block %llu until the node has a later block",
                          (unsigned long long)chunk->to.height);
    for (uint32_t i = 0; err == APM_OK && i < db_rows_n(rows); i++) {
        const struct ledger_row row = ledger_read_row_of(rows, i);
        if (is_cited_otherwise(chunk, row.proposal))
            err = ledger_fail(error, APM_ERR_CORRUPT,
                              "it has another state root than the node's block %llu cites",
                              (unsigned long long)row.height);
    }
    db_console_free_rows(&rows);
    return err;
}

/* This comes first, so that two processes do not store the same blocks. */
static enum apm_err move_floor(struct history_chunk *chunk, struct ledger_error *error)
{
    const struct anchor *floor = &chunk->from;
    uint8_t *bytes = mem_new(1, ANCHOR_BYTES_MAX);
    const struct span record = span_of(bytes, floor->height > 0 ? anchor_encode(floor, bytes) : 0);
    uint64_t n_changed = 0;
    enum apm_err err = ledger_console_change(
        chunk->plan->console,
        DB_QUERY(&lower_floor, db_u64(floor->height), db_bytes(record), db_u64(chunk->to.height)),
        &n_changed, error);

    if (floor->height > 0) {
        ledger_batch_add_floor(&chunk->batch, floor);
        ledger_batch_add_anchor(&chunk->batch, floor->height, record);
    }
    free(bytes);
    return err == APM_OK && n_changed == 0
               ? ledger_fail(error, APM_ERR_BUSY, "another process has moved the floor meanwhile")
               : err;
}

static enum apm_err clear(const struct history_chunk *chunk, struct ledger_error *error)
{
    const struct ledger *ledger = &chunk->to.ledger;
    struct db_array names, ids;

    db_array_init(&names, DB_OF_TEXT);
    db_array_init(&ids, DB_OF_BYTES);
    for (uint32_t i = 0; i < ledger->n; i++)
        db_array_add(&names, span_of(ledger->heads[i].space, strlen(ledger->heads[i].space)));
    for (uint32_t i = 0; i < chunk->n; i++)
        for (size_t at = 0; at < chunk->blocks[i].ids.size; at += sizeof(struct hash))
            db_array_add(&ids, span_of(chunk->blocks[i].ids.data + at, sizeof(struct hash)));
    enum apm_err err = ledger_console_ask(chunk->plan->console,
                                          DB_QUERY(&clear_below, db_u64(chunk->to.height),
                                                   db_array_param(&names), db_array_param(&ids)),
                                          nullptr, error);
    db_array_release(&names);
    db_array_release(&ids);
    return err;
}

/* If the fence is still held at the end, every statement has written. */
static enum apm_err put_rows(const struct history_chunk *chunk, struct ledger_error *error)
{
    struct db_console *console = chunk->plan->console;
    struct db_query queries[LEDGER_BATCH_QUERIES_MAX];
    uint64_t fence = chunk->plan->fence, held = 0;
    enum apm_err err = APM_OK;

    if (fence == 0)
        err = ledger_console_numbers(
            console, DB_QUERY(&get_fence, db_text(span_of(LEDGER_FENCE, strlen(LEDGER_FENCE)))), 1,
            &fence, error);
    for (uint32_t i = 0; i < chunk->n && err == APM_OK; i++)
        err = ledger_console_ask(console, ledger_write_block(fence, &chunk->blocks[i].row), nullptr,
                                 error);
    const uint32_t n = ledger_batch_queries(&chunk->batch, fence, queries);
    for (uint32_t i = 0; i < n && err == APM_OK; i++)
        err = ledger_console_ask(console, queries[i], nullptr, error);
    if (err == APM_OK)
        err =
            ledger_console_numbers(console, DB_QUERY(&hold_fence, db_u64(fence)), 1, &held, error);
    return err == APM_OK && held == 0
               ? ledger_fail(error, APM_ERR_BUSY, "consensus has restarted meanwhile")
               : err;
}

enum apm_err ledger_lower(struct history_chunk *chunk, struct ledger_error *ret_error)
{
    struct db_console *console = chunk->plan->console;
    struct error_detail why;
    enum apm_err err = check_seam(chunk, ret_error);

    if (err == APM_OK)
        err = ledger_console_do(console, "BEGIN", ret_error);
    if (err != APM_OK)
        return err;
    err = move_floor(chunk, ret_error);
    if (err == APM_OK)
        err = clear(chunk, ret_error);
    if (err == APM_OK)
        err = put_rows(chunk, ret_error);
    if (err != APM_OK) {
        PQclear(db_console_run(console, "ROLLBACK"));
        return err;
    }
    err = db_console_commit(console, &why);
    return err == APM_OK ? APM_OK : ledger_fail(ret_error, err, "database: %s", why.text);
}
