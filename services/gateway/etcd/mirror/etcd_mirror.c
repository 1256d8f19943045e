#include "services/gateway/etcd/mirror/etcd_mirror.h"

#include <stdio.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/limits.h"

constexpr unsigned RETRY_MS = 1000;
constexpr unsigned RETRY_REFUSED_MS = 60000;
/* An outgrown mirror tries again after a second for each MiB that it had, within these bounds. */
constexpr unsigned RETRY_OUTGROWN_MIN_MS = 10000;
constexpr unsigned RETRY_OUTGROWN_MAX_MS = 600000;
/* Longer than a quiet watch waits between two answers. */
constexpr unsigned SILENCE_MS = 4000;
constexpr unsigned PROBE_TIMEOUT_MS = 5000;
constexpr unsigned PROBE_PAUSE_MS = 50;
/* The watch usually brings a write as soon as its outcome comes, without being hurried. */
constexpr unsigned HURRY_AFTER_MS = 3;
constexpr unsigned SLICE_US = 1000;

/* If the budget allows, history is kept for ten minutes, and while it is small. */
constexpr unsigned HISTORY_MS = 600000;
#define SMALL_HISTORY_BYTES ((size_t)4 * MIB)
/* A new change counts as pinned, so that watches get it. Pins may exceed the budget by a little. */
constexpr unsigned FRESH_MS = 500;
#define PINNED_BYTES_MAX ((size_t)32 * MIB)

static void turn(void *state);

static void turn_in(struct etcd_mirror *mirror, uint64_t delay_ms)
{
    timer_start(&mirror->turn, mirror->follower.caller, delay_ms, turn, mirror);
}

static struct etcd_wait *wait_of(struct list_link *link)
{
    return OWNER_OF(link, struct etcd_wait, link);
}

static void tell_listeners(struct etcd_mirror *mirror)
{
    mirror->told_revision = mirror->follower.revision;
    mirror->was_loading = etcd_mirror_is_loading(mirror);
    for (struct list_link *link = mirror->listeners.first; link != nullptr; link = link->next) {
        struct etcd_listener *listener = OWNER_OF(link, struct etcd_listener, link);
        listener->notify(listener);
    }
}

/* ---- loading and dropping ---- */

bool etcd_mirror_is_loading(const struct etcd_mirror *mirror)
{
    return mirror->bytes_max > 0 && !mirror->is_outgrown && !mirror->is_refused &&
           (!mirror->is_ready || mirror->past.phase != ETCD_PAST_IDLE);
}

static void empty(struct etcd_mirror *mirror)
{
    etcd_load_stop(&mirror->load);
    etcd_past_stop(&mirror->past);
    etcd_follower_stop(&mirror->follower);
    mirror->is_ready = false;
}

static void drop(struct etcd_mirror *mirror, const char *why, uint64_t pause_ms)
{
    LOG_WARN("no_mirror", F_STR("caller", caller_name(mirror->follower.caller)),
             F_STR("detail", why), F_U64("retry_ms", pause_ms));
    empty(mirror);
    mirror->probed_at = 0;
    mirror->dropped_ms = clock_mono_ms();
    mirror->pause_ms = pause_ms;
    mirror->expected_ms = mirror->dropped_ms + ETCD_SHORT_LOAD_MS;
    tell_listeners(mirror);
    turn_in(mirror, 0);
}

static void drop_for(struct etcd_mirror *mirror, const struct apm2_error_detail *why)
{
    mirror->is_refused = !etcd_error_is_passing(why->error);
    drop(mirror, why->text, mirror->is_refused ? RETRY_REFUSED_MS : RETRY_MS);
}

static void on_news(void *state)
{
    struct etcd_mirror *mirror = state;

    mirror->has_news = true;
    turn_in(mirror, 0);
}

