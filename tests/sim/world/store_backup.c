/* Disks that are set back, or copied. */
#include "tests/sim/world/store.h"
#include "tests/sim/world/world.h"

void store_backup(struct host *host)
{
    struct store *store = &host->store;
    struct backup *backup = &store->backup;

    backup->is_taken = true;
    copy_record(&backup->file, &store->file);
    copy_record(&backup->record, &store->record);
    backup->blocks = store->blocks;
    backup->proofs = store->proofs;
    backup->bodies = store->bodies;
    backup->tip = store->tip;
    backup->epochs = store->epochs;
}

void store_restore(struct host *host, bool is_file_restored, bool is_store_restored)
{
    struct store *store = &host->store;
    const struct backup *backup = &store->backup;

    if (is_file_restored && backup->is_taken) {
        copy_record(&store->file, &backup->file);
        copy_record(&store->file_before, &backup->file);
        store->is_torn = false;
    }
    if (!is_store_restored || !backup->is_taken)
        return;
    copy_record(&store->record, &backup->record);
    store->blocks = backup->blocks;
    store->proofs = backup->proofs;
    store->bodies = backup->bodies;
    store->tip = backup->tip;
    store->epochs = backup->epochs;
}

void store_clone(struct host *host, const struct host *from)
{
    struct store *store = &host->store;

    copy_record(&store->file, &from->store.file);
    copy_record(&store->file_before, &from->store.file_before);
    copy_record(&store->record, &from->store.record);
    store->epochs = from->store.epochs;
    store->is_torn = from->store.is_torn;
    store->blocks = from->store.blocks;
    store->proofs = from->store.proofs;
    store->bodies = from->store.bodies;
    store->tip = from->store.tip;
}
