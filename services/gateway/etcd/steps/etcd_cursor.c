/* Chooses the source of each cursor, and reads the next revision from it. It also limits how many
 * of a caller's cursors follow the ledger at once. etcd_cursor.h describes the states. */
#include "services/gateway/etcd/steps/etcd_cursor.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"
#include "services/gateway/server/exchange.h"

/* One call skips about this many changes outside the range, and then yields to the event loop. */
constexpr unsigned SKIPPED_MAX = 4096;
/* Each cursor on the ledger holds its own copy of a change, so only this many of a caller's cursors
 * catch up with the mirror at once. The others are queued. */
constexpr unsigned CATCHING_UP_MAX = 16;
/* How often the queue is checked while that many are catching up. */
constexpr unsigned TURN_PAUSE_MS = 50;
/* A shared replay reads the changes of all keys, which pays off only for this many cursors. */
constexpr unsigned SHARING_MIN = 128;
constexpr unsigned PAUSE_PATIENCE_MS = 2000; /* a cursor that is paused longer frees its follower */
constexpr unsigned RETRY_MS = 1000;          /* the pause after a transient error of a follower */

void etcd_cursor_wake_in(struct etcd_cursor *cursor, uint64_t delay_ms)
{
    timer_start(&cursor->wake_timer, cursor->memory->mirror.follower.caller, delay_ms, cursor->wake,
                cursor->state);
}

static bool can_use_mirror(const struct etcd_cursor *cursor)
{
    return cursor->memory->mirror.is_ready &&
           cursor->revision >= cursor->memory->mirror.follower.store.floor;
}

/* Advances the cursor to just before the next revision that changes its range, and returns the
 * log's index of the first such change. Returns SIZE_MAX at the end of the log, or when it yields.
 * It yields only on entering a new revision, so that each call makes progress. */
static size_t skip_others(struct etcd_cursor *cursor, const struct etcd_follower *source)
{
    const struct etcd_store *store = &source->store;
    size_t first = etcd_store_find_change(store, cursor->revision + 1);

    for (size_t at = first;
         at < store->log_end && store->log[at]->object.revision <= source->revision; at++) {
        const struct apm2_object *object = &store->log[at]->object;
        bool is_new_revision = object->revision - 1 > cursor->revision;
        cursor->revision = object->revision - 1;
        if (etcd_range_has(&cursor->range, object->name))
            return at;
        if (is_new_revision && at - first > SKIPPED_MAX) {
            etcd_cursor_wake_in(cursor, 0);
            return SIZE_MAX;
        }
    }
    cursor->revision = source->revision > cursor->revision ? source->revision : cursor->revision;
    return SIZE_MAX;
}

/* ---- cursors that wait ---- */

static struct etcd_cursor *cursor_of(struct list_link *link)
{
    return OWNER_OF(link, struct etcd_cursor, link);
}

static void wake_first(struct list *cursors, uint32_t n)
{
    for (; n > 0 && cursors->first != nullptr; n--) {
        etcd_cursor_wake_in(cursor_of(cursors->first), 0);
        list_remove(cursors->first);
    }
}

/* Starts the replay if enough queued cursors could use it, at the oldest revision among them.
 * Cursors that need changes which the validators have pruned do not count. */
static void share_replay(struct etcd_cursors *cursors)
{
    uint64_t oldest = UINT64_MAX;
    uint32_t n = 0;

    for (struct list_link *link = cursors->queued.first; link != nullptr; link = link->next) {
        const struct etcd_cursor *cursor = cursor_of(link);
        if (cursor->needs_own || cursor->revision + 1 < cursors->replay.oldest_revision)
            continue;
        oldest = cursor->revision < oldest ? cursor->revision : oldest;
        n++;
    }
    if (n < SHARING_MIN)
        return;
    etcd_replay_start(&cursors->replay, oldest);
    wake_first(&cursors->queued, UINT32_MAX);
}

static void serve_queue(void *state);

