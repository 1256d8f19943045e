#include "services/gateway/etcd/steps/etcd_feed.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"
#include "services/gateway/server/exchange.h"

/* In one call, so many changes outside the range are passed over. */
constexpr unsigned SKIPPED_MAX = 4096;
/* Each feed on the ledger holds its own copy of a change. Those that catch up take turns. */
constexpr unsigned CATCHING_UP_MAX = 16;
constexpr unsigned TURN_PAUSE_MS = 50;
/* A shared replay reads the changes of all keys, which is worth it only for so many feeds. */
constexpr unsigned SHARING_MIN = 128;
constexpr unsigned PAUSE_PATIENCE_MS = 2000;
constexpr unsigned RETRY_MS = 1000;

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

/* ---- feeds that wait ---- */

static struct etcd_feed *feed_of(struct list_link *link)
{
    return OWNER_OF(link, struct etcd_feed, link);
}

static void wake_first(struct list *feeds, uint32_t n)
{
    for (; n > 0 && feeds->first != nullptr; n--) {
        etcd_feed_wake_in(feed_of(feeds->first), 0);
        list_remove(feeds->first);
    }
}

static void share_replay(struct etcd_feeds *feeds)
{
    uint64_t oldest = UINT64_MAX;
    uint32_t n = 0;

    for (struct list_link *link = feeds->queued.first; link != nullptr; link = link->next) {
        const struct etcd_feed *feed = feed_of(link);
        if (feed->needs_own || feed->revision + 1 < feeds->replay.oldest_revision)
            continue;
        oldest = feed->revision < oldest ? feed->revision : oldest;
        n++;
    }
    if (n < SHARING_MIN)
        return;
    etcd_replay_start(&feeds->replay, oldest);
    wake_first(&feeds->queued, UINT32_MAX);
}

static void serve_queue(void *state);

static void serve_queue_in(struct etcd_memory *memory, uint64_t delay_ms)
{
    if (memory->feeds.queued.first != nullptr)
        timer_start(&memory->feeds.turn, memory->mirror.follower.caller, delay_ms, serve_queue,
                    memory);
}

static void serve_queue(void *state)
{
    struct etcd_memory *memory = state;
    struct etcd_feeds *feeds = &memory->feeds;
    const bool has_place = feeds->n_on_ledger < CATCHING_UP_MAX;

    if (!etcd_mirror_is_loading(&memory->mirror) && etcd_replay_claim_start(&feeds->replay))
        share_replay(feeds);
    if (has_place)
        wake_first(&feeds->queued, CATCHING_UP_MAX - feeds->n_on_ledger);
    serve_queue_in(memory, has_place ? 0 : TURN_PAUSE_MS);
}

static void on_mirror(struct etcd_listener *listener)
{
    struct etcd_memory *memory = OWNER_OF(listener, struct etcd_memory, feeds.listener);
    struct etcd_feeds *feeds = &memory->feeds;
    const bool is_ready = memory->mirror.is_ready,
               is_loading = etcd_mirror_is_loading(&memory->mirror);
    const bool has_changed = is_ready != feeds->was_ready || is_loading != feeds->was_loading;

    feeds->was_ready = is_ready;
    feeds->was_loading = is_loading;
    if (is_ready)
        etcd_hub_advance(&feeds->hub);
    else
        etcd_hub_wake_all(&feeds->hub);
    for (struct list_link *link = feeds->on_ledger.first; link != nullptr; link = link->next)
        etcd_feed_wake_in(feed_of(link), 0);
    if (has_changed)
        wake_first(&feeds->queued, UINT32_MAX);
    if (has_changed || !is_loading)
        wake_first(&feeds->postponed, UINT32_MAX);
}

static void on_woken(struct etcd_sleeper *sleeper, uint64_t revision)
{
    struct etcd_feed *feed = OWNER_OF(sleeper, struct etcd_feed, sleeper);

    feed->revision = revision > feed->revision ? revision : feed->revision;
    etcd_feed_wake_in(feed, 0);
}

