/*
 * Writes the results of executed blocks: rows that a replay could rebuild.
 *
 * The parameters are built when needed and kept until the server has confirmed COMMIT. Every
 * statement may be repeated, so a lost connection needs no further question.
 *
 * One exception saves much time: bundles that cannot have a row yet are inserted without a search
 * for one. If a damaged table has one after all, the connection fails, and a new one searches.
 */
#include "services/consensus/store/store_state.h"

#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "common/pure/ledger/records.h"

static void keep_row(struct ledger_batch *batch, const struct store_commit_row *row)
{
    const struct ledger_row result = {
        .height = row->height,
        .block = row->block,
        .proof = row->proof,
        .outcomes = row->outcomes,
        .state_root = row->state_root,
        .authority_root = row->authority_root,
        .ledger_root = row->ledger_root,
        .time_ms = row->time_ms,
    };
    ledger_batch_add(batch, &result, row->bundles);
    if (row->anchor.size > 0)
        ledger_batch_add_anchor(batch, row->height, row->anchor);
    for (uint32_t i = 0; i < row->n_segments; i++) {
        const struct store_segment *segment = &row->segments[i];
        const struct ledger_segment_row added = {
            .height = row->height,
            .space = segment->space,
            .first_seq = segment->first_seq,
            .n_records = segment->n_records,
            .chain = segment->chain,
            .tree_root = segment->tree_root,
        };
        ledger_batch_add_segment(batch, &added);
    }
}

/* A bundle that is ordered again finds its nonce used. */
static bool has_replays(const struct store_commit_row *row)
{
    struct outcomes_view outcomes;

    return outcomes_parse(row->outcomes, &outcomes) && outcomes.codes.size > 0 &&
           memchr(outcomes.codes.data, OUTCOME_REPLAYED, outcomes.codes.size) != nullptr;
}

/* ---- one transaction ---- */

static void on_bundles(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct commit *commit = &((struct store *)context)->commit;
    commit->is_index_calm =
        err == APM_OK && db_rows_changed(rows) == ledger_batch_n_bundles(&commit->batch);
}

static void on_stored(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    store->commit.n_stored = err == APM_OK ? db_rows_changed(rows) : 0;
}

static void on_fence(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct store *store = context;
    store->commit.is_fence_held = err == APM_OK && db_rows_n(rows) == 1;
}

static void on_commit(void *context, enum apm_err err, const struct db_rows *)
{
    struct store *store = context;
    struct commit *commit = &store->commit;
    if (err != APM_OK)
        return; /* commit_resume repeats it */
    if (!commit->is_fence_held) {
        db_group_fail(&store->group, APM_ERR_FENCED, DB_FENCED_TEXT);
    } else if (commit->n_stored != ledger_batch_n_blocks(&commit->batch)) {
        db_group_fail(&store->group, APM_ERR_CORRUPT,
                      "table committed names another block at a height just committed");
    } else {
        commit->is_active = false;
        store->least_height = commit->last_height;
        store_forget_full(store);
        store->events.committed(store->events.context, commit->last_height);
    }
}

static void put_batch(struct store *store, uint64_t fence)
{
    struct db_query queries[LEDGER_BATCH_QUERIES_MAX];
    struct commit *commit = &store->commit;

    commit->batch.are_bundles_new = commit->is_index_calm && !commit->may_repeat;
    uint32_t n = ledger_batch_queries(&commit->batch, fence, queries);
    db_send(store->projector, queries[0], on_stored, store);
    for (uint32_t i = 1; i < n; i++)
        db_send(store->projector, queries[i],
                ledger_query_puts_bundles(&queries[i]) ? on_bundles : nullptr, store);
}

/* A losing block may have been stored after its height was committed, though not
 * long after: a core holds CHAIN_WINDOW blocks. */
static void drop_losers(struct store *store, uint64_t fence)
{
    const struct commit *commit = &store->commit;
    uint64_t first = commit->first_height > CHAIN_WINDOW ? commit->first_height - CHAIN_WINDOW : 1;
    db_send(store->projector, ledger_write_drop_losers(fence, first, commit->last_height), nullptr,
            nullptr);
}

/* The epoch is the writer's: before its first connection there is none to name. */
void commit_resume(struct store *store)
{
    struct commit *commit = &store->commit;
    bool can_send = db_is_up(store->projector) && db_fence_epoch(store->writer) != 0 &&
                    store->persist.settled >= commit->after;
    if (!commit->is_active || commit->is_sent || !can_send || store->is_held)
        return;
    struct db_param epoch = db_u64(db_fence_epoch(store->writer));
    commit->is_sent = true;
    commit->n_stored = 0;
    commit->is_fence_held = false;
    db_begin(store->projector);
    put_batch(store, epoch.u64);
    drop_losers(store, epoch.u64);
    /* Last: if the fence is still held now, every statement before it has written. */
    db_run(store->projector, &(struct db_call){STORE_SEE_FENCE, 1, &epoch, on_fence, store});
    db_commit(store->projector, on_commit, store);
}

bool store_can_commit(const struct store *store)
{
    return !store->commit.is_active;
}

void store_commit(struct store *store, const struct store_commit_row *rows, uint32_t n_rows)
{
    struct commit *commit = &store->commit;
    MUST(!commit->is_active && n_rows > 0);

    ledger_batch_clear(&commit->batch);
    commit->may_repeat = rows[0].height <= commit->last_height;
    for (uint32_t i = 0; i < n_rows; i++) {
        MUST(rows[i].height == rows[0].height + i);
        keep_row(&commit->batch, &rows[i]);
        commit->may_repeat = commit->may_repeat || has_replays(&rows[i]);
    }
    commit->is_active = true;
    commit->is_sent = false;
    commit->first_height = rows[0].height;
    commit->last_height = rows[n_rows - 1].height;
    commit->after = store->persist.n_writes;
    persist_want(store, commit->after);
    commit_resume(store);
}
