#include "services/gateway/etcd/hub/etcd_replay.h"

#include "common/platform/os/clock.h"
#include "common/pure/base/limits.h"

#define KEPT_BYTES_MAX ((size_t)8 * MIB)
constexpr unsigned LOOK_MS = 50;
constexpr unsigned START_GAP_MS = 1000;
/* Its changes are kept until no cursor has read them for a moment, but one slow cursor is left
 * behind.
 */
constexpr unsigned UNREAD_MS = 200;
constexpr unsigned FULL_MAX_MS = 2000;

bool etcd_replay_covers(const struct etcd_replay *replay, uint64_t revision)
{
    return replay->follower.watch != nullptr && revision >= replay->follower.store.floor;
}

void etcd_replay_stop(struct etcd_replay *replay)
{
    etcd_hub_wake_all(&replay->hub);
    etcd_follower_stop(&replay->follower);
    timer_cancel(&replay->turn);
}

/* False: cursors are still reading what fills it. */
static bool make_room(struct etcd_replay *replay, uint64_t now_ms)
{
    struct etcd_store *store = &replay->follower.store;

    if (store->n_bytes <= KEPT_BYTES_MAX ||
        store->log[store->log_end - 1]->object.revision > replay->follower.revision)
        return true;
    if (replay->full_ms == 0) {
        replay->full_ms = now_ms;
        return false; /* the cursors that have just woken go first */
    }
    if (now_ms < replay->read_ms + UNREAD_MS && now_ms < replay->full_ms + FULL_MAX_MS)
        return false;
    etcd_store_clear(store);
    store->floor = replay->follower.revision;
    replay->full_ms = 0;
    return true;
}

static void turn(void *state)
{
    struct etcd_replay *replay = state;
    const struct etcd_mirror *mirror = replay->mirror;
    struct etcd_follower *follower = &replay->follower;
    const uint64_t now_ms = clock_mono_ms();
    const uint64_t goal = mirror->is_ready ? mirror->follower.revision : replay->hub.alarm;
    enum etcd_pump result = ETCD_PUMP_DRAINED;

    if (replay->hub.sleepers.root == nullptr && now_ms >= replay->read_ms + FULL_MAX_MS) {
        etcd_replay_stop(replay);
        return;
    }
    if (replay->hub.sleepers.root != nullptr && now_ms > replay->read_ms + UNREAD_MS)
        replay->read_ms = now_ms - UNREAD_MS; /* sleepers use it too, but need no changes kept */
    if (mirror->is_ready && follower->revision >= mirror->follower.store.floor)
        etcd_hub_wake_all(&replay->hub);
    else if (make_room(replay, now_ms))
        result = etcd_follower_pump(follower, nullptr);
    if (result == ETCD_PUMP_FAILED) {
        replay->oldest_revision = apm2_watch_oldest_revision(follower->watch);
        etcd_replay_stop(replay);
        return;
    }
    if (!etcd_follower_has(follower, goal))
        etcd_follower_hurry(follower, goal);
    etcd_hub_advance(&replay->hub);
    timer_start(&replay->turn, follower->caller, result == ETCD_PUMP_MORE ? 0 : LOOK_MS, turn,
                replay);
}

bool etcd_replay_claim_start(struct etcd_replay *replay)
{
    if (replay->follower.watch != nullptr || clock_mono_ms() < replay->next_start_ms)
        return false;
    replay->next_start_ms = clock_mono_ms() + START_GAP_MS;
    return true;
}

void etcd_replay_start(struct etcd_replay *replay, uint64_t revision)
{
    replay->follower = (struct etcd_follower){
        .caller = replay->mirror->follower.caller, .wake = turn, .state = replay};
    replay->hub.source = &replay->follower;
    replay->read_ms = clock_mono_ms();
    replay->full_ms = 0;
    if (etcd_follower_start(&replay->follower, revision, nullptr))
        timer_start(&replay->turn, replay->follower.caller, 0, turn, replay);
}
