/* Writes beside the ledger's rows: one statement at a time, each in a transaction of its own. */
#include "services/consensus/store/store_state.h"

#include "common/pure/base/must.h"

static void on_statement(void *context, enum apm_err err, const struct db_rows *rows)
{
    struct side_write *write = context;

    write->err = err;
    write->n_changed = err == APM_OK ? db_rows_changed(rows) : 0;
}

static void on_commit(void *context, enum apm_err err, const struct db_rows *)
{
    struct side_write *write = context;
    const struct side_write ended = *write;

    write->done = nullptr;
    ended.done(ended.context, ended.err != APM_OK ? ended.err : err, ended.n_changed);
}

bool store_can_run(const struct store *store)
{
    return store->side.done == nullptr && store_is_up(store);
}

void store_run(struct store *store, struct db_query query, store_ran *done, void *context)
{
    MUST(store_can_run(store));
    store->side = (struct side_write){.done = done, .context = context};
    db_begin(store->projector);
    db_send(store->projector, query, on_statement, &store->side);
    db_commit(store->projector, on_commit, &store->side);
}