/* Brings the revision of a sleeping feed up to date, or wakes it. */
static void consult_hub(struct etcd_feed *feed)
{
    if (feed->sleeper.hub != nullptr)
        etcd_hub_advance(feed->sleeper.hub);
    if (feed->sleeper.hub == nullptr)
        return;
    if (feed->revision < feed->sleeper.hub->revision)
        feed->revision = feed->sleeper.hub->revision;
    etcd_hub_set_alarm(feed->sleeper.hub, feed->wanted);
}

/* ---- start and stop ---- */

static void open_feeds(struct etcd_feeds *feeds, struct etcd_mirror *mirror)
{
    feeds->hub = (struct etcd_hub){
        .source = &mirror->follower, .wake = on_woken, .sleepers.random = apm2_nonce()};
    feeds->replay = (struct etcd_replay){.mirror = mirror, .hub = feeds->hub};
    feeds->listener.notify = on_mirror;
    list_append(&mirror->listeners, &feeds->listener.link);
    on_mirror(&feeds->listener);
}

void etcd_feeds_close(struct etcd_feeds *feeds)
{
    etcd_replay_stop(&feeds->replay);
    list_remove(&feeds->listener.link);
    timer_cancel(&feeds->turn);
}

void etcd_feed_start(struct etcd_feed *feed, uint64_t revision)
{
    if (feed->memory->feeds.listener.notify == nullptr)
        open_feeds(&feed->memory->feeds, &feed->memory->mirror);
    feed->revision = revision;
    feed->is_started = true;
    etcd_feed_wake_in(feed, 0);
}

static void count_bytes(struct etcd_feed *feed)
{
    feed->memory->feeds.n_replayed_bytes += feed->own->store.n_bytes - feed->n_counted;
    feed->n_counted = feed->own->store.n_bytes;
}

static void leave_ledger(struct etcd_feed *feed)
{
    if (feed->own == nullptr)
        return;
    etcd_follower_stop(feed->own);
    count_bytes(feed);
    free(feed->own);
    feed->memory->feeds.n_on_ledger--;
    list_remove(&feed->link);
    serve_queue_in(feed->memory, 0);
    feed->own = nullptr;
    feed->has_replayed = false;
}

void etcd_feed_stop(struct etcd_feed *feed)
{
    leave_ledger(feed);
    etcd_hub_remove(&feed->sleeper);
    list_remove(&feed->link);
    feed->is_started = feed->is_paused = false;
    timer_cancel(&feed->pause);
    timer_cancel(&feed->turn);
}

/* Without a mirror, earlier values could not be had again once the ledger is pruned. */
static void on_long_pause(void *state)
{
    struct etcd_feed *feed = state;

    feed->is_paused = false;
    if (!feed->wants_previous || feed->memory->mirror.is_ready)
        leave_ledger(feed);
}

void etcd_feed_pause(struct etcd_feed *feed)
{
    if (feed->own == nullptr || feed->is_paused)
        return;
    feed->is_paused = true;
    timer_start(&feed->pause, feed->own->caller, PAUSE_PATIENCE_MS, on_long_pause, feed);
}

