#include "services/gateway/etcd/etcd_mirror.h"

#include <stdio.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/limits.h"

#define PATIENCE_MS 3000u
#define REPLAY_MS 2000u
#define RETRY_MS 1000u
#define RETRY_TOO_LARGE_MS 600000u
#define PROBE_TIMEOUT_MS 5000u
#define PROBE_PAUSE_MS 50u
/* The watch usually brings a write as soon as its outcome comes, without being hurried. */
#define HURRY_AFTER_MS 3u
#define SLICE_US 1000u
#define TIDY_MS 10000u

/* History is kept for ten minutes, or for 30 seconds if it is large, and while it is small. */
#define HISTORY_MS 600000u
#define LARGE_HISTORY_MS 30000u
#define LARGE_HISTORY_SHARE 4u
#define SMALL_HISTORY_BYTES (4u * MIB)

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
    for (struct list_link *link = mirror->listeners.first; link != NULL; link = link->next) {
        struct etcd_listener *listener = OWNER_OF(link, struct etcd_listener, link);
        listener->notify(listener);
    }
}

/* ---- filling and dropping ---- */

static void drop(struct etcd_mirror *mirror, const char *why, uint64_t retry_ms)
{
    LOG_WARN("no_mirror", F_STR("caller", caller_name(mirror->follower.caller)),
             F_STR("detail", why), F_U64("retry_ms", retry_ms));
    etcd_follower_stop(&mirror->follower);
    etcd_follower_stop(&mirror->replay);
    mirror->is_ready = false;
    mirror->patient_until_ms = mirror->probed_at = 0;
    mirror->retry_ms = clock_mono_ms() + retry_ms;
    tell_listeners(mirror);
    turn_in(mirror, 0);
}

static void drop_as_too_large(struct etcd_mirror *mirror)
{
    drop(mirror, "its keys need more than gateway_mirror_memory; raise that", RETRY_TOO_LARGE_MS);
}

static bool must_trim(const struct etcd_mirror *mirror, uint64_t now_ms)
{
    const struct etcd_store *store = &mirror->follower.store;

    if (store->log_first == store->log_end ||
        store->log[store->log_first]->object.revision > mirror->follower.revision)
        return false;
    uint64_t age_ms = now_ms - store->log[store->log_first]->seen_ms;
    return store->n_bytes > mirror->bytes_max ||
           (age_ms > LARGE_HISTORY_MS &&
            store->n_history_bytes > mirror->bytes_max / LARGE_HISTORY_SHARE) ||
           (age_ms > HISTORY_MS && store->n_history_bytes > SMALL_HISTORY_BYTES);
}

static void trim(struct etcd_mirror *mirror)
{
    const struct etcd_store *store = &mirror->follower.store;

    for (uint64_t now_ms = clock_mono_ms(); must_trim(mirror, now_ms);)
        etcd_store_trim(&mirror->follower.store);
    if (store->n_bytes > mirror->bytes_max + store->n_history_bytes)
        drop_as_too_large(mirror);
}

static void on_news(void *state)
{
    struct etcd_mirror *mirror = state;

    mirror->has_news = true;
    turn_in(mirror, 0);
}

static void on_tidy(void *state)
{
    struct etcd_mirror *mirror = state;

    on_news(mirror);
    if (mirror->is_ready)
        timer_start(&mirror->tidy, mirror->follower.caller, TIDY_MS, on_tidy, mirror);
}

static void on_listed(void *state, struct apm2_call *call)
{
    struct etcd_mirror *mirror = state;
    const struct apm2_objects *all = apm2_call_objects(call);
    struct etcd_store *store = &mirror->follower.store;
    struct apm2_error_detail why;

    if (!apm2_call_result(call, &why) ||
        !etcd_follower_start(&mirror->follower, all->revision, &why)) {
        if (strcmp(why.error, "TOO_LARGE") == 0)
            drop_as_too_large(mirror);
        else
            drop(mirror, why.text, RETRY_MS);
        return;
    }
    for (size_t i = 0; i < all->n && store->n_bytes <= mirror->bytes_max; i++)
        etcd_store_load(store, all->list[i]);
    mirror->is_ready = true;
    mirror->listed_at = all->revision;
    trim(mirror);
    tell_listeners(mirror);
    on_tidy(mirror);
}

