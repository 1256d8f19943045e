/* Rebuilds one range as it was at an old revision, from its current keys and the changes since.
 * etcd_old_range.h describes the states. */
#include "services/gateway/etcd/steps/etcd_old_range.h"

#include <stdio.h>

#include "common/platform/os/clock.h"

/* For a get with a limit, the list asks for twice the limit plus this many keys, because some of
 * the current keys did not exist at the revision. */
constexpr unsigned SPARE_KEYS = 64;
/* How long similar reads are hopeless after one has given up. */
constexpr unsigned PAUSE_MS = 3000;

static uint64_t revision_of(const struct etcd_old_range *old_range)
{
    return (uint64_t)old_range->get->get.revision;
}

void etcd_old_range_stop(struct etcd_old_range *old_range)
{
    if (old_range->phase == ETCD_OLD_RANGE_BUSY || old_range->phase == ETCD_OLD_RANGE_DONE) {
        old_range->reads->request->memory->n_old_ranges--;
        etcd_wait_cancel(&old_range->sync);
        pending_cancel(&old_range->list);
        timer_cancel(&old_range->timer);
        etcd_past_stop(&old_range->past);
        etcd_store_clear(&old_range->present.store);
    }
    old_range->phase = ETCD_OLD_RANGE_FAILED;
}

void etcd_old_range_give_up(struct etcd_old_range *old_range)
{
    struct etcd_memory *memory = old_range->reads->request->memory;

    if (old_range->phase == ETCD_OLD_RANGE_BUSY && old_range->has_listed) {
        memory->failed_old_range = revision_of(old_range);
        memory->failed_old_range_ms = clock_mono_ms();
    }
    etcd_old_range_stop(old_range);
}

bool etcd_old_range_is_hopeless(const struct etcd_old_range *old_range)
{
    const struct etcd_memory *memory = old_range->reads->request->memory;

    return old_range->phase == ETCD_OLD_RANGE_FAILED ||
           (old_range->phase == ETCD_OLD_RANGE_IDLE &&
            revision_of(old_range) <= memory->failed_old_range &&
            clock_mono_ms() < memory->failed_old_range_ms + PAUSE_MS);
}

/* Once the sync and the list have ended, decides whether the read is DONE. A compacted revision
 * needs no history, because the plan will refuse it. Otherwise the read gives up if the history
 * grows too large, or if etcd_past has ended without reaching back to the revision. */
static void check_progress(void *state)
{
    struct etcd_old_range *old_range = state;
    const bool is_compacted = revision_of(old_range) < old_range->compacted;

    if (!old_range->has_synced || !old_range->has_listed)
        return;
    if (is_compacted)
        etcd_past_stop(&old_range->past);
    if (old_range->past.phase != ETCD_PAST_IDLE) {
        if (old_range->past.replay.store.n_bytes > (size_t)ETCD_OLD_RANGE_BYTES_MAX)
            etcd_old_range_give_up(old_range);
    } else if (!is_compacted && revision_of(old_range) < old_range->present.store.floor) {
        etcd_old_range_give_up(old_range);
    } else {
        old_range->phase = ETCD_OLD_RANGE_DONE;
    }
}

/* Defers check_progress to the event loop, because it may stop the etcd_past that calls this. */
static void wake(void *state)
{
    struct etcd_old_range *old_range = state;

    timer_start(&old_range->timer, old_range->present.caller, 0, check_progress, old_range);
}

static void on_synced(void *state, const struct etcd_error *error)
{
    struct etcd_old_range *old_range = state;

    if (error != nullptr) {
        etcd_old_range_give_up(old_range);
        return;
    }
    old_range->has_synced = true;
    old_range->compacted =
        etcd_mirror_compaction(&old_range->reads->request->memory->mirror).revision;
    wake(old_range);
}

static void on_listed(void *state, struct apm2_call *call)
{
    struct etcd_old_range *old_range = state;
    struct etcd_follower *present = &old_range->present;

    if (!apm2_call_result(call, nullptr)) {
        etcd_old_range_give_up(old_range);
        return;
    }
    const struct apm2_objects *found = apm2_call_objects(call);
    old_range->has_listed = true;
    old_range->count = found->count;
    present->revision = present->store.floor = found->revision;
    for (size_t i = 0; i < found->n; i++)
        etcd_store_load(&present->store, found->list[i]);
    if (found->n > 0 && found->n < found->count)
        (void)snprintf(old_range->last.text, sizeof(old_range->last.text), "%s",
                       found->list[found->n - 1]->name);
    if (revision_of(old_range) < found->revision)
        etcd_past_start_at(&old_range->past, present, revision_of(old_range));
    wake(old_range);
}

void etcd_old_range_start(struct etcd_old_range *old_range)
{
    struct etcd_request *request = old_range->reads->request;
    const struct etcd_get *get = &old_range->get->get;
    struct apm2_selection selection = etcd_reads_select(&old_range->get->range);

    if (old_range->phase != ETCD_OLD_RANGE_IDLE || etcd_old_range_is_hopeless(old_range) ||
        request->memory->n_old_ranges == ETCD_OLD_RANGES_MAX)
        return;
    request->memory->n_old_ranges++;
    old_range->phase = ETCD_OLD_RANGE_BUSY;
    old_range->present = (struct etcd_follower){.caller = request->caller,
                                                .range = &old_range->get->range,
                                                .wake = wake,
                                                .state = old_range,
                                                .store.index.random = apm2_nonce()};
    old_range->sync = (struct etcd_wait){.done = on_synced, .state = old_range};
    etcd_mirror_sync(&request->memory->mirror, &old_range->sync, etcd_request_wait_ms(request));
    selection.only_counts = get->is_count_only && old_range->get->range.kind == ETCD_RANGE_MANY;
    if (etcd_get_reads_few(get) && get->limit < INT32_MAX)
        selection.limit = 2 * (uint64_t)get->limit + SPARE_KEYS;
    etcd_request_list(request, selection,
                      (struct etcd_callback){&old_range->list, on_listed, old_range});
}

bool etcd_old_range_plan(struct etcd_old_range *old_range)
{
    const struct etcd_store *store = &old_range->present.store;
    const struct etcd_range *range = &old_range->get->range;
    struct etcd_plan *plan = old_range->reads->plan;
    struct etcd_read *read = &plan->reads[0];

    plan->has_mirror = true;
    plan->oldest_revision = old_range->compacted;
    if (etcd_reads_plan_on(old_range->reads, old_range->get, store, old_range->present.revision) !=
            ETCD_PLAN_ANSWER ||
        range->kind != ETCD_RANGE_MANY)
        return true;
    /* The store has only the listed keys and those that have changed since the revision. The
     * range's other keys existed at the revision too, so add their number: all current keys, minus
     * the current keys in the store. */
    read->count += old_range->count -
                   etcd_store_count(store, range->from, range->to, old_range->present.revision);
    /* The answer lacks no key if the list was complete, or if the answer reaches its limit without
     * going beyond the last listed key. */
    if (old_range->last.text[0] == 0 ||
        (read->n == read->limit &&
         strcmp(read->objects[read->n - 1]->name, old_range->last.text) <= 0))
        return true;
    etcd_reads_forget(old_range->reads);
    etcd_old_range_stop(old_range);
    return false;
}
