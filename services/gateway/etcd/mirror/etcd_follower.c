#include "services/gateway/etcd/mirror/etcd_follower.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/platform/os/clock.h"
#include "services/libapm2/apm2_command.h"

constexpr unsigned PUMP_CHANGES_MAX = 512;
constexpr unsigned PUMP_BYTES_MAX = 256u * 1024u;

bool etcd_follower_start(struct etcd_follower *follower, uint64_t revision,
                         struct apm2_error_detail *ret_why)
{
    const struct etcd_range *range = follower->range;
    const struct key_space *space = caller_key_space(follower->caller);
    const struct apm2_prefixes all = {space->prefixes, space->n_prefixes};
    struct apm2_session *session = caller_session(follower->caller);
    struct etcd_name stem;
    char from[24];
    struct apm2_watch_options options = {
        .size = sizeof(options), .from = from, .lag_max_ms = APM2_FOREVER};

    if (range == nullptr) {
        options.prefix = all.n == 1 ? all.list[0] : nullptr;
    } else if (range->kind == ETCD_RANGE_MANY) {
        stem = etcd_range_stem(range);
        options.prefix = stem.text;
    } else {
        options.resource = range->kind == ETCD_RANGE_ONE ? range->from : ETCD_NO_NAME;
    }
    (void)snprintf(from, sizeof(from), "%" PRIu64, revision + 1);
    follower->revision = follower->store.floor = revision;
    follower->open_until = follower->reached = 0;
    follower->store.index.random = apm2_nonce();
    if (range == nullptr && all.n > 1
            ? !apm2_watch_prefixes(session, &options, all, &follower->watch, ret_why)
            : !apm2_watch_objects(session, &options, &follower->watch, ret_why))
        return false;
    apm2_watch_make_bare(follower->watch);
    return true;
}

void etcd_follower_end_watch(struct etcd_follower *follower)
{
    pending_cancel(&follower->news);
    pending_cancel(&follower->reach);
    apm2_watch_close(&follower->watch);
}

void etcd_follower_stop(struct etcd_follower *follower)
{
    etcd_follower_end_watch(follower);
    etcd_store_clear(&follower->store);
}

static bool wants(const struct etcd_follower *follower, const struct apm2_object *object)
{
    if (follower->until != 0 && object->revision > follower->until)
        return false;
    if (follower->gaps_of == nullptr)
        return follower->range == nullptr || etcd_range_has(follower->range, object->name);
    const struct etcd_key *key = etcd_index_find(&follower->gaps_of->index, object->name);
    return key != nullptr && key->has_gap;
}

static void take(struct etcd_follower *follower, const struct apm2_item *item, uint64_t now_ms)
{
    if (item->object == nullptr || item->revision <= follower->revision)
        return;
    if (wants(follower, item->object))
        etcd_store_apply(&follower->store, item->object, item->kind != APM2_ITEM_PUT, now_ms);
    bool is_whole = item->n_following == 0 && item->complete_at == item->revision;
    follower->revision = item->revision - !is_whole;
    follower->open_until = is_whole ? 0 : item->complete_at;
}

bool etcd_follower_has(struct etcd_follower *follower, uint64_t revision)
{
    if (follower->revision < revision && apm2_watch_revision(follower->watch) >= revision)
        follower->revision = revision;
    return follower->revision >= revision;
}

static void on_news(void *state, struct apm2_call *)
{
    const struct etcd_follower *follower = state;

    follower->wake(follower->state);
}

static void on_reached(void *state, struct apm2_call *call)
{
    struct etcd_follower *follower = state;

    if (apm2_call_result(call, nullptr))
        follower->reached = follower->asked;
    follower->wake(follower->state);
}

void etcd_follower_hurry(struct etcd_follower *follower, uint64_t revision)
{
    struct apm2_call *call;

    if (follower->reach.call != nullptr || revision <= follower->reached ||
        !apm2_call_watch_reach(follower->watch, revision, 0, &call, nullptr))
        return;
    follower->asked = revision;
    pending_start(&follower->reach, call, on_reached, follower);
}

static enum etcd_pump await_news(struct etcd_follower *follower, struct apm2_error_detail *ret_why)
{
    struct apm2_call *call;

    if (follower->reached > follower->revision)
        follower->revision = follower->reached;
    if (!etcd_follower_has(follower, follower->open_until))
        etcd_follower_hurry(follower, follower->open_until);
    if (follower->news.call != nullptr)
        return ETCD_PUMP_DRAINED;
    if (!apm2_call_watch(follower->watch, &call, ret_why))
        return ETCD_PUMP_FAILED;
    pending_start(&follower->news, call, on_news, follower);
    return ETCD_PUMP_DRAINED;
}

enum etcd_pump etcd_follower_pump(struct etcd_follower *follower, struct apm2_error_detail *ret_why)
{
    size_t bytes_max = follower->store.n_bytes + (size_t)PUMP_BYTES_MAX;
    uint64_t now_ms = clock_mono_ms();
    const struct apm2_item *item;
    bool is_within_record = false;

    for (uint32_t n = 0;
         is_within_record || (n < PUMP_CHANGES_MAX && follower->store.n_bytes < bytes_max); n++) {
        if (follower->defers_large && apm2_watch_next_is_large(follower->watch))
            return ETCD_PUMP_DEFERRED;
        if (!apm2_watch_next(follower->watch, 0, &item, ret_why))
            return ETCD_PUMP_FAILED;
        if (item == nullptr)
            return await_news(follower, ret_why);
        take(follower, item, now_ms);
        is_within_record = item->n_following > 0;
        apm2_watch_drop_item(follower->watch);
    }
    return ETCD_PUMP_MORE;
}

enum etcd_pump etcd_follower_pump_to(struct etcd_follower *follower, uint64_t revision,
                                     struct apm2_error_detail *ret_why)
{
    const enum etcd_pump result = etcd_follower_pump(follower, ret_why);

    if (result == ETCD_PUMP_FAILED)
        return result;
    if (etcd_follower_has(follower, revision))
        return ETCD_PUMP_ARRIVED;
    etcd_follower_hurry(follower, revision);
    return result;
}