void etcd_mirror_use(struct etcd_mirror *mirror, struct caller *caller, uint64_t bytes_max)
{
    const struct apm2_selection all = {
        .size = sizeof(all), .prefix = caller_prefix(caller), .bytes_max = bytes_max};
    struct apm2_call *call;

    if (bytes_max > mirror->bytes_max)
        mirror->retry_ms = 0;
    mirror->bytes_max = bytes_max;
    mirror->follower.caller = caller;
    mirror->follower.wake = on_news;
    mirror->follower.state = mirror;
    if (mirror->is_ready || mirror->fill.call != NULL || bytes_max == 0 ||
        clock_mono_ms() < mirror->retry_ms ||
        !apm2_call_list(caller_session(caller), &all, &call, NULL))
        return;
    pending_start(&mirror->fill, call, on_listed, mirror);
    mirror->patient_until_ms = clock_mono_ms() + PATIENCE_MS;
    timer_start(&mirror->tidy, caller, PATIENCE_MS, on_tidy, mirror);
}

void etcd_mirror_close(struct etcd_mirror *mirror)
{
    etcd_follower_stop(&mirror->follower);
    etcd_follower_stop(&mirror->replay);
    pending_cancel(&mirror->fill);
    pending_cancel(&mirror->probe);
    timer_cancel(&mirror->turn);
    timer_cancel(&mirror->hurry);
    timer_cancel(&mirror->tidy);
    timer_cancel(&mirror->gather);
}

struct etcd_compaction etcd_mirror_compaction(const struct etcd_mirror *mirror)
{
    char name[EVENT_RESOURCE_MAX + sizeof(ETCD_COMPACTED_NAME)];
    uint64_t revision = 0;

    (void)snprintf(name, sizeof(name), "%s" ETCD_COMPACTED_NAME,
                   caller_prefix(mirror->follower.caller));
    const struct apm2_object *object =
        etcd_store_get(&mirror->follower.store, name, mirror->follower.revision);
    if (object == NULL)
        return (struct etcd_compaction){0, 0};
    for (size_t i = 0; i < object->value_size && revision <= object->revision; i++)
        revision = 10 * revision + (uint8_t)(((const char *)object->value)[i] - '0');
    return (struct etcd_compaction){revision < object->revision ? revision : object->revision,
                                    object->revision};
}

/* ---- the history before the fill ---- */

bool etcd_mirror_deepen(struct etcd_mirror *mirror)
{
    if (mirror->listed_at != 0 && mirror->listed_at == mirror->follower.store.floor) {
        mirror->listed_at = 0;
        mirror->replay_until_ms = clock_mono_ms() + REPLAY_MS;
        mirror->replay = (struct etcd_follower){
            .caller = mirror->follower.caller, .wake = on_news, .state = mirror};
        (void)etcd_follower_start(&mirror->replay, 0, NULL);
        on_news(mirror);
    }
    return mirror->replay.watch != NULL && clock_mono_ms() < mirror->replay_until_ms;
}

/* True: there is more to do at once. */
static bool continue_replay(struct etcd_mirror *mirror)
{
    struct etcd_follower *replay = &mirror->replay;

    if (replay->watch == NULL)
        return false;
    enum etcd_pump result = etcd_follower_pump(replay, NULL);
    if (result == ETCD_PUMP_FAILED || clock_mono_ms() >= mirror->replay_until_ms ||
        replay->store.n_bytes + mirror->follower.store.n_bytes > mirror->bytes_max)
        etcd_follower_stop(replay);
    else if (etcd_follower_has(replay, mirror->follower.revision))
        etcd_follower_move(&mirror->follower, replay);
    else
        etcd_follower_hurry(replay, mirror->follower.revision);
    return result == ETCD_PUMP_MORE;
}

/* ---- the validators' revision ---- */

