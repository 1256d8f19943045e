#include "services/consensus/clients/past_revisions.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/stream/stream_objects.h"

/* Counting records needs no bundle's id, so nothing is hashed. */
static bool skim_all(const struct past_bundle *bundle, struct bundle_view *ret_views)
{
    const struct blobs *all = &bundle->row->block.bundles;
    size_t cursor = 0;
    struct span bytes;

    for (uint32_t i = 0; i < all->n; i++)
        if (!blobs_next(all, &cursor, &bytes) ||
            bundle_skim(bytes, bundle->chain, &ret_views[i]) != BUNDLE_OK)
            return false;
    return true;
}

static void number(struct records *records, const struct past_bundle *bundle,
                   const struct eras *eras, uint64_t *ret_revisions)
{
    const struct bundle_view *view = &records->block->bundles[bundle->index];
    uint64_t seq = bundle->first_seq;
    struct record record;

    for (uint32_t n = 0; n < view->events.n && records_next(records, &record);) {
        if (record.bundle == view)
            ret_revisions[n++] = stream_revision_of(eras, seq);
        seq += span_eq(record.space, view->body.space);
    }
}

bool past_revisions_of(const struct replica *replica, const struct past_bundle *bundle,
                       uint64_t ret_revisions[BUNDLE_EVENTS_MAX])
{
    const struct store_committed *row = bundle->row;
    struct bundle_view *views = mem_new(row->block.bundles.n + 1, sizeof(*views));
    const struct ledger_block block = {row->block.height, views, row->block.bundles.n};
    struct records records;
    struct eras eras;
    bool is_good = skim_all(bundle, views) && records_begin(&records, replica_ledger(replica),
                                                            &block, row->outcomes) == RECORDS_OK;

    if (is_good) {
        authority_list_eras(replica_authority(replica), views[bundle->index].body.space, &eras);
        number(&records, bundle, &eras, ret_revisions);
    }
    free(views);
    return is_good;
}
