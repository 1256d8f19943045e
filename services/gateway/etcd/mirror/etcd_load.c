#include "services/gateway/etcd/mirror/etcd_load.h"

#include <stdio.h>

#include "common/pure/base/limits.h"
#include "services/gateway/etcd/message/etcd_error.h"
#include "services/libapm2/apm2_command.h"

/* The number of keys in a part follows their size. */
constexpr unsigned PART_KEYS_FIRST = 512;
constexpr unsigned PART_KEYS_MAX = 8192;
#define PART_BYTES_USUAL ((uint64_t)MIB)
#define PART_BYTES_MAX ((uint64_t)16 * MIB)
constexpr unsigned PARTS_OF_A_RANGE = 2;
constexpr unsigned LARGE_VALUE_BYTES = 512;
#define LOWEST_NAME "!"
constexpr unsigned SHRINK_BY = 8;
constexpr unsigned RETRY_MS = 200;
/* A larger step between two parts may be a recovery, which can cut what was listed before. */
constexpr unsigned REVISIONS_BETWEEN_PARTS_MAX = 1000000;

static bool is_set(const struct etcd_bound *bound)
{
    return bound->text[0] != 0;
}

/* No name lies between the last one of the list and this bound. */
static struct etcd_bound bound_behind(const struct apm2_objects *listed)
{
    struct etcd_bound bound;

    (void)snprintf(bound.text, sizeof(bound.text), "%s!", listed->list[listed->n - 1]->name);
    return bound;
}

void etcd_load_stop(struct etcd_load *load)
{
    for (size_t i = 0; i < ETCD_LOAD_LANES; i++)
        pending_cancel(&load->lanes[i].list);
    timer_cancel(&load->pause);
    load->follower = nullptr;
}

static const char *present_prefix(const struct etcd_load *load)
{
    return caller_key_space(load->follower->caller)->prefixes[load->n_listed];
}

static void begin_prefix(struct etcd_load *load)
{
    const char *prefix = present_prefix(load);

    (void)snprintf(load->rest.text, sizeof(load->rest.text), "%s",
                   prefix[0] != 0 ? prefix : LOWEST_NAME);
}

void etcd_load_start(struct etcd_load *load, struct etcd_follower *follower)
{
    *load = (struct etcd_load){.follower = follower, .limit = PART_KEYS_FIRST};
    begin_prefix(load);
    for (size_t i = 0; i < ETCD_LOAD_LANES; i++)
        load->lanes[i].load = load;
    follower->store.index.random = apm2_nonce();
    follower->wake(follower->state);
}

/* ---- answers ---- */

static void resume(void *state)
{
    struct etcd_load *load = state;

    load->is_paused = false;
    load->follower->wake(load->follower->state);
}

/* A smaller part also helps if writes have outrun the validators' memory of replaced rows. */
static void on_failure(struct etcd_load *load, const struct apm2_error_detail *why)
{
    if (apm_err_named(why->error) != APM_ERR_TOO_LARGE && !etcd_error_is_passing(why->error))
        load->failure = *why;
    load->limit = load->limit / SHRINK_BY + 1;
    load->is_paused = true;
    timer_start(&load->pause, load->follower->caller, RETRY_MS, resume, load);
}

/* nullptr: the list has failed. */
static const struct apm2_objects *open_answer(struct etcd_lane *lane, struct apm2_call *call)
{
    struct etcd_load *load = lane->load;
    struct apm2_error_detail why;

    load->follower->wake(load->follower->state);
    if (!apm2_call_result(call, &why)) {
        on_failure(load, &why);
        return nullptr;
    }
    const struct apm2_objects *listed = apm2_call_objects(call);
    if (!load->has_first_part) {
        load->has_first_part = true;
        load->first_revision = load->last_revision = listed->revision;
        load->n_keys = listed->count;
    }
    if (listed->revision < lane->asked_at ||
        listed->revision > load->last_revision + REVISIONS_BETWEEN_PARTS_MAX) {
        load->failure = (struct apm2_error_detail){"HISTORY_CUT", "the revisions have jumped"};
        return nullptr;
    }
    load->last_revision = max_u64(load->last_revision, listed->revision);
    return listed;
}

static void take_rest(struct etcd_lane *lane)
{
    lane->from = lane->load->rest;
    lane->to.text[0] = lane->load->rest.text[0] = 0;
}

static void on_names(void *state, struct apm2_call *call)
{
    struct etcd_lane *lane = state;
    const struct apm2_objects *names = open_answer(lane, call);

    lane->load->is_dividing = false;
    if (names == nullptr)
        return;
    take_rest(lane);
    if (names->n < names->count)
        lane->to = lane->load->rest = bound_behind(names);
}

