#include "services/gateway/etcd/etcd_feed.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"
#include "services/gateway/server/exchange.h"

/* In one call, so many changes outside the range are passed over. */
#define SKIPPED_MAX 4096u
/* Each feed on the ledger holds its own copy of a change. Those that catch up take turns. */
#define CATCHING_UP_MAX 16u
#define TURN_PAUSE_MS 50u

void etcd_feed_wake_in(struct etcd_feed *feed, uint64_t delay_ms)
{
    timer_start(&feed->turn, feed->memory->mirror.follower.caller, delay_ms, feed->wake,
                feed->state);
}

static bool can_use_mirror(const struct etcd_feed *feed)
{
    return feed->memory->mirror.is_ready &&
           feed->revision >= feed->memory->mirror.follower.store.floor;
}

/* Moves the feed up to the next revision that changes its range. Returns the index of the first
 * such change, or SIZE_MAX. */
static size_t skip_others(struct etcd_feed *feed, const struct etcd_follower *source)
{
    const struct etcd_store *store = &source->store;
    size_t first = etcd_store_find_change(store, feed->revision + 1);

    for (size_t at = first;
         at < store->log_end && store->log[at]->object.revision <= source->revision; at++) {
        const struct apm2_object *object = &store->log[at]->object;
        bool is_next = object->revision - 1 > feed->revision;
        feed->revision = object->revision - 1;
        if (etcd_range_has(&feed->range, object->name))
            return at;
        if (is_next && at - first > SKIPPED_MAX) {
            etcd_feed_wake_in(feed, 0);
            return SIZE_MAX;
        }
    }
    feed->revision = source->revision > feed->revision ? source->revision : feed->revision;
    return SIZE_MAX;
}

static void on_mirror(struct etcd_listener *listener)
{
    struct etcd_feed *feed = OWNER_OF(listener, struct etcd_feed, listener);

    if (feed->own != NULL || !can_use_mirror(feed) || feed->wanted > feed->revision ||
        skip_others(feed, &feed->memory->mirror.follower) != SIZE_MAX)
        etcd_feed_wake_in(feed, 0);
}

void etcd_feed_start(struct etcd_feed *feed, uint64_t revision)
{
    feed->revision = revision;
    feed->listener.notify = on_mirror;
    list_append(&feed->memory->mirror.listeners, &feed->listener.link);
    etcd_feed_wake_in(feed, 0);
}

static void count_bytes(struct etcd_feed *feed)
{
    feed->memory->n_replayed_bytes += feed->own->store.n_bytes - feed->n_counted;
    feed->n_counted = feed->own->store.n_bytes;
}

static void leave_ledger(struct etcd_feed *feed)
{
    if (feed->own == NULL)
        return;
    etcd_follower_stop(feed->own);
    count_bytes(feed);
    free(feed->own);
    feed->memory->n_on_ledger--;
    feed->own = NULL;
    feed->has_replayed = false;
}

void etcd_feed_stop(struct etcd_feed *feed)
{
    leave_ledger(feed);
    list_remove(&feed->listener.link);
    timer_cancel(&feed->turn);
}

bool etcd_feed_reach(struct etcd_feed *feed, uint64_t revision)
{
    if (feed->revision < revision && feed->wanted < revision) {
        feed->wanted = revision;
        etcd_feed_wake_in(feed, 0);
    }
    return feed->revision >= revision;
}

static bool find_batch(struct etcd_feed *feed, const struct etcd_follower *source,
                       struct etcd_batch *batch)
{
    size_t at = skip_others(feed, source);

    if (at == SIZE_MAX)
        return false;
    batch->changes = &source->store.log[at];
    batch->n = etcd_store_find_change(&source->store, feed->revision + 2) - at;
    batch->whole_at = source->revision;
    return true;
}

/* ---- following the ledger ---- */

static enum etcd_feed_news fail(struct etcd_batch *batch, const struct apm2_error_detail *why)
{
    (void)etcd_error_explain(&batch->error, etcd_error_of_name(why->error), "%s (%s)", why->text,
                             why->error);
    return ETCD_FEED_FAILED;
}

static enum etcd_feed_news join_ledger(struct etcd_feed *feed, uint64_t revision,
                                       struct etcd_batch *batch)
{
    struct apm2_error_detail why;

    leave_ledger(feed);
    feed->memory->n_on_ledger++;
    feed->own = mem_new(1, sizeof(*feed->own));
    *feed->own = (struct etcd_follower){.caller = feed->memory->mirror.follower.caller,
                                        .range = &feed->range,
                                        .wake = feed->wake,
                                        .state = feed->state};
    feed->has_replayed = revision < feed->revision || revision == 0;
    etcd_feed_wake_in(feed, 0);
    return etcd_follower_start(feed->own, revision, &why) ? ETCD_FEED_NOTHING : fail(batch, &why);
}