static void serve_queue_in(struct etcd_memory *memory, uint64_t delay_ms)
{
    if (memory->cursors.queued.first != nullptr)
        timer_start(&memory->cursors.turn, memory->mirror.follower.caller, delay_ms, serve_queue,
                    memory);
}

/* Starts a replay for the queued cursors if that pays off, and wakes as many of them as may join
 * the ledger now. It repeats until the queue is empty. */
static void serve_queue(void *state)
{
    struct etcd_memory *memory = state;
    struct etcd_cursors *cursors = &memory->cursors;
    const bool has_place = cursors->n_on_ledger < CATCHING_UP_MAX;

    if (!etcd_mirror_is_loading(&memory->mirror) && etcd_replay_claim_start(&cursors->replay))
        share_replay(cursors);
    if (has_place)
        wake_first(&cursors->queued, CATCHING_UP_MAX - cursors->n_on_ledger);
    serve_queue_in(memory, has_place ? 0 : TURN_PAUSE_MS);
}

/* Runs whenever the mirror has changed, and wakes the cursors that may now have something to read
 * or a better source. */
static void on_mirror(struct etcd_listener *listener)
{
    struct etcd_memory *memory = OWNER_OF(listener, struct etcd_memory, cursors.listener);
    struct etcd_cursors *cursors = &memory->cursors;
    const bool is_ready = memory->mirror.is_ready,
               is_loading = etcd_mirror_is_loading(&memory->mirror);
    const bool has_changed = is_ready != cursors->was_ready || is_loading != cursors->was_loading;

    cursors->was_ready = is_ready;
    cursors->was_loading = is_loading;
    if (is_ready)
        etcd_hub_advance(&cursors->hub);
    else
        etcd_hub_wake_all(&cursors->hub);
    for (struct list_link *link = cursors->on_ledger.first; link != nullptr; link = link->next)
        etcd_cursor_wake_in(cursor_of(link), 0);
    if (has_changed)
        wake_first(&cursors->queued, UINT32_MAX);
    if (has_changed || !is_loading)
        wake_first(&cursors->postponed, UINT32_MAX);
}

/* The hub has woken the cursor. No change up to `revision` has touched its range. */
static void on_woken(struct etcd_sleeper *sleeper, uint64_t revision)
{
    struct etcd_cursor *cursor = OWNER_OF(sleeper, struct etcd_cursor, sleeper);

    cursor->revision = revision > cursor->revision ? revision : cursor->revision;
    etcd_cursor_wake_in(cursor, 0);
}

/* Brings the revision of a sleeping cursor up to date, or wakes it if its range has changed. */
static void consult_hub(struct etcd_cursor *cursor)
{
    if (cursor->sleeper.hub != nullptr)
        etcd_hub_advance(cursor->sleeper.hub);
    if (cursor->sleeper.hub == nullptr) /* it was awake, or the hub has just woken it */
        return;
    if (cursor->revision < cursor->sleeper.hub->revision)
        cursor->revision = cursor->sleeper.hub->revision;
    etcd_hub_set_alarm(cursor->sleeper.hub, cursor->wanted);
}

/* ---- start and stop ---- */

/* Sets up what a caller's cursors share, when the first one starts. The replay's hub begins as a
 * copy of the mirror's empty hub, and gets its own source when the replay starts. */
static void open_cursors(struct etcd_cursors *cursors, struct etcd_mirror *mirror)
{
    cursors->hub = (struct etcd_hub){
        .source = &mirror->follower, .wake = on_woken, .sleepers.random = apm2_nonce()};
    cursors->replay = (struct etcd_replay){.mirror = mirror, .hub = cursors->hub};
    cursors->listener.notify = on_mirror;
    list_append(&mirror->listeners, &cursors->listener.link);
    on_mirror(&cursors->listener);
}

void etcd_cursors_close(struct etcd_cursors *cursors)
{
    etcd_replay_stop(&cursors->replay);
    list_remove(&cursors->listener.link);
    timer_cancel(&cursors->turn);
}