static void load_after(struct etcd_mirror *mirror, uint64_t pause_ms)
{
    if (mirror->is_ready || mirror->load.follower != nullptr || mirror->bytes_max == 0 ||
        clock_mono_ms() < mirror->dropped_ms + pause_ms)
        return;
    mirror->is_refused = false;
    mirror->expected_ms = clock_mono_ms() + ETCD_SHORT_LOAD_MS;
    mirror->follower.wake = on_news;
    mirror->follower.state = mirror;
    etcd_load_start(&mirror->load, &mirror->follower);
}

void etcd_mirror_use(struct etcd_mirror *mirror)
{
    load_after(mirror, mirror->is_refused ? RETRY_MS : mirror->pause_ms);
}

static void on_loaded(struct etcd_mirror *mirror)
{
    const struct etcd_store *store = &mirror->follower.store;

    LOG_INFO("mirror_loaded", F_STR("caller", caller_name(mirror->follower.caller)),
             F_U64("keys", store->index.n_live), F_U64("bytes", store->n_bytes));
    mirror->is_ready = true;
    mirror->is_outgrown = false;
    etcd_past_start(&mirror->past, &mirror->follower, etcd_mirror_compaction(mirror).revision);
    tell_listeners(mirror);
}

static void take_news(struct etcd_mirror *mirror)
{
    enum etcd_pump result = ETCD_PUMP_DRAINED;
    struct apm2_error_detail why;

    if (mirror->is_ready)
        result = etcd_follower_pump(&mirror->follower, &why);
    else if (mirror->load.follower != nullptr)
        result = etcd_load_step(&mirror->load, &why);
    mirror->has_news = result == ETCD_PUMP_MORE || result == ETCD_PUMP_ARRIVED;
    if (result == ETCD_PUMP_FAILED)
        drop_for(mirror, &why);
    mirror->has_grown(mirror->state);
    if (result == ETCD_PUMP_ARRIVED && mirror->follower.watch != nullptr)
        on_loaded(mirror);
}

void etcd_mirror_close(struct etcd_mirror *mirror)
{
    empty(mirror);
    list_remove(&mirror->link);
    pending_cancel(&mirror->probe);
    timer_cancel(&mirror->turn);
    timer_cancel(&mirror->hurry);
    timer_cancel(&mirror->gather);
}

/* ---- memory ---- */

void etcd_mirror_pin(struct etcd_mirror *mirror, struct etcd_pin *pin)
{
    pin->revision = mirror->follower.revision;
    list_append(&mirror->pins, &pin->link);
}

static size_t history_bytes(const struct etcd_mirror *mirror)
{
    return mirror->follower.store.n_bytes - mirror->follower.store.n_present_bytes;
}

static bool can_trim_log(const struct etcd_mirror *mirror)
{
    const struct etcd_store *store = &mirror->follower.store;

    if (!mirror->is_ready || store->log_first == store->log_end)
        return false;
    const struct etcd_version *oldest = store->log[store->log_first];
    const bool is_pinned =
        clock_mono_ms() < oldest->seen_ms + FRESH_MS ||
        (mirror->pins.first != nullptr &&
         oldest->object.revision > OWNER_OF(mirror->pins.first, struct etcd_pin, link)->revision);
    return oldest->object.revision <= mirror->follower.revision &&
           (!is_pinned || history_bytes(mirror) > PINNED_BYTES_MAX);
}

struct etcd_usage etcd_mirror_usage(const struct etcd_mirror *mirror)
{
    const struct etcd_store *store = &mirror->follower.store;
    struct etcd_usage usage = {
        .n_present_bytes = store->n_present_bytes,
        .n_history_bytes = history_bytes(mirror) + etcd_past_bytes(&mirror->past),
        .n_expected_bytes = store->n_present_bytes,
        .can_trim = mirror->past.phase != ETCD_PAST_IDLE || can_trim_log(mirror),
        .is_outgrown = mirror->is_outgrown,
    };

