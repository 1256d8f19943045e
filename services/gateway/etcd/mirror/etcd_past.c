#include "services/gateway/etcd/mirror/etcd_past.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/gateway/etcd/message/etcd_error.h"
#include "services/libapm2/apm2_command.h"

/* For a block time that is behind the gateway's clock. */
constexpr unsigned CLOCK_MARGIN_MS = 30000;
constexpr unsigned POLL_MS = 10;
constexpr unsigned RETRY_MS = 500;
constexpr unsigned WINDOW_FIRST = 16;
constexpr unsigned WINDOW_GROWTH = 4;
/* With more gaps, a window reads all changes in the folder that they have in common. */
constexpr unsigned NAMES_MAX = 384;
/* So many watches get a stream each. Those that share one wait for the slowest, so the history of a
 * range uses no more, and that of a mirror then holds up no client's watch. */
constexpr unsigned APART_MAX = 4;
/* A put is told with the record that follows its own. */
constexpr unsigned RECORDS_OF_A_PUT = 2;

/* One watch of a window. */
struct etcd_search {
    struct etcd_follower follower;
    struct etcd_range range;
    struct etcd_name room[2];
    bool has_arrived;
};

static void turn(void *state);

static void turn_in(struct etcd_past *past, uint64_t delay_ms)
{
    timer_start(&past->turn, past->mirror->caller, delay_ms, turn, past);
}

static void wake(void *past)
{
    turn_in(past, 0);
}

static struct etcd_follower follower_until(struct etcd_past *past, uint64_t revision)
{
    return (struct etcd_follower){
        .caller = past->mirror->caller,
        .wake = wake,
        .state = past,
        .until = revision,
        .store = {.pool = past->mirror->store.pool,
                  .is_past = true,
                  .prefix_size = strlen(caller_prefix(past->mirror->caller))}};
}

/* ---- the end ---- */

static void close_window(struct etcd_past *past)
{
    while (past->n_searches > 0)
        etcd_follower_stop(&past->searches[--past->n_searches].follower);
    free(past->searches);
    past->searches = nullptr;
}

void etcd_past_stop(struct etcd_past *past)
{
    close_window(past);
    etcd_follower_stop(&past->replay);
    etcd_horizon_stop(&past->horizon);
    timer_cancel(&past->turn);
    timer_cancel(&past->deadline);
    past->phase = ETCD_PAST_IDLE;
}

static void finish(void *state)
{
    struct etcd_past *past = state;

    if (past->phase == ETCD_PAST_SEARCHING)
        etcd_store_prepend(&past->mirror->store, &past->replay.store);
    etcd_past_stop(past);
    past->mirror->wake(past->mirror->state);
}

/* The replay or the window begins again, if need be behind the history that is pruned. */
static void on_failure(struct etcd_past *past, struct etcd_follower *follower,
                       const struct apm2_error_detail *why)
{
    const bool is_pruned = apm_err_named(why->error) == APM_ERR_PRUNED;
    const bool is_cut = apm_err_named(why->error) == APM_ERR_HISTORY_CUT;
    const uint64_t first = is_pruned ? apm2_watch_oldest_revision(follower->watch) : 0;

    etcd_follower_stop(follower);
    close_window(past);
    if (first > past->low + 1) {
        past->low = past->oldest = first - 1;
        wake(past);
    } else if (is_pruned) { /* the library cannot always tell where the history begins */
        past->low = past->oldest = past->low + (past->high - past->low + 1) / 2;
        wake(past);
    } else if (is_cut && past->phase == ETCD_PAST_REPLAYING) {
        /* It began among the revisions that a recovery has skipped. */
        past->low += (past->high - past->low + 1) / 2;
        wake(past);
    } else if (is_cut && past->phase == ETCD_PAST_SEARCHING && past->low > past->oldest) {
        past->low = past->oldest;
        wake(past);
    } else if (!is_cut && etcd_error_is_passing(why->error)) {
        turn_in(past, RETRY_MS);
    } else {
        LOG_WARN("history_not_loaded", F_STR("caller", caller_name(past->mirror->caller)),
                 F_STR("detail", why->text));
        finish(past);
    }
}

/* Starts the follower if it is new. False: it has failed, and is gone. */
static bool advance(struct etcd_past *past, struct etcd_follower *follower, uint64_t goal,
                    bool *ret_has_arrived)
{
    struct apm2_error_detail why;
    enum etcd_pump result = ETCD_PUMP_FAILED;

    if (follower->watch == nullptr && etcd_follower_start(follower, past->low, &why) &&
        past->n_searches <= APART_MAX)
        apm2_watch_keep_apart(follower->watch);
    if (follower->watch != nullptr)
        result = etcd_follower_pump_to(follower, goal, &why);
    *ret_has_arrived = result == ETCD_PUMP_ARRIVED;
    if (result == ETCD_PUMP_ARRIVED)
        etcd_follower_end_watch(follower);
    else if (result == ETCD_PUMP_MORE)
        wake(past);
    else if (result == ETCD_PUMP_FAILED)
        on_failure(past, follower, &why);
    return result != ETCD_PUMP_FAILED;
}

/* ---- the search for earlier versions ---- */

static void move_window(struct etcd_past *past, uint64_t width)
{
    close_window(past);
    past->phase = ETCD_PAST_SEARCHING;
    past->high = past->low;
    past->low = past->high - past->oldest > width ? past->high - width : past->oldest;
    wake(past);
}

