#include "services/libapm2/transport/pending.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

struct pending *pending_find(const struct pending_table *table, uint64_t request)
{
    return OWNER_OF(hash_table_find(&table->by_request, request), struct pending, request);
}

struct pending *pending_add(struct pending_table *table, uint32_t n_peers, uint64_t request)
{
    struct pending *pending = mem_new(1, sizeof(*pending) + n_peers * sizeof(pending->peers[0]));

    pending->request.key = request;
    pending->age_rank = ++table->last_rank;
    pending->round_ms = pending->spread_ms = pending->watch_ms = CLOCK_NEVER;
    pending->n_peers = n_peers;
    pending->opinions = mem_new(n_peers, sizeof(*pending->opinions));
    for (uint32_t i = 0; i < n_peers; i++)
        pending->peers[i].ask_ms = CLOCK_NEVER;
    list_append(&table->all, &pending->link);
    hash_table_add(&table->by_request, &pending->request);
    return pending;
}

void pending_end(struct pending_table *table, struct pending *pending)
{
    if (pending == nullptr)
        return;
    list_remove(&pending->link);
    hash_table_remove(&table->by_request, &pending->request);
    timer_heap_set(&table->timers, &pending->timer, CLOCK_NEVER);
    free(pending->bundle);
    free(pending->opinions);
    free(pending);
}

void pending_end_all(struct pending_table *table)
{
    for (struct list_link *link = table->all.first, *next; link != nullptr; link = next) {
        next = link->next;
        pending_end(table, OWNER_OF(link, struct pending, link));
    }
    hash_table_release(&table->by_request, nullptr);
    timer_heap_release(&table->timers);
}

void pending_ask(struct pending *pending, uint64_t peers, uint64_t at_ms)
{
    for (uint32_t i = 0; i < pending->n_peers; i++)
        if (peer_set_has(peers, i))
            pending->peers[i].ask_ms = min_u64(pending->peers[i].ask_ms, at_ms);
}

void pending_schedule(struct pending_table *table, struct pending *pending)
{
    uint64_t due_ms = min_u64(pending->round_ms, pending->watch_ms);

    if (!pending->is_spread && pending->spread_ms < due_ms)
        due_ms = pending->spread_ms;
    for (uint32_t i = 0; i < pending->n_peers; i++)
        if (pending->peers[i].ask_ms < due_ms)
            due_ms = pending->peers[i].ask_ms;
    timer_heap_set(&table->timers, &pending->timer, due_ms);
}

struct pending *pending_take_due(struct pending_table *table, uint64_t now_ms)
{
    return OWNER_OF(timer_heap_take(&table->timers, now_ms), struct pending, timer);
}
