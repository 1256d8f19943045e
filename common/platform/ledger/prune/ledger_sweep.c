/* Deletes the rows below the floor, oldest first, and makes their room reusable. */
#include "common/platform/ledger/prune/ledger_prune.h"

#include <time.h>

#include "common/platform/ledger/query/ledger_names.h"
#include "common/platform/ledger/query/ledger_read.h"
#include "common/platform/ledger/query/ledger_write.h"
#include "common/platform/os/clock.h"

constexpr unsigned PAUSE_MAX_US = 200000;
/* So much is written anew within a second or two, which the journal bridges. */
#define QUICK_BYTES (64u * MIB)

#define TABLES "block, committed, segment, bundle_index, ledger_anchor, state_piece, name_index"

/* A deletion that a crash takes back is done again, so none waits for the disk. A user that does
 * not own the tables is only warned by VACUUM, and autovacuum does the work. */
static const char session_sql[] = "SET synchronous_commit = off; SET client_min_messages = error;"
                                  " SET vacuum_cost_delay = 1; SET vacuum_cost_limit = 1000";

/* The blocks of one transaction: 2 MiB, or a single larger one. */
static const struct db_statement next_blocks = {
    .sql =
        "SELECT height, bytes, proposal FROM (SELECT *, sum(bytes) OVER (ORDER BY height) AS total"
        " FROM (SELECT height, proposal, " LEDGER_BLOCK_BYTES_SQL " AS bytes FROM block_v1"
        " WHERE height > $1::bigint AND height < $2::bigint ORDER BY height LIMIT 512) AS page)"
        " AS summed WHERE total - bytes < 2097152 ORDER BY height"};

/* Above $2 and up to $3. bundle_index has no index by height, hence the ids. The names and numbers
 * of records at the floor spare each namespace's newest segment. */
#define IF_PRUNED " AND $3::bigint < (SELECT height FROM floor_v1) AND " DB_IF_FENCED(LEDGER_FENCE)
#define IS_IN_BATCH " height > $2::bigint AND height <= $3::bigint" IF_PRUNED
static const struct db_statement delete_blocks = {
    .sql = "WITH places AS (DELETE FROM bundle_index WHERE bundle = ANY($4::bytea[])"
           " AND height <= $3::bigint" IF_PRUNED "),"
           " bodies AS (DELETE FROM block WHERE" IS_IN_BATCH "),"
           " segments AS (DELETE FROM segment"
           " USING unnest($5::text[], $6::bigint[]) AS heads (name, next_seq)"
           " WHERE namespace = name AND namespace = ANY($5::text[])"
           " AND first_seq + n_records < next_seq AND" IS_IN_BATCH "),"
           " anchors AS (DELETE FROM ledger_anchor WHERE" IS_IN_BATCH ")"
           " DELETE FROM committed WHERE" IS_IN_BATCH};

struct sweep {
    const struct ledger_prune *plan;
    uint64_t floor;
    uint64_t after; /* the rows up to this height are gone */
    struct db_array ids, names, next_seqs;
    struct ledger_swept *swept;
    struct ledger_error *error;
};

/* The places of a block without a readable body stay. They do no harm: bundle_v1 hides them. */
static void add_ids(struct db_array *ids, struct span bytes)
{
    struct wire_proposal proposal;

    if (wire_decode_as(WIRE_proposal, bytes, &proposal) != WIRE_OK)
        return;
    for (size_t at = 0; at < proposal.bundles.size; at += sizeof(struct hash))
        db_array_add(ids, span_of(proposal.bundles.data + at, sizeof(struct hash)));
}

static enum apm_err delete_rows(struct sweep *sweep, const struct db_rows *rows)
{
    const uint64_t last = db_get_u64(rows, db_rows_n(rows) - 1, 0);
    uint64_t bytes = 0, n_deleted = 0;

    db_array_clear(&sweep->ids);
    for (uint32_t i = 0; i < db_rows_n(rows); i++) {
        bytes += db_get_u64(rows, i, 1);
        add_ids(&sweep->ids, db_get_bytes(rows, i, 2));
    }
    const struct db_query query =
        DB_QUERY(&delete_blocks, db_u64(sweep->plan->fence), db_u64(sweep->after), db_u64(last),
                 db_array_param(&sweep->ids), db_array_param(&sweep->names),
                 db_array_param(&sweep->next_seqs));
    enum apm_err err = ledger_console_change(sweep->plan->console, query, &n_deleted, sweep->error);
    if (err != APM_OK)
        return err;
    if (n_deleted == 0)
        return ledger_fail(sweep->error, APM_ERR_FENCED, DB_FENCED_TEXT);
    sweep->after = last;
    sweep->swept->n_blocks += n_deleted;
    sweep->swept->bytes += bytes;
    return APM_OK;
}

/* NOT_FOUND: nothing is left. */
static enum apm_err delete_some(struct sweep *sweep)
{
    const struct db_query query =
        DB_QUERY(&next_blocks, db_u64(sweep->after), db_u64(sweep->floor));
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_console_ask(sweep->plan->console, query, &rows, sweep->error);