    if (!mirror->is_ready && store->index.n_live > 0)
        usage.n_expected_bytes = store->n_present_bytes / store->index.n_live * mirror->load.n_keys;
    return usage;
}

void etcd_mirror_trim(struct etcd_mirror *mirror)
{
    if (mirror->past.phase != ETCD_PAST_IDLE)
        etcd_past_shrink(&mirror->past);
    else
        etcd_store_trim(&mirror->follower.store);
}

bool etcd_mirror_evict(struct etcd_mirror *mirror)
{
    const uint64_t pause_ms = mirror->follower.store.n_present_bytes / KIB;

    mirror->is_outgrown = true;
    mirror->n_needed_bytes = etcd_mirror_usage(mirror).n_expected_bytes;
    if (mirror->is_ready && mirror->pins.first != nullptr)
        return false;
    drop(mirror, "its keys do not fit; see gateway_mirror_memory",
         pause_ms < RETRY_OUTGROWN_MIN_MS   ? RETRY_OUTGROWN_MIN_MS
         : pause_ms < RETRY_OUTGROWN_MAX_MS ? pause_ms
                                            : RETRY_OUTGROWN_MAX_MS);
    return true;
}

void etcd_mirror_readmit(struct etcd_mirror *mirror)
{
    if (mirror->is_outgrown)
        mirror->pause_ms = RETRY_MS;
    mirror->is_outgrown = false;
}

/* ---- compaction ---- */

struct etcd_compaction etcd_mirror_read_compaction(const struct etcd_mirror *mirror,
                                                   const struct apm2_object *object)
{
    struct etcd_compaction last = {0, object != nullptr ? object->revision : 0};

    for (size_t i = 0;
         object != nullptr && i < object->value_size && last.revision <= last.written_at; i++)
        last.revision = 10 * last.revision + (uint8_t)(((const char *)object->value)[i] - '0');
    if (last.revision > last.written_at)
        last.revision = last.written_at;
    if (last.revision < mirror->kept_compaction)
        last.revision = mirror->kept_compaction;
    return last;
}

struct compaction_name {
    char text[EVENT_RESOURCE_MAX + sizeof(ETCD_COMPACTED_NAME)];
};

static struct compaction_name compaction_name(const struct etcd_mirror *mirror)
{
    struct compaction_name name;

    (void)snprintf(name.text, sizeof(name.text), "%s" ETCD_COMPACTED_NAME,
                   caller_prefix(mirror->follower.caller));
    return name;
}

struct etcd_compaction etcd_mirror_compaction(const struct etcd_mirror *mirror)
{
    const struct etcd_follower *follower = &mirror->follower;

    if (!mirror->is_ready)
        return (struct etcd_compaction){.revision = mirror->probed_compaction};
    return etcd_mirror_read_compaction(
        mirror, etcd_store_get(&follower->store, compaction_name(mirror).text, follower->revision));
}

void etcd_mirror_forget_compacted(struct etcd_mirror *mirror)
{
    const struct etcd_store *store = &mirror->follower.store;
    const uint64_t compacted = etcd_mirror_compaction(mirror).revision;

    while (can_trim_log(mirror) && store->log[store->log_first]->object.revision < compacted)
        etcd_mirror_trim(mirror);
}

/* ---- the validators' revision ---- */

static void fail_probe(struct etcd_mirror *mirror, const struct apm2_error_detail *why)
{
    enum etcd_error_kind kind = etcd_error_of_name(why->error);
    bool is_refused = kind != ETCD_UNAVAILABLE && kind != ETCD_UNDECIDED;

    if (is_refused)
        (void)etcd_error_explain(&mirror->refusal, kind, "%s (%s)", why->text, why->error);
    while (mirror->asked.first != nullptr) {
        wait_of(mirror->asked.first)->error = is_refused ? &mirror->refusal : nullptr;
        list_append(is_refused ? &mirror->due : &mirror->unasked, mirror->asked.first);
    }
    turn_in(mirror, PROBE_PAUSE_MS);
}