static void store_part(struct etcd_load *load, const struct apm2_objects *part)
{
    struct etcd_store *store = &load->follower->store;
    uint64_t n_bytes = 0, n_value_bytes = 0;

    for (size_t i = 0; i < part->n; i++) {
        etcd_store_load(store, part->list[i]);
        n_value_bytes += part->list[i]->value_size;
        n_bytes += part->list[i]->value_size + strlen(part->list[i]->name);
    }
    load->n_keys = max_u64(load->n_keys, store->index.n_live);
    if (n_bytes == 0)
        return;
    load->has_large_values = n_value_bytes >= part->n * LARGE_VALUE_BYTES;
    load->limit =
        min_u64(part->n * PART_BYTES_USUAL / n_bytes + 1, min_u64(2 * load->limit, PART_KEYS_MAX));
}

static void on_part(void *state, struct apm2_call *call)
{
    struct etcd_lane *lane = state;
    const struct apm2_objects *part = open_answer(lane, call);

    if (part == nullptr)
        return;
    store_part(lane->load, part);
    lane->from.text[0] = 0;
    if (part->n < part->count) /* a lane that had all the rest gives it back */
        *(is_set(&lane->to) ? &lane->from : &lane->load->rest) = bound_behind(part);
}

/* ---- questions ---- */

/* Lists the next part of the lane's range. A lane without a range lists names of the rest. */
static bool ask(struct etcd_lane *lane, struct apm2_error_detail *ret_why)
{
    struct etcd_load *load = lane->load;
    struct caller *caller = load->follower->caller;
    struct etcd_name room[2];
    const char *end = etcd_range_below(present_prefix(load), room).to;
    const bool has_range = is_set(&lane->from);
    struct apm2_selection selection = {
        .size = sizeof(selection),
        .from = has_range ? lane->from.text : load->rest.text,
        .to = strcmp(end, ETCD_NAMES_END) != 0 ? end : nullptr,
        .limit = has_range ? load->limit : PARTS_OF_A_RANGE * load->limit,
        .omits_values = !has_range,
        .bytes_max = PART_BYTES_MAX,
    };
    struct apm2_call *call;

    if (has_range && is_set(&lane->to))
        selection.to = lane->to.text;
    if (!apm2_call_list(caller_session(caller), &selection, &call, ret_why))
        return false;
    load->is_dividing |= !has_range;
    lane->asked_at = load->last_revision;
    pending_start(&lane->list, call, has_range ? on_part : on_names, lane);
    return true;
}

/* ETCD_PUMP_ARRIVED: all keys of the prefix are listed. */
static enum etcd_pump keep_lanes_busy(struct etcd_load *load, struct apm2_error_detail *ret_why)
{
    enum etcd_pump result = ETCD_PUMP_ARRIVED;

    for (struct etcd_lane *lane = load->lanes; lane < load->lanes + ETCD_LOAD_LANES; lane++) {
        const bool is_rest_free = is_set(&load->rest) && !load->is_dividing;
        if (!is_set(&lane->from) && is_rest_free && !load->has_large_values)
            take_rest(lane);
        if (lane->list.call == nullptr && (is_set(&lane->from) || is_rest_free) &&
            !ask(lane, ret_why))
            return ETCD_PUMP_FAILED;
        if (lane->list.call != nullptr)
            result = ETCD_PUMP_DRAINED;
    }
    return result;
}

static enum etcd_pump list_prefixes(struct etcd_load *load, struct apm2_error_detail *ret_why)
{
    const enum etcd_pump result = keep_lanes_busy(load, ret_why);

    if (result != ETCD_PUMP_ARRIVED ||
        load->n_listed + 1 == caller_key_space(load->follower->caller)->n_prefixes)
        return result;
    load->n_listed++;
    begin_prefix(load);
    return keep_lanes_busy(load, ret_why);
}

enum etcd_pump etcd_load_step(struct etcd_load *load, struct apm2_error_detail *ret_why)
{
    struct etcd_follower *follower = load->follower;
    enum etcd_pump result;

    *ret_why = load->failure;
    if (load->failure.error[0] != 0)
        return ETCD_PUMP_FAILED;
    if (load->is_paused)
        return ETCD_PUMP_DRAINED;
    if (follower->watch == nullptr) {
        result = list_prefixes(load, ret_why);
        if (result != ETCD_PUMP_ARRIVED)
            return result;
        if (!etcd_follower_start(follower, load->first_revision, ret_why))
            return ETCD_PUMP_FAILED;
        apm2_watch_keep_apart(follower->watch);
    }
    result = etcd_follower_pump_to(follower, load->last_revision, ret_why);
    etcd_store_trim_to(&follower->store, load->last_revision);
    if (result == ETCD_PUMP_ARRIVED)
        etcd_load_stop(load);
    return result;
}