void etcd_cursor_start(struct etcd_cursor *cursor, uint64_t revision)
{
    if (cursor->memory->cursors.listener.notify == nullptr)
        open_cursors(&cursor->memory->cursors, &cursor->memory->mirror);
    cursor->revision = revision;
    cursor->is_started = true;
    etcd_cursor_wake_in(cursor, 0);
}

/* Updates the caller's total with the growth or shrinkage of this cursor's own store. */
static void count_bytes(struct etcd_cursor *cursor)
{
    cursor->memory->cursors.n_replayed_bytes += cursor->own->store.n_bytes - cursor->n_counted;
    cursor->n_counted = cursor->own->store.n_bytes;
}

static void leave_ledger(struct etcd_cursor *cursor)
{
    if (cursor->own == nullptr)
        return;
    etcd_follower_stop(cursor->own);
    count_bytes(cursor);
    free(cursor->own);
    cursor->memory->cursors.n_on_ledger--;
    list_remove(&cursor->link);
    serve_queue_in(cursor->memory, 0);
    cursor->own = nullptr;
    cursor->has_replayed = false;
}

void etcd_cursor_stop(struct etcd_cursor *cursor)
{
    leave_ledger(cursor);
    etcd_hub_remove(&cursor->sleeper);
    list_remove(&cursor->link);
    cursor->is_started = cursor->is_paused = false;
    timer_cancel(&cursor->pause);
    timer_cancel(&cursor->wake_timer);
}

/* Frees the follower of a cursor that has been paused for long. Without a mirror, a cursor that
 * needs previous values keeps its follower, because it could not get those values again once the
 * ledger is pruned. */
static void on_long_pause(void *state)
{
    struct etcd_cursor *cursor = state;

    cursor->is_paused = false;
    if (!cursor->wants_previous || cursor->memory->mirror.is_ready)
        leave_ledger(cursor);
}

void etcd_cursor_pause(struct etcd_cursor *cursor)
{
    if (cursor->own == nullptr || cursor->is_paused)
        return;
    cursor->is_paused = true;
    timer_start(&cursor->pause, cursor->own->caller, PAUSE_PATIENCE_MS, on_long_pause, cursor);
}

bool etcd_cursor_reach(struct etcd_cursor *cursor, uint64_t revision)
{
    consult_hub(cursor);
    if (cursor->is_started && cursor->revision < revision && cursor->wanted < revision) {
        cursor->wanted = revision;
        etcd_cursor_wake_in(cursor, 0);
    }
    return cursor->revision >= revision;
}

/* Fills the batch with the next revision that changes the range. Returns false if it finds none. */
static bool find_batch(struct etcd_cursor *cursor, const struct etcd_follower *source,
                       struct etcd_batch *batch)
{
    size_t at = skip_others(cursor, source);

    if (at == SIZE_MAX)
        return false;
    batch->changes = &source->store.log[at];
    /* The batch's revision is cursor->revision + 1, so it ends where the next revision begins. */
    batch->n = etcd_store_find_change(&source->store, cursor->revision + 2) - at;
    batch->whole_at = source->revision;
    return true;
}

/* ---- following the ledger ---- */

/* Handles an error of the cursor's own follower. After a transient one the cursor tries again. */
static enum etcd_cursor_status fail(struct etcd_cursor *cursor, struct etcd_batch *batch,
                                    const struct apm2_error_detail *why)
{
    if (etcd_error_is_passing(why->error)) {
        LOG_WARN("watch_delayed", F_STR("caller", caller_name(cursor->own->caller)),
                 F_STR("detail", why->text));
        leave_ledger(cursor);
        etcd_cursor_wake_in(cursor, RETRY_MS);
        return ETCD_CURSOR_NOTHING;
    }
    (void)etcd_error_explain(&batch->error, etcd_error_of_name(why->error), "%s (%s)", why->text,
                             why->error);
    return ETCD_CURSOR_FAILED;
}

/* Gives the cursor a new follower of its own, which reads the changes after `revision`. That is the
 * cursor's revision, or an earlier one if the follower has to collect previous values. */