bool etcd_feed_reach(struct etcd_feed *feed, uint64_t revision)
{
    consult_hub(feed);
    if (feed->is_started && feed->revision < revision && feed->wanted < revision) {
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

static enum etcd_feed_news fail(struct etcd_feed *feed, struct etcd_batch *batch,
                                const struct apm2_error_detail *why)
{
    if (etcd_error_is_passing(why->error)) {
        LOG_WARN("watch_delayed", F_STR("caller", caller_name(feed->own->caller)),
                 F_STR("detail", why->text));
        leave_ledger(feed);
        etcd_feed_wake_in(feed, RETRY_MS);
        return ETCD_FEED_NOTHING;
    }
    (void)etcd_error_explain(&batch->error, etcd_error_of_name(why->error), "%s (%s)", why->text,
                             why->error);
    return ETCD_FEED_FAILED;
}

static enum etcd_feed_news join_ledger(struct etcd_feed *feed, uint64_t revision,
                                       struct etcd_batch *batch)
{
    struct apm2_error_detail why;

    leave_ledger(feed);
    feed->memory->feeds.n_on_ledger++;
    list_append(&feed->memory->feeds.on_ledger, &feed->link);
    feed->own = mem_new(1, sizeof(*feed->own));
    *feed->own = (struct etcd_follower){.caller = feed->memory->mirror.follower.caller,
                                        .range = &feed->range,
                                        .wake = feed->wake,
                                        .state = feed->state};
    feed->has_replayed = revision < feed->revision || revision == 0;
    etcd_feed_wake_in(feed, 0);
    return etcd_follower_start(feed->own, revision, &why) ? ETCD_FEED_NOTHING
                                                          : fail(feed, batch, &why);
}

static enum etcd_feed_news
judge_failure(struct etcd_feed *feed, const struct apm2_error_detail *why, struct etcd_batch *batch)
{
    bool is_pruned = apm_err_named(why->error) == APM_ERR_PRUNED;
    uint64_t oldest = is_pruned ? apm2_watch_oldest_revision(feed->own->watch) : 0;

    if (oldest > feed->own->revision + 1 && oldest <= feed->revision) /* a replay begins there */
        return join_ledger(feed, oldest - 1, batch);
    batch->oldest_revision = oldest > feed->revision + 1 ? oldest : 0;
    return is_pruned || apm_err_named(why->error) == APM_ERR_HISTORY_CUT ? ETCD_FEED_COMPACTED
                                                                         : fail(feed, batch, why);
}

void etcd_feed_forget(struct etcd_feed *feed)
{
    if (feed->own == nullptr)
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

    if (!mirror->is_ready && goal < feed->memory->feeds.replay.follower.store.floor)
        goal = feed->memory->feeds.replay.follower.store.floor;
    etcd_feed_forget(feed);
    /* The first part of a revision is of no use without the rest. */
    feed->own->defers_large = feed->lacks_bulk_room && feed->own->open_until == 0;
    enum etcd_pump result = etcd_follower_pump(feed->own, &why);
    bool has_grown = feed->own->store.n_bytes > feed->n_counted;
    count_bytes(feed);
    if (result == ETCD_PUMP_FAILED)
        return judge_failure(feed, &why, batch);
    if (has_grown && feed->memory->feeds.n_replayed_bytes > (size_t)ETCD_REPLAY_MIB_MAX * MIB)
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

static bool lacks_previous(const struct etcd_feed *feed, const struct etcd_batch *batch)
{
    for (size_t i = 0; i < batch->n && feed->wants_previous; i++)
        if (etcd_range_has(&feed->range, batch->changes[i]->object.name) &&
            batch->changes[i]->older == nullptr && batch->changes[i]->object.n_changes != 1)
            return true;
    return false;
}

static enum etcd_feed_news read_own(struct etcd_feed *feed, struct etcd_batch *batch)
{
    const enum etcd_feed_news news =
        find_batch(feed, feed->own, batch) ? ETCD_FEED_CHANGES : pump(feed, batch);

    if (news != ETCD_FEED_CHANGES || !lacks_previous(feed, batch))
        return news;
    return feed->has_replayed ? ETCD_FEED_COMPACTED : join_ledger(feed, 0, batch);
}

/* ---- the choice of a source ---- */

static enum etcd_feed_news read_shared(struct etcd_feed *feed, struct etcd_hub *hub,
                                       struct etcd_batch *batch)
{
    leave_ledger(feed);
    list_remove(&feed->link);
    if (find_batch(feed, hub->source, batch))
        return ETCD_FEED_CHANGES;
    if (feed->revision >= hub->source->revision) {
        etcd_hub_add(hub, &feed->sleeper, &feed->range);
        etcd_hub_set_alarm(hub, feed->wanted);
    }
    return ETCD_FEED_NOTHING;
}

static enum etcd_feed_news read_replay(struct etcd_feed *feed, struct etcd_batch *batch)
{
    struct etcd_replay *replay = &feed->memory->feeds.replay;

    replay->read_ms = clock_mono_ms();
    if (read_shared(feed, &replay->hub, batch) == ETCD_FEED_NOTHING)
        return ETCD_FEED_NOTHING;
    feed->needs_own = lacks_previous(feed, batch);
    if (feed->needs_own)
        etcd_feed_wake_in(feed, 0);
    return feed->needs_own ? ETCD_FEED_NOTHING : ETCD_FEED_CHANGES;
}

static enum etcd_feed_news ask_for_ledger(struct etcd_feed *feed, struct etcd_batch *batch)
{
    const struct etcd_mirror *mirror = &feed->memory->mirror;
    struct etcd_feeds *feeds = &feed->memory->feeds;

    if (!mirror->is_ready && !etcd_mirror_is_loading(mirror)) {
        if (feeds->n_on_ledger >= SHARING_MIN && feeds->synced != 0 &&
            etcd_replay_claim_start(&feeds->replay))
            etcd_replay_start(&feeds->replay, feeds->synced);
    } else if (feeds->n_on_ledger >= CATCHING_UP_MAX) {
        if (feed->link.list != &feeds->queued)
            list_append(&feeds->queued, &feed->link);
        if (feeds->queued.first == &feed->link)
            serve_queue_in(feed->memory, TURN_PAUSE_MS);
        return ETCD_FEED_NOTHING;
    }
    return join_ledger(feed, feed->revision, batch);
}

static enum etcd_feed_news read_any(struct etcd_feed *feed, struct etcd_batch *batch)
{
    struct etcd_feeds *feeds = &feed->memory->feeds;

    if (can_use_mirror(feed)) {
        feed->needs_own = false;
        return read_shared(feed, &feeds->hub, batch);
    }
    if (feed->wants_previous && etcd_mirror_is_loading(&feed->memory->mirror)) {
        leave_ledger(feed);
        list_append(&feeds->postponed, &feed->link);
        return ETCD_FEED_NOTHING;
    }
    if (feed->own != nullptr && (feed->wants_previous || feed->memory->mirror.is_ready))
        return read_own(feed, batch);
    if (!feed->needs_own && etcd_replay_covers(&feeds->replay, feed->revision))
        return read_replay(feed, batch);
    return feed->own != nullptr ? read_own(feed, batch) : ask_for_ledger(feed, batch);
}

enum etcd_feed_outlook etcd_feed_outlook(const struct etcd_feed *feed, uint64_t revision)
{
    const struct etcd_mirror *mirror = &feed->memory->mirror;

    if (!etcd_mirror_is_loading(mirror) ||
        (mirror->is_ready && revision >= mirror->follower.store.floor))
        return ETCD_FEED_UNAFFECTED;
    return feed->wants_previous ||
                   (!mirror->is_ready && feed->memory->feeds.n_on_ledger >= CATCHING_UP_MAX)
               ? ETCD_FEED_SILENT
               : ETCD_FEED_ON_LEDGER;
}

bool etcd_feed_awaits_load(const struct etcd_feed *feed)
{
    const struct etcd_feeds *feeds = &feed->memory->feeds;

    return feed->link.list == &feeds->postponed ||
           (feed->link.list == &feeds->queued && !feed->memory->mirror.is_ready);
}

enum etcd_feed_news etcd_feed_next(struct etcd_feed *feed, struct etcd_batch *ret_batch)
{
    ret_batch->oldest_revision = 0;
    feed->is_paused = false;
    timer_cancel(&feed->pause);
    consult_hub(feed);
    if (feed->sleeper.hub != nullptr)
        return ETCD_FEED_NOTHING;
    const enum etcd_feed_news news = read_any(feed, ret_batch);
    feed->revision += news == ETCD_FEED_CHANGES;
    return news;
}
