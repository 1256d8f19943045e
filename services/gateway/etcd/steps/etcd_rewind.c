#include "services/gateway/etcd/steps/etcd_rewind.h"

#include <stdio.h>

#include "common/platform/os/clock.h"

/* Keys that were created since the revision take places in the present list. */
constexpr unsigned SPARE_KEYS = 64;
constexpr unsigned PAUSE_MS = 3000;

static uint64_t revision_of(const struct etcd_rewind *rewind)
{
    return (uint64_t)rewind->get->get.revision;
}

void etcd_rewind_stop(struct etcd_rewind *rewind)
{
    if (rewind->phase == ETCD_REWIND_BUSY || rewind->phase == ETCD_REWIND_DONE) {
        rewind->reads->request->memory->n_rewinds--;
        etcd_wait_cancel(&rewind->sync);
        pending_cancel(&rewind->list);
        timer_cancel(&rewind->turn);
        etcd_past_stop(&rewind->past);
        etcd_store_clear(&rewind->present.store);
    }
    rewind->phase = ETCD_REWIND_FAILED;
}

void etcd_rewind_give_up(struct etcd_rewind *rewind)
{
    struct etcd_memory *memory = rewind->reads->request->memory;

    if (rewind->phase == ETCD_REWIND_BUSY && rewind->has_listed) {
        memory->failed_rewind = revision_of(rewind);
        memory->failed_rewind_ms = clock_mono_ms();
    }
    etcd_rewind_stop(rewind);
}

bool etcd_rewind_is_hopeless(const struct etcd_rewind *rewind)
{
    const struct etcd_memory *memory = rewind->reads->request->memory;

    return rewind->phase == ETCD_REWIND_FAILED ||
           (rewind->phase == ETCD_REWIND_IDLE && revision_of(rewind) <= memory->failed_rewind &&
            clock_mono_ms() < memory->failed_rewind_ms + PAUSE_MS);
}

static void turn(void *state)
{
    struct etcd_rewind *rewind = state;
    const bool is_compacted = revision_of(rewind) < rewind->compacted;

    if (!rewind->has_synced || !rewind->has_listed)
        return;
    if (is_compacted)
        etcd_past_stop(&rewind->past);
    if (rewind->past.phase != ETCD_PAST_IDLE) {
        if (rewind->past.replay.store.n_bytes > (size_t)ETCD_REWIND_BYTES_MAX)
            etcd_rewind_give_up(rewind);
    } else if (!is_compacted && revision_of(rewind) < rewind->present.store.floor) {
        etcd_rewind_give_up(rewind);
    } else {
        rewind->phase = ETCD_REWIND_DONE;
    }
}

static void wake(void *state)
{
    struct etcd_rewind *rewind = state;

    timer_start(&rewind->turn, rewind->present.caller, 0, turn, rewind);
}

static void on_synced(void *state, const struct etcd_error *error)
{
    struct etcd_rewind *rewind = state;

    if (error != nullptr) {
        etcd_rewind_give_up(rewind);
        return;
    }
    rewind->has_synced = true;
    rewind->compacted = etcd_mirror_compaction(&rewind->reads->request->memory->mirror).revision;
    wake(rewind);
}

static void on_listed(void *state, struct apm2_call *call)
{
    struct etcd_rewind *rewind = state;
    struct etcd_follower *present = &rewind->present;

    if (!apm2_call_result(call, nullptr)) {
        etcd_rewind_give_up(rewind);
        return;
    }
    const struct apm2_objects *found = apm2_call_objects(call);
    rewind->has_listed = true;
    rewind->count = found->count;
    present->revision = present->store.floor = found->revision;
    for (size_t i = 0; i < found->n; i++)
        etcd_store_load(&present->store, found->list[i]);
    if (found->n > 0 && found->n < found->count)
        (void)snprintf(rewind->last.text, sizeof(rewind->last.text), "%s",
                       found->list[found->n - 1]->name);
    if (revision_of(rewind) < found->revision)
        etcd_past_start_at(&rewind->past, present, revision_of(rewind));
    wake(rewind);
}

void etcd_rewind_start(struct etcd_rewind *rewind)
{
    struct etcd_request *request = rewind->reads->request;
    const struct etcd_get *get = &rewind->get->get;
    struct apm2_selection selection = etcd_reads_select(&rewind->get->range);

    if (rewind->phase != ETCD_REWIND_IDLE || etcd_rewind_is_hopeless(rewind) ||
        request->memory->n_rewinds == ETCD_REWINDS_MAX)
        return;
    request->memory->n_rewinds++;
    rewind->phase = ETCD_REWIND_BUSY;
    rewind->present = (struct etcd_follower){.caller = request->caller,
                                             .range = &rewind->get->range,
                                             .wake = wake,
                                             .state = rewind,
                                             .store.index.random = apm2_nonce()};
    rewind->sync = (struct etcd_wait){.done = on_synced, .state = rewind};
    etcd_mirror_sync(&request->memory->mirror, &rewind->sync, etcd_request_wait_ms(request));
    selection.only_counts = get->is_count_only && rewind->get->range.kind == ETCD_RANGE_MANY;
    if (etcd_get_reads_few(get) && get->limit < INT32_MAX)
        selection.limit = 2 * (uint64_t)get->limit + SPARE_KEYS;
    etcd_request_list(request, selection, (struct etcd_sequel){&rewind->list, on_listed, rewind});
}

bool etcd_rewind_plan(struct etcd_rewind *rewind)
{
    const struct etcd_store *store = &rewind->present.store;
    const struct etcd_range *range = &rewind->get->range;
    struct etcd_plan *plan = rewind->reads->plan;
    struct etcd_read *read = &plan->reads[0];

    plan->has_mirror = true;
    plan->oldest_revision = rewind->compacted;
    if (etcd_reads_plan_on(rewind->reads, rewind->get, store, rewind->present.revision) !=
            ETCD_PLAN_ANSWER ||
        range->kind != ETCD_RANGE_MANY)
        return true;
    /* The store lacks the keys behind the list that have not changed. */
    read->count +=
        rewind->count - etcd_store_count(store, range->from, range->to, rewind->present.revision);
    if (rewind->last.text[0] == 0 ||
        (read->n == read->limit &&
         strcmp(read->objects[read->n - 1]->name, rewind->last.text) <= 0))
        return true;
    etcd_reads_forget(rewind->reads);
    etcd_rewind_stop(rewind);
    return false;
}