    if (err == APM_OK)
        err = db_rows_n(rows) > 0 ? delete_rows(sweep, rows) : APM_ERR_NOT_FOUND;
    db_console_free_rows(&rows);
    return err;
}

/* Pausing as long as it worked leaves the database at least half of its time for commits. */
static void yield(uint64_t worked_us)
{
    const uint64_t pause_us = worked_us < PAUSE_MAX_US ? worked_us : PAUSE_MAX_US;

    (void)nanosleep(&(struct timespec){0, (long)pause_us * 1000}, nullptr);
}

static enum apm_err delete_all(struct sweep *sweep)
{
    struct prune_progress *progress = sweep->plan->progress;

    progress->step = PRUNE_DELETING;
    while (!progress->is_cancelled) {
        const uint64_t began_us = clock_mono_us();
        enum apm_err err = delete_some(sweep);
        if (err != APM_OK)
            return err == APM_ERR_NOT_FOUND ? APM_OK : err;
        progress->height = sweep->after;
        progress->goal = sweep->floor;
        yield(clock_mono_us() - began_us);
    }
    return ledger_fail(sweep->error, APM_ERR_CLOSED, "the node is stopping");
}

static enum apm_err delete_below(const struct ledger_prune *plan, const struct anchor *floor,
                                 struct ledger_swept *swept, struct ledger_error *error)
{
    struct sweep sweep = {.plan = plan, .floor = floor->height, .swept = swept, .error = error};

    db_array_init(&sweep.ids, DB_OF_BYTES);
    db_array_init(&sweep.names, DB_OF_TEXT);
    db_array_init(&sweep.next_seqs, DB_OF_U64);
    for (uint32_t i = 0; i < floor->ledger.n; i++) {
        const struct ledger_head *head = &floor->ledger.heads[i];
        db_array_add(&sweep.names, span_of(head->space, strlen(head->space)));
        db_array_add_u64(&sweep.next_seqs, head->n_records);
    }
    enum apm_err err = delete_all(&sweep);
    db_array_release(&sweep.ids);
    db_array_release(&sweep.names);
    db_array_release(&sweep.next_seqs);
    return err;
}

/* ---- the room ---- */

static enum apm_err is_quick(const struct ledger_prune *plan, uint64_t floor, uint64_t file_bytes,
                             bool *ret_is_quick, struct ledger_error *error)
{
    struct ledger_extent kept = {floor, floor, 0};
    uint64_t tip = 0;
    enum apm_err err = ledger_console_numbers(plan->console, ledger_read_tip(), 1, &tip, error);

    if (err == APM_OK)
        err = ledger_measure_extend(plan->console, tip, QUICK_BYTES, &kept, error);
    *ret_is_quick = kept.bytes < QUICK_BYTES && file_bytes > kept.bytes + kept.bytes / 2;
    return err;
}

/* While it waits for a lock, as behind an export, the node's own writes queue behind it. */
static enum apm_err compact(const struct ledger_prune *plan, struct ledger_error *error)
{
    plan->progress->step = PRUNE_COMPACTING;
    enum apm_err err = ledger_console_do(plan->console, "SET lock_timeout = '1500ms'", error);
    return err == APM_OK ? ledger_console_do(plan->console,
                                             "VACUUM FULL block, committed, segment, bundle_index, "
                                             "ledger_anchor",
                                             error)
                         : err;
}

enum apm_err ledger_sweep(const struct ledger_prune *plan, const struct anchor *floor,
                          enum prune_compaction compaction, struct ledger_swept *ret_swept,
                          struct ledger_error *ret_error)
{
    bool is_wanted = compaction == COMPACT_ALWAYS;

    *ret_swept = (struct ledger_swept){0};
    enum apm_err err = ledger_console_do(plan->console, session_sql, ret_error);
    if (err == APM_OK)
        err = ledger_measure_files(plan->console, &ret_swept->file_bytes_before, ret_error);
    if (err == APM_OK)
        err = delete_below(plan, floor, ret_swept, ret_error);
    if (err == APM_OK)
        err = ledger_console_ask(plan->console, ledger_names_sweep(), nullptr, ret_error);
    if (err == APM_OK && compaction == COMPACT_IF_QUICK && floor->height > 0)
        err = is_quick(plan, floor->height, ret_swept->file_bytes_before, &is_wanted, ret_error);
    plan->progress->goal = 0;
    plan->progress->step = PRUNE_VACUUMING;
    if (err == APM_OK && ret_swept->n_blocks > 0)
        err = ledger_console_do(plan->console, "VACUUM (PARALLEL 0) " TABLES, ret_error);
    if (err == APM_OK && is_wanted) {
        enum apm_err compacted = compact(plan, ret_error);
        ret_swept->is_compacted = compacted == APM_OK;
        err = compaction == COMPACT_ALWAYS ? compacted : APM_OK;
    }
    return err == APM_OK
               ? ledger_measure_files(plan->console, &ret_swept->file_bytes_after, ret_error)
               : err;
}