static enum etcd_cursor_status join_ledger(struct etcd_cursor *cursor, uint64_t revision,
                                           struct etcd_batch *batch)
{
    struct apm2_error_detail why;

    leave_ledger(cursor);
    cursor->memory->cursors.n_on_ledger++;
    list_append(&cursor->memory->cursors.on_ledger, &cursor->link);
    cursor->own = mem_new(1, sizeof(*cursor->own));
    *cursor->own = (struct etcd_follower){.caller = cursor->memory->mirror.follower.caller,
                                          .range = &cursor->range,
                                          .wake = cursor->wake,
                                          .state = cursor->state};
    cursor->has_replayed = revision < cursor->revision || revision == 0;
    etcd_cursor_wake_in(cursor, 0);
    return etcd_follower_start(cursor->own, revision, &why) ? ETCD_CURSOR_NOTHING
                                                            : fail(cursor, batch, &why);
}

static enum etcd_cursor_status judge_failure(struct etcd_cursor *cursor,
                                             const struct apm2_error_detail *why,
                                             struct etcd_batch *batch)
{
    bool is_pruned = apm_err_named(why->error) == APM_ERR_PRUNED;
    uint64_t oldest = is_pruned ? apm2_watch_oldest_revision(cursor->own->watch) : 0;

    /* The follower has gone back for previous values, into history that is pruned. The cursor's own
     * position is not pruned, so start again at the oldest revision that the validators have. */
    if (oldest > cursor->own->revision + 1 && oldest <= cursor->revision)
        return join_ledger(cursor, oldest - 1, batch);
    batch->oldest_revision = oldest > cursor->revision + 1 ? oldest : 0;
    return is_pruned || apm_err_named(why->error) == APM_ERR_HISTORY_CUT ? ETCD_CURSOR_COMPACTED
                                                                         : fail(cursor, batch, why);
}

void etcd_cursor_forget(struct etcd_cursor *cursor)
{
    if (cursor->own == nullptr)
        return;
    struct etcd_store *store = &cursor->own->store;

    while (store->log_first < store->log_end &&
           store->log[store->log_first]->object.revision <= cursor->revision)
        etcd_store_trim(store);
    /* Trimming keeps each key's latest version, which is needed only as a previous value. */
    if (!cursor->wants_previous && store->log_first == store->log_end)
        etcd_store_clear(store);
    count_bytes(cursor);
}

/* The caller's cursors exceed ETCD_REPLAY_MIB_MAX. With a mirror, the watch ends as compacted: the
 * client then lists the keys again, and its new watch can use the mirror. */
static enum etcd_cursor_status refuse_size(const struct etcd_cursor *cursor,
                                           struct etcd_batch *batch)
{
    (void)etcd_error_explain(&batch->error, ETCD_UNIMPLEMENTED,
                             "without a mirror, one caller's watches with \"prev_kv\" can cover at "
                             "most %u MiB; raise gateway_mirror_memory",
                             ETCD_REPLAY_MIB_MAX);
    return cursor->memory->mirror.is_ready ? ETCD_CURSOR_COMPACTED : ETCD_CURSOR_FAILED;
}

/* Moves more changes from the ledger into the cursor's own store, and returns the next batch if
 * there is one. The follower is urged on to `goal`: the mirror's revision, or without a mirror the
 * revision that the owner wants, but at least the replay's floor, from which on the cursor could
 * use the replay. */
static enum etcd_cursor_status pump(struct etcd_cursor *cursor, struct etcd_batch *batch)
{
    const struct etcd_mirror *mirror = &cursor->memory->mirror;
    uint64_t goal = mirror->is_ready ? mirror->follower.revision : cursor->wanted,
             before = cursor->own->revision;
    struct apm2_error_detail why;

