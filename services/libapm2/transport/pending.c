/* The table of a panel's open requests. It finds them by number and by their next due time, and
 * counts the refusals of a bundle. */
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

/* ---- refusals ---- */

/* Counts the refusers whose cause equals this peer's, including the peer itself. */
static uint32_t count_same_cause(const struct pending *pending, uint32_t peer)
{
    uint32_t n = 0;

    for (uint64_t left = pending->refusers; left != 0; left &= left - 1)
        n += pending->peers[peer_set_first(left)].cause == pending->peers[peer].cause;
    return n;
}

/* True if the caller may be told this peer's cause. A lying node must not be able to choose the
 * error, so if some cause has f + 1 refusers, this peer's cause needs that many too. If no cause
 * has, and yet 2f + 1 peers have refused, then honest validators disagree with each other, and any
 * cause will do. */
static bool is_cause_credible(const struct pending *pending, uint32_t peer, uint32_t n_needed)
{
    for (uint64_t left = pending->refusers; left != 0; left &= left - 1)
        if (count_same_cause(pending, peer_set_first(left)) >= n_needed)
            return count_same_cause(pending, peer) >= n_needed;
    return peer_set_count(pending->refusers) >= 2 * n_needed - 1;
}

/* A refusal is final in two cases. In the first, f + 1 peers have refused with the same text, and
 * nothing suggests that the bundle may still succeed: no peer has reported an outcome, and the
 * first peer has not accepted the bundle, or has refused it too. In the second, two rounds have
 * begun and the cause is credible. Texts do not count then, because honest validators of different
 * versions or heights may word a refusal differently. The two rounds give a lagging node time to
 * learn of a bundle that others have accepted. */
bool pending_refusal_is_final(const struct pending *pending, uint32_t peer, uint32_t n_needed)
{
    uint32_t n_alike = 0;
    bool has_outcome = false;

    for (uint32_t i = 0; i < pending->n_peers; i++) {
        bool has_refused = (pending->refusers >> i & 1) != 0;
        n_alike +=
            has_refused && hash_eq(&pending->peers[i].refusal, &pending->peers[peer].refusal);
        has_outcome |= pending->opinions[i].has_answered;
    }
    bool may_succeed =
        has_outcome || peer_set_has(pending->acceptors & ~pending->refusers, pending->first);
    return (n_alike >= n_needed && !may_succeed) ||
           (pending->n_rounds > 1 && is_cause_credible(pending, peer, n_needed));
}