static enum etcd_feed_news
judge_failure(struct etcd_feed *feed, const struct apm2_error_detail *why, struct etcd_batch *batch)
{
    bool is_pruned = strcmp(why->error, "PRUNED") == 0;
    uint64_t oldest = is_pruned ? apm2_watch_oldest_revision(feed->own->watch) : 0;

    if (oldest > feed->own->revision + 1 && oldest <= feed->revision) /* a replay begins there */
        return join_ledger(feed, oldest - 1, batch);
    batch->oldest_revision = oldest > feed->revision + 1 ? oldest : 0;
    return is_pruned || strcmp(why->error, "HISTORY_CUT") == 0 ? ETCD_FEED_COMPACTED
                                                               : fail(batch, why);
}

void etcd_feed_forget(struct etcd_feed *feed)
{
    if (feed->own == NULL)
        return;
    struct etcd_store *store = &feed->own->store;

    while (store->log_first < store->log_end &&
           store->log[store->log_first]->object.revision <= feed->revision)
        etcd_store_trim(store);
    if (!feed->wants_previous && store->log_first == store->log_end)
        etcd_store_clear(store);
    count_bytes(feed);
}

/* With a mirror, a client that lists again and watches from there needs no replay. */
static enum etcd_feed_news refuse_size(const struct etcd_feed *feed, struct etcd_batch *batch)
{
    (void)etcd_error_explain(&batch->error, ETCD_UNIMPLEMENTED,
                             "without a mirror, one caller's watches with \"prev_kv\" can cover at "
                             "most %u MiB; raise gateway_mirror_memory",
                             ETCD_REPLAY_MIB_MAX);
    return feed->memory->mirror.is_ready ? ETCD_FEED_COMPACTED : ETCD_FEED_FAILED;
}

static enum etcd_feed_news pump(struct etcd_feed *feed, struct etcd_batch *batch)
{
    const struct etcd_mirror *mirror = &feed->memory->mirror;
    uint64_t goal = mirror->is_ready ? mirror->follower.revision : feed->wanted,
             before = feed->own->revision;
    struct apm2_error_detail why;

    etcd_feed_forget(feed);
    /* The first part of a revision is of no use without the rest. */
    feed->own->defers_large = feed->lacks_bulk_room && feed->own->open_until == 0;
    enum etcd_pump result = etcd_follower_pump(feed->own, &why);
    bool has_grown = feed->own->store.n_bytes > feed->n_counted;
    count_bytes(feed);
    if (result == ETCD_PUMP_FAILED)
        return judge_failure(feed, &why, batch);
    if (has_grown && feed->memory->n_replayed_bytes > (size_t)ETCD_REPLAY_MIB_MAX * MIB)
        return refuse_size(feed, batch);
    if (!etcd_follower_has(feed->own, goal))
        etcd_follower_hurry(feed->own, goal);
    if (result == ETCD_PUMP_MORE || feed->own->revision > before || can_use_mirror(feed))
        etcd_feed_wake_in(feed, 0);
    else if (result == ETCD_PUMP_DEFERRED)
        etcd_feed_wake_in(feed, EXCHANGE_BULK_PAUSE_MS);
    /* At once, or every other feed would copy the change before this one has passed it on. */
    return find_batch(feed, feed->own, batch) ? ETCD_FEED_CHANGES : ETCD_FEED_NOTHING;
}

static bool lacks_previous(const struct etcd_batch *batch)
{
    for (size_t i = 0; i < batch->n; i++)
        if (batch->changes[i]->older == NULL && batch->changes[i]->object.n_changes != 1)
            return true;
    return false;
}

enum etcd_feed_news etcd_feed_next(struct etcd_feed *feed, struct etcd_batch *ret_batch)
{
    ret_batch->oldest_revision = 0;
    if (can_use_mirror(feed)) {
        leave_ledger(feed);
        if (!find_batch(feed, &feed->memory->mirror.follower, ret_batch))
            return ETCD_FEED_NOTHING;
    } else if (feed->own == NULL) {
        if (!feed->memory->mirror.is_ready || feed->memory->n_on_ledger < CATCHING_UP_MAX)
            return join_ledger(feed, feed->revision, ret_batch);
        etcd_feed_wake_in(feed, TURN_PAUSE_MS);
        return ETCD_FEED_NOTHING;
    } else {
        enum etcd_feed_news news =
            find_batch(feed, feed->own, ret_batch) ? ETCD_FEED_CHANGES : pump(feed, ret_batch);
        if (news != ETCD_FEED_CHANGES)
            return news;
        if (feed->wants_previous && lacks_previous(ret_batch))
            return feed->has_replayed ? ETCD_FEED_COMPACTED : join_ledger(feed, 0, ret_batch);
    }
    feed->revision++;
    return ETCD_FEED_CHANGES;
}