    if (!mirror->is_ready && goal < cursor->memory->cursors.replay.follower.store.floor)
        goal = cursor->memory->cursors.replay.follower.store.floor;
    etcd_cursor_forget(cursor);
    /* While the owner has no bulk room, a large change stays in libapm2. That does not apply once a
     * part of a revision has arrived (`open_until`), because the part is useless without the
     * rest. */
    cursor->own->defers_large = cursor->lacks_bulk_room && cursor->own->open_until == 0;
    enum etcd_pump result = etcd_follower_pump(cursor->own, &why);
    bool has_grown = cursor->own->store.n_bytes > cursor->n_counted;
    count_bytes(cursor);
    if (result == ETCD_PUMP_FAILED)
        return judge_failure(cursor, &why, batch);
    if (has_grown && cursor->memory->cursors.n_replayed_bytes > (size_t)ETCD_REPLAY_MIB_MAX * MIB)
        return refuse_size(cursor, batch);
    if (!etcd_follower_has(cursor->own, goal))
        etcd_follower_hurry(cursor->own, goal);
    if (result == ETCD_PUMP_MORE || cursor->own->revision > before || can_use_mirror(cursor))
        etcd_cursor_wake_in(cursor, 0);
    else if (result == ETCD_PUMP_DEFERRED)
        etcd_cursor_wake_in(cursor, EXCHANGE_BULK_PAUSE_MS);
    /* The batch is returned at once. Otherwise all other cursors would copy the change before this
     * one has sent and freed it. */
    return find_batch(cursor, cursor->own, batch) ? ETCD_CURSOR_CHANGES : ETCD_CURSOR_NOTHING;
}

/* True if the cursor wants previous values, and the store lacks one for a change in the range. A
 * change that creates its key (`n_changes` is 1) has no previous value. */
static bool lacks_previous(const struct etcd_cursor *cursor, const struct etcd_batch *batch)
{
    for (size_t i = 0; i < batch->n && cursor->wants_previous; i++)
        if (etcd_range_has(&cursor->range, batch->changes[i]->object.name) &&
            batch->changes[i]->older == nullptr && batch->changes[i]->object.n_changes != 1)
            return true;
    return false;
}

/* Reads from the cursor's own follower. If a previous value is missing, the follower starts again
 * from revision 0, but only once. */
static enum etcd_cursor_status read_own(struct etcd_cursor *cursor, struct etcd_batch *batch)
{
    const enum etcd_cursor_status status =
        find_batch(cursor, cursor->own, batch) ? ETCD_CURSOR_CHANGES : pump(cursor, batch);

    if (status != ETCD_CURSOR_CHANGES || !lacks_previous(cursor, batch))
        return status;
    return cursor->has_replayed ? ETCD_CURSOR_COMPACTED : join_ledger(cursor, 0, batch);
}

/* ---- the choice of a source ---- */

/* Reads from the hub's source, which is the mirror or the replay. At the end of that source's log,
 * the cursor goes to sleep in the hub. */
static enum etcd_cursor_status read_shared(struct etcd_cursor *cursor, struct etcd_hub *hub,
                                           struct etcd_batch *batch)
{
    leave_ledger(cursor);
    list_remove(&cursor->link);
    if (find_batch(cursor, hub->source, batch))
        return ETCD_CURSOR_CHANGES;
    if (cursor->revision >= hub->source->revision) {
        etcd_hub_add(hub, &cursor->sleeper, &cursor->range);
        etcd_hub_set_alarm(hub, cursor->wanted);
    }
    return ETCD_CURSOR_NOTHING;
}

static enum etcd_cursor_status read_replay(struct etcd_cursor *cursor, struct etcd_batch *batch)
{
    struct etcd_replay *replay = &cursor->memory->cursors.replay;

    replay->read_ms = clock_mono_ms();
    if (read_shared(cursor, &replay->hub, batch) == ETCD_CURSOR_NOTHING)
        return ETCD_CURSOR_NOTHING;
    cursor->needs_own = lacks_previous(cursor, batch);
    if (cursor->needs_own)
        etcd_cursor_wake_in(cursor, 0);
    return cursor->needs_own ? ETCD_CURSOR_NOTHING : ETCD_CURSOR_CHANGES;
}