static void on_probed(void *state, struct apm2_call *call)
{
    struct etcd_mirror *mirror = state;
    struct apm2_error_detail why;

    if (!apm2_call_result(call, &why)) {
        fail_probe(mirror, &why);
        return;
    }
    const struct apm2_objects *found = apm2_call_objects(call);
    const uint64_t revision = found->revision;
    if (revision < mirror->probed_at) {
        mirror->kept_compaction = 0;
        drop(mirror, "the cluster has gone back to an earlier revision", 0);
    }
    mirror->probed_compaction =
        etcd_mirror_read_compaction(mirror, found->n > 0 ? found->list[0] : nullptr).revision;
    uint32_t n_answered = 0;
    for (; mirror->asked.first != nullptr; n_answered++) {
        wait_of(mirror->asked.first)->revision = revision;
        list_append(&mirror->behind, mirror->asked.first);
    }
    merge_line_answer(&mirror->crowd, n_answered, clock_mono_ms());
    mirror->has_waited = true;
    turn_in(mirror, 0);
}

static void probe(struct etcd_mirror *mirror)
{
    struct apm2_error_detail why;
    struct apm2_call *call;

    if (mirror->unasked.first == nullptr || mirror->probe.call != nullptr)
        return;
    uint64_t now_ms = clock_mono_ms(),
             due_ms = merge_line_due_ms(&mirror->crowd, mirror->unasked_ms);
    if (now_ms < due_ms) {
        timer_start(&mirror->gather, mirror->follower.caller, due_ms - now_ms, turn, mirror);
        return;
    }
    timer_cancel(&mirror->gather);
    list_append_all(&mirror->asked, &mirror->unasked);
    mirror->probed_at = mirror->is_ready ? mirror->follower.revision : 0;
    const struct compaction_name name = compaction_name(mirror);
    const struct apm2_selection floor = {
        .size = sizeof(floor), .name = name.text, .timeout_ms = PROBE_TIMEOUT_MS};
    if (apm2_call_list(caller_session(mirror->follower.caller), &floor, &call, &why))
        pending_start(&mirror->probe, call, on_probed, mirror);
    else
        fail_probe(mirror, &why);
}

/* ---- waits ---- */

void etcd_wait_cancel(struct etcd_wait *wait)
{
    list_remove(&wait->link);
    timer_cancel(&wait->deadline);
}

static void on_deadline(void *state)
{
    static const struct etcd_error late = {ETCD_UNAVAILABLE,
                                           "too few validators have confirmed the present revision "
                                           "in time; see `apm2 consensus status`"};
    struct etcd_wait *wait = state;

    etcd_wait_cancel(wait);
    wait->done(wait->state, &late);
}

void etcd_mirror_await(struct etcd_mirror *mirror, struct etcd_wait *wait, uint64_t revision,
                       uint64_t timeout_ms)
{
    wait->revision = revision;
    wait->error = nullptr;
    list_append(&mirror->behind, &wait->link);
    timer_start(&wait->deadline, mirror->follower.caller, timeout_ms, on_deadline, wait);
    turn_in(mirror, 0);
}

void etcd_mirror_sync(struct etcd_mirror *mirror, struct etcd_wait *wait, uint64_t timeout_ms)
{
    uint64_t now_ms = clock_mono_ms();

    if (mirror->unasked.first == nullptr)
        mirror->unasked_ms = now_ms;
    merge_line_greet(&mirror->crowd, now_ms);
    etcd_mirror_await(mirror, wait, 0, timeout_ms);
    list_append(&mirror->unasked, &wait->link);
}

static void on_waited(void *state)
{
    struct etcd_mirror *mirror = state;

    mirror->has_waited = true;
    turn_in(mirror, 0);
}