static void fail_probe(struct etcd_mirror *mirror, const struct apm2_error_detail *why)
{
    enum etcd_error_kind kind = etcd_error_of_name(why->error);
    bool is_refused = kind != ETCD_UNAVAILABLE && kind != ETCD_UNDECIDED;

    if (is_refused)
        (void)etcd_error_explain(&mirror->refusal, kind, "%s (%s)", why->text, why->error);
    while (mirror->asked.first != NULL) {
        wait_of(mirror->asked.first)->is_refused = is_refused;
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
    uint64_t revision = apm2_call_objects(call)->revision;
    if (revision < mirror->probed_at)
        drop(mirror, "the cluster has gone back to an earlier revision", 0);
    uint32_t n_answered = 0;
    for (; mirror->asked.first != NULL; n_answered++) {
        wait_of(mirror->asked.first)->revision = revision;
        list_append(&mirror->behind, mirror->asked.first);
    }
    merge_line_answer(&mirror->crowd, n_answered, clock_mono_ms());
    mirror->has_waited = true;
    turn_in(mirror, 0);
}

static void probe(struct etcd_mirror *mirror)
{
    const struct apm2_selection nothing = {.size = sizeof(nothing),
                                           .name = ETCD_NO_NAME,
                                           .omits_values = true,
                                           .timeout_ms = PROBE_TIMEOUT_MS};
    struct apm2_error_detail why;
    struct apm2_call *call;

    if (mirror->unasked.first == NULL || mirror->probe.call != NULL)
        return;
    uint64_t now_ms = clock_mono_ms(),
             due_ms = merge_line_due_ms(&mirror->crowd, mirror->unasked_ms);
    if (now_ms < due_ms) {
        timer_start(&mirror->gather, mirror->follower.caller, due_ms - now_ms, turn, mirror);
        return;
    }
    timer_cancel(&mirror->gather);
    while (mirror->unasked.first != NULL)
        list_append(&mirror->asked, mirror->unasked.first);
    mirror->probed_at = mirror->is_ready ? mirror->follower.revision : 0;
    if (apm2_call_list(caller_session(mirror->follower.caller), &nothing, &call, &why))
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
    wait->is_refused = false;
    list_append(&mirror->behind, &wait->link);
    timer_start(&wait->deadline, mirror->follower.caller, timeout_ms, on_deadline, wait);
    turn_in(mirror, 0);
}

void etcd_mirror_sync(struct etcd_mirror *mirror, struct etcd_wait *wait, uint64_t timeout_ms)
{
    uint64_t now_ms = clock_mono_ms();

    if (mirror->unasked.first == NULL)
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

    if (!mirror->is_ready && clock_mono_ms() < mirror->patient_until_ms)
        return;
    for (struct list_link *link = mirror->behind.first, *next; link != NULL; link = next) {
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

static void take_news(struct etcd_mirror *mirror)
{
    struct apm2_error_detail why;
    bool is_replaying = continue_replay(mirror);
    enum etcd_pump result = etcd_follower_pump(&mirror->follower, &why);

    mirror->has_news = is_replaying || result == ETCD_PUMP_MORE;
    if (result == ETCD_PUMP_FAILED)
        drop(mirror, why.text, strcmp(why.error, "HISTORY_CUT") == 0 ? 0 : RETRY_MS);
    else
        trim(mirror);
}

/* A wait that ends may start others, or cancel them. */
static void turn(void *state)
{
    struct etcd_mirror *mirror = state;

    if (mirror->is_ready && mirror->has_news)
        take_news(mirror);
    release_caught_up(mirror);
    if (mirror->told_revision != mirror->follower.revision)
        tell_listeners(mirror);
    for (uint64_t until_us = clock_mono_us() + SLICE_US;
         mirror->due.first != NULL && clock_mono_us() < until_us;) {
        struct etcd_wait *wait = wait_of(mirror->due.first);
        if (mirror->is_ready &&
            !etcd_follower_has(&mirror->follower, wait->revision)) { /* a fill has ended since */
            list_append(&mirror->behind, &wait->link);
            turn_in(mirror, 0);
            continue;
        }
        etcd_wait_cancel(wait);
        if (mirror->is_ready)
            wait->revision = mirror->follower.revision;
        wait->done(wait->state, wait->is_refused ? &mirror->refusal : NULL);
    }
    probe(mirror);
    if (mirror->due.first != NULL || (mirror->is_ready && mirror->has_news))
        turn_in(mirror, 0);
}