/* Puts the cursor on the ledger, or queues it. If no mirror exists or is loading, nothing is
 * queued, because the cursors ahead would never move on to a mirror. Instead, once many are on the
 * ledger, a replay starts at the revision of a recent sync, and they can move to that. */
static enum etcd_cursor_status ask_for_ledger(struct etcd_cursor *cursor, struct etcd_batch *batch)
{
    const struct etcd_mirror *mirror = &cursor->memory->mirror;
    struct etcd_cursors *cursors = &cursor->memory->cursors;

    if (!mirror->is_ready && !etcd_mirror_is_loading(mirror)) {
        if (cursors->n_on_ledger >= SHARING_MIN && cursors->synced != 0 &&
            etcd_replay_claim_start(&cursors->replay))
            etcd_replay_start(&cursors->replay, cursors->synced);
    } else if (cursors->n_on_ledger >= CATCHING_UP_MAX) {
        if (cursor->link.list != &cursors->queued)
            list_append(&cursors->queued, &cursor->link);
        if (cursors->queued.first == &cursor->link)
            serve_queue_in(cursor->memory, TURN_PAUSE_MS);
        return ETCD_CURSOR_NOTHING;
    }
    return join_ledger(cursor, cursor->revision, batch);
}

/* Chooses the source: the mirror if possible, then the replay, then a follower of the cursor's own.
 * A cursor that has a follower keeps it in preference to the replay if it needs the previous values
 * in it, or is catching up with the mirror. */
static enum etcd_cursor_status read_any(struct etcd_cursor *cursor, struct etcd_batch *batch)
{
    struct etcd_cursors *cursors = &cursor->memory->cursors;

    if (can_use_mirror(cursor)) {
        cursor->needs_own = false;
        return read_shared(cursor, &cursors->hub, batch);
    }
    if (cursor->wants_previous && etcd_mirror_is_loading(&cursor->memory->mirror)) {
        leave_ledger(cursor);
        list_append(&cursors->postponed, &cursor->link);
        return ETCD_CURSOR_NOTHING;
    }
    if (cursor->own != nullptr && (cursor->wants_previous || cursor->memory->mirror.is_ready))
        return read_own(cursor, batch);
    if (!cursor->needs_own && etcd_replay_covers(&cursors->replay, cursor->revision))
        return read_replay(cursor, batch);
    return cursor->own != nullptr ? read_own(cursor, batch) : ask_for_ledger(cursor, batch);
}

enum etcd_cursor_outlook etcd_cursor_outlook(const struct etcd_cursor *cursor, uint64_t revision)
{
    const struct etcd_mirror *mirror = &cursor->memory->mirror;

    if (!etcd_mirror_is_loading(mirror) ||
        (mirror->is_ready && revision >= mirror->follower.store.floor))
        return ETCD_CURSOR_UNAFFECTED;
    return cursor->wants_previous ||
                   (!mirror->is_ready && cursor->memory->cursors.n_on_ledger >= CATCHING_UP_MAX)
               ? ETCD_CURSOR_SILENT
               : ETCD_CURSOR_ON_LEDGER;
}

bool etcd_cursor_awaits_load(const struct etcd_cursor *cursor)
{
    const struct etcd_cursors *cursors = &cursor->memory->cursors;

    return cursor->link.list == &cursors->postponed ||
           (cursor->link.list == &cursors->queued && !cursor->memory->mirror.is_ready);
}

enum etcd_cursor_status etcd_cursor_next(struct etcd_cursor *cursor, struct etcd_batch *ret_batch)
{
    ret_batch->oldest_revision = 0;
    cursor->is_paused = false;
    timer_cancel(&cursor->pause);
    consult_hub(cursor);
    if (cursor->sleeper.hub != nullptr)
        return ETCD_CURSOR_NOTHING;
    const enum etcd_cursor_status status = read_any(cursor, ret_batch);
    cursor->revision += status == ETCD_CURSOR_CHANGES;
    return status;
}