static void release_caught_up(struct etcd_mirror *mirror)
{
    uint64_t lacking = UINT64_MAX;

    for (struct list_link *link = mirror->behind.first, *next; link != nullptr; link = next) {
        uint64_t revision = wait_of(link)->revision;
        next = link->next;
        if (revision >= lacking)
            continue;
        if (!mirror->is_ready || etcd_follower_has(&mirror->follower, revision))
            list_append(&mirror->due, link);
        else
            lacking = revision;
    }
    if (lacking == UINT64_MAX)
        timer_cancel(&mirror->hurry);
    else if (mirror->has_waited)
        etcd_follower_hurry(&mirror->follower, lacking);
    else if (lacking != mirror->lacking)
        timer_start(&mirror->hurry, mirror->follower.caller, HURRY_AFTER_MS, on_waited, mirror);
    mirror->lacking = mirror->has_waited ? UINT64_MAX : lacking;
    mirror->has_waited = false;
}

/* A wait that ends may start others, or cancel them. */
static void turn(void *state)
{
    struct etcd_mirror *mirror = state;

    if (mirror->has_news)
        take_news(mirror);
    release_caught_up(mirror);
    if ((mirror->is_ready && mirror->told_revision != mirror->follower.revision) ||
        mirror->was_loading != etcd_mirror_is_loading(mirror))
        tell_listeners(mirror);
    for (uint64_t until_us = clock_mono_us() + SLICE_US;
         mirror->due.first != nullptr && clock_mono_us() < until_us;) {
        struct etcd_wait *wait = wait_of(mirror->due.first);
        if (mirror->is_ready && wait->error == nullptr &&
            !etcd_follower_has(&mirror->follower, wait->revision)) { /* a load has ended since */
            list_append(&mirror->behind, &wait->link);
            turn_in(mirror, 0);
            continue;
        }
        etcd_wait_cancel(wait);
        if (mirror->is_ready)
            wait->revision = mirror->follower.revision;
        wait->done(wait->state, wait->error);
    }
    probe(mirror);
    if (mirror->due.first != nullptr || mirror->has_news)
        turn_in(mirror, 0);
}

/* ---- outages, and the passing of time ---- */

bool etcd_mirror_lacks_leader(const struct etcd_mirror *mirror)
{
    return caller_lacks_quorum(mirror->follower.caller) &&
           (!mirror->is_ready || apm2_watch_silence_ms(mirror->follower.watch) >= SILENCE_MS);
}

static void end_waits_for_leader(struct etcd_mirror *mirror, struct list *waits)
{
    static const struct etcd_error no_leader = {.kind = ETCD_NO_LEADER};

    for (struct list_link *link = waits->first, *next; link != nullptr; link = next) {
        next = link->next;
        if (!wait_of(link)->needs_leader)
            continue;
        wait_of(link)->error = &no_leader;
        list_append(&mirror->due, link);
        turn_in(mirror, 0);
    }
}

void etcd_mirror_tend(struct etcd_mirror *mirror)
{
    const struct etcd_store *store = &mirror->follower.store;
    const uint64_t now_ms = clock_mono_ms();

    if (mirror->bytes_max == 0 && mirror->pins.first == nullptr &&
        (mirror->is_ready || mirror->load.follower != nullptr))
        drop(mirror, "gateway_mirror_memory is 0", 0);
    load_after(mirror, mirror->pause_ms);
    while (history_bytes(mirror) > SMALL_HISTORY_BYTES && can_trim_log(mirror) &&
           now_ms > store->log[store->log_first]->seen_ms + HISTORY_MS)
        etcd_mirror_trim(mirror);
    if (etcd_mirror_lacks_leader(mirror)) {
        end_waits_for_leader(mirror, &mirror->asked);
        end_waits_for_leader(mirror, &mirror->unasked);
    }
    if (mirror->was_loading != etcd_mirror_is_loading(mirror))
        turn_in(mirror, 0);
}