static void add_search(struct etcd_past *past, const char *name, bool is_folder)
{
    struct etcd_search *search = &past->searches[past->n_searches++];

    search->range =
        is_folder ? etcd_range_below(name, search->room)
                  : etcd_range_of(name, span_of(nullptr, 0), span_of(nullptr, 0), search->room);
    search->follower = follower_until(past, past->high);
    search->follower.range = &search->range;
    search->follower.gaps_of = &past->replay.store;
}

static void add_common_folder(struct etcd_past *past, const char *first, const char *last)
{
    const struct key_space *space = caller_key_space(past->mirror->caller);
    const char *prefix = key_space_form_of_name(space, first).prefix;
    size_t size = strlen(prefix);
    struct etcd_name folder;

    if (!span_begins_with(span_of_text(last), span_of_text(prefix))) {
        add_search(past, prefix, true);
        past->searches[0].follower.range = nullptr; /* all of the caller's prefixes */
        return;
    }
    for (size_t i = size; first[i] != 0 && first[i] == last[i]; i++)
        if (first[i] == '/')
            size = i + 1;
    (void)snprintf(folder.text, sizeof(folder.text), "%.*s", (int)size, first);
    add_search(past, folder.text, true);
}

/* False: no gap is left. */
static bool open_window(struct etcd_past *past)
{
    const size_t n_gaps = etcd_store_mark_gaps(&past->replay.store);
    const bool is_by_name = n_gaps <= (past->mirror->range != nullptr ? APART_MAX : NAMES_MAX);
    const char *first = "", *last = "";

    if (n_gaps == 0)
        return false;
    past->searches = mem_new(is_by_name ? n_gaps : 1, sizeof(*past->searches));
    for (const struct etcd_key *key = etcd_index_first(&past->replay.store.index); key != nullptr;
         key = etcd_key_next(key)) {
        if (!key->has_gap)
            continue;
        first = first[0] != 0 ? first : key->name;
        last = key->name;
        if (is_by_name)
            add_search(past, key->name, false);
    }
    if (!is_by_name)
        add_common_folder(past, first, last);
    return true;
}

static void search_window(struct etcd_past *past)
{
    const uint64_t end = past->high + RECORDS_OF_A_PUT, floor = past->mirror->store.floor;
    bool have_all_arrived = true;

    for (size_t i = 0; i < past->n_searches; i++) {
        struct etcd_search *search = &past->searches[i];
        if (search->has_arrived)
            continue;
        if (!advance(past, &search->follower, end < floor ? end : floor, &search->has_arrived))
            return;
        etcd_store_trim_to(&search->follower.store, past->high);
        have_all_arrived &= search->has_arrived;
    }
    if (!have_all_arrived)
        return;
    for (size_t i = 0; i < past->n_searches; i++)
        etcd_store_fill_gaps(&past->replay.store, &past->searches[i].follower.store);
    move_window(past, WINDOW_GROWTH * (past->high - past->low));
}

/* ---- the replay ---- */

/* Each record takes one revision. If the revisions have jumped, the history begins at the jump. */
static void on_horizon(void *state, uint64_t n_recent)
{
    struct etcd_past *past = state;

    past->phase = ETCD_PAST_REPLAYING;
    past->low = past->high > n_recent ? past->high - n_recent : 0;
    wake(past);
}

static void find_horizon(struct etcd_past *past)
{
    const struct apm2_watch_progress progress = apm2_watch_progress(past->mirror->watch);

    if (!progress.has_begun) {
        turn_in(past, POLL_MS);
        return;
    }
    past->phase = ETCD_PAST_BISECTING;
    past->horizon =
        (struct etcd_horizon){.caller = past->mirror->caller,
                              .since_ms = clock_wall_ms() - ETCD_PAST_MS - CLOCK_MARGIN_MS,
                              .n_max = past->high - min_u64(past->low, past->high),
                              .done = on_horizon,
                              .state = past};
    etcd_horizon_start(&past->horizon, progress.next);
}

static void replay(struct etcd_past *past)
{
    bool has_arrived;

    if (advance(past, &past->replay, past->high, &has_arrived) && has_arrived)
        move_window(past, WINDOW_FIRST);
}

static void turn(void *state)
{
    struct etcd_past *past = state;
    const bool has_revisions = past->low < past->high;

    if (past->phase == ETCD_PAST_WAITING)
        find_horizon(past);
    else if (has_revisions && past->phase == ETCD_PAST_REPLAYING)
        replay(past);
    else if (has_revisions && (past->n_searches > 0 || open_window(past)))
        search_window(past);
    else
        finish(past);
    past->mirror->wake(past->mirror->state);
}

void etcd_past_start(struct etcd_past *past, struct etcd_follower *mirror, uint64_t compacted)
{
    /* A watch from the compacted revision gets the changes of that revision, too. */
    *past = (struct etcd_past){.phase = ETCD_PAST_WAITING,
                               .mirror = mirror,
                               .low = compacted > 0 ? compacted - 1 : 0,
                               .high = mirror->store.floor};
    past->replay = follower_until(past, past->high);
    timer_start(&past->deadline, mirror->caller, ETCD_PAST_MS, finish, past);
    wake(past);
}

void etcd_past_start_at(struct etcd_past *past, struct etcd_follower *present, uint64_t revision)
{
    etcd_past_start(past, present, 0);
    past->phase = ETCD_PAST_REPLAYING;
    past->low = revision;
    past->replay.range = present->range;
}

/* ---- memory ---- */

size_t etcd_past_bytes(const struct etcd_past *past)
{
    return past->replay.store.n_bytes - past->replay.store.n_present_bytes;
}

void etcd_past_shrink(struct etcd_past *past)
{
    struct etcd_store *store = &past->replay.store;

    if (store->log_first < store->log_end)
        etcd_store_trim(store);
    else
        finish(past);
}
