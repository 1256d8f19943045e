/* Writes the proofs of epochs, one after the other. A proof is written again after each new
 * connection until the server has confirmed it. */
#include "services/consensus/store/store_state.h"

#include "common/pure/base/must.h"

static void on_stored(void *context, enum apm_err err, const struct db_rows *)
{
    struct store *store = context;

    if (err == APM_OK)
        store->epoch.is_active = false;
}

void epoch_resume(struct store *store)
{
    const struct epoch_write *write = &store->epoch;

    if (!write->is_active || !db_is_up(store->writer) || db_fence_epoch(store->writer) == 0)
        return;
    uint64_t fence = db_fence_epoch(store->writer);
    db_send(store->writer,
            ledger_write_epoch(fence, write->after, write->epoch, buf_span(&write->proof)),
            on_stored, store);
    db_flush(store->writer);
}

bool store_can_put_epoch(const struct store *store)
{
    return !store->epoch.is_active;
}

void store_put_epoch(struct store *store, uint64_t after, uint64_t epoch, struct span proof)
{
    struct epoch_write *write = &store->epoch;

    MUST(!write->is_active);
    write->is_active = true;
    write->after = after;
    write->epoch = epoch;
    write->proof.size = 0;
    MUST(buf_append_span(&write->proof, proof));
    epoch_resume(store);
}
