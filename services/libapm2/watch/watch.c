#include "services/libapm2/watch/watch.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/watch/channel.h"
#include "services/libapm2/watch/stream_witness.h"
#include "services/libapm2/watch/watch_shared.h"

constexpr unsigned LISTINGS_MAX = 32;
constexpr unsigned LIST_AGAIN_MS = 200;
/* A lease that has run out is listed until a block ends it, which takes this long. */
constexpr unsigned ENDING_MS = 300;
constexpr unsigned LISTINGS_FOR_ENDS = 6;
/* No recovery fits into this time, so the list and the stream are of one history. */
constexpr unsigned LIST_FRESH_MS = 3000;

/* ---- the end ---- */

static struct watch_waiter *waiter_of(struct list_link *link)
{
    return OWNER_OF(link, struct watch_waiter, link);
}

static void stop_listing(struct apm2_watch *watch)
{
    struct engine_watches *shared = watches_of(watch->task.engine);

    shared->n_listing -= watch->listing != nullptr;
    listing_free(&watch->listing);
    list_remove(&watch->in_line.link);
    if (shared->unlisted.first != nullptr)
        task_soon(OWNER_OF(shared->unlisted.first, struct task_link, link)->task);
}

/* The subscription stays, for its cursor. */
static void end(struct apm2_watch *watch, const struct apm2_error_detail *why)
{
    if (watch->phase == WATCH_ENDED)
        return;
    watch->error = *why;
    watch->phase = WATCH_ENDED;
    stop_listing(watch);
    subscription_free(&watch->probe);
    if (watch->subscription != nullptr)
        subscription_fail(watch->subscription, &watch->error, false);
    task_cancel(&watch->task);
    list_remove(&watch->link);
}

static void close_down(struct apm2_watch *watch)
{
    struct apm2_error_detail why;

    (void)apm2_fail(&why, APM_ERR_CLOSED, nullptr);
    end(watch, &why);
    while (watch->waiters.first != nullptr)
        waiter_of(watch->waiters.first)->notify(waiter_of(watch->waiters.first), &why);
    MUST(pthread_cond_broadcast(&watch->ready) == 0);
}

void watches_end_all(struct apm2_session *session)
{
    while (session->watches.first != nullptr)
        close_down(OWNER_OF(session->watches.first, struct apm2_watch, link));
}

/* ---- locating the present ---- */

/* After a list of objects, `n_records` is its revision, which is the next record's token. */
static void subscribe(struct apm2_watch *watch, uint64_t n_records)
{
    struct subscription_plan plan = watch->plan.subscription;

    plan.is_from_now = watch->plan.is_from_now;
    if (watch->plan.is_from_now)
        plan.from =
            (struct stream_cursor){.epoch = watch->task.engine->cluster->epoch,
                                   .next = n_records - min_u64(n_records, watch->plan.n_before)};
    if (watch->plan.is_from_now && plan.kind == STREAM_OBJECTS)
        plan.start = START_AT_TOKEN;
    if (watch->plan.ends_at_newest)
        plan.end = n_records;
    watch->subscription = subscription_new(&watch->task, &plan);
    watch->phase = WATCH_BEGINNING;
}

static void start_probe(struct apm2_watch *watch)
{
    struct subscription_plan plan = watch->plan.subscription;

    plan.from = (struct stream_cursor){.next = ERAS_FAR - 1};
    plan.start = START_AT_RECORD;
    if (watch->probe == nullptr)
        watch->probe = subscription_new(&watch->task, &plan);
}

static void locate_by_probe(struct apm2_watch *watch)
{
    start_probe(watch);
    if (subscription_has_failed(watch->probe))
        end(watch, &watch->probe->error);
    else if (watch->probe->has_begun)
        subscribe(watch, watch->probe->n_records);
}

static bool is_of_leases(const struct apm2_watch *watch)
{
    return watch->plan.subscription.kind == STREAM_CHANGES;
}

static bool lists_objects(const struct apm2_watch *watch)
{
    return watch->plan.subscription.kind == STREAM_OBJECTS && watch->plan.is_from_now;
}

static void start_listing(struct apm2_watch *watch)
{
    struct engine_watches *shared = watches_of(watch->task.engine);
    const struct subscription_plan *of = &watch->plan.subscription;
    struct listing_plan plan = {
        .table = ROWS_LEASES, .space = of->space, .name = READ_ANY_RESOURCE};
    const struct apm2_selection selection = {.name = of->is_prefix ? nullptr : of->name,
                                             .prefix = of->is_prefix ? of->name : nullptr};

    if (shared->n_listing >= LISTINGS_MAX) {
        if (watch->in_line.link.list == nullptr)
            list_append(&shared->unlisted, &watch->in_line.link);
        return;
    }
    stop_listing(watch); /* leaves the line, in which the next one may find room too */
    if (is_of_leases(watch)) {
        plan.name = of->is_prefix ? nullptr : of->name;
        plan.prefix = of->is_prefix && of->name[0] != 0 ? of->name : nullptr;
    }
    plan.objects = lists_objects(watch) ? &selection : nullptr;
    watch->listing = listing_start(&watch->task, &plan);
    watch->n_pages = 0;
    shared->n_listing++;
}

/* The list would name a holder that has none of its lease left. The block that ends it is about to
 * come. Among many leases, one may always have just run out. */
static bool awaits_ends(struct apm2_watch *watch)
{
    uint64_t over_ms = watch->holders.over_since_ms;
    bool is_late = !watch->plan.subscription.is_prefix || over_ms < io_wall_ms() - ENDING_MS;

    return over_ms != UINT64_MAX && is_late && ++watch->n_listings < LISTINGS_FOR_ENDS;
}

static void take_listing(struct apm2_watch *watch, uint64_t now_ms)
{
    uint64_t n_records = listing_position(watch->listing).n_records;

    watch->owes_present = is_of_leases(watch) || lists_objects(watch);
    watch->present_bytes = listing_position(watch->listing).n_bytes;
    holders_release(&watch->holders);
    apm2_objects_free(&watch->objects);
    watch->objects = listing_take_objects(watch->listing);
    if (is_of_leases(watch))
        holders_copy(watch->listing, &watch->holders);
    stop_listing(watch);
    watch->listed_ms = now_ms;
    if (is_of_leases(watch) && awaits_ends(watch)) {
        start_probe(watch);
        watch->list_ms = now_ms + LIST_AGAIN_MS;
        watch->begin_by_ms = after_ms(now_ms, watch->plan.timeout_ms);
        return;
    }
    subscribe(watch, n_records);
}

static void follow_listing(struct apm2_watch *watch, uint64_t now_ms)
{
    uint64_t n_pages = listing_position(watch->listing).n_pages;

    if (n_pages > watch->n_pages)
        watch->begin_by_ms = after_ms(now_ms, watch->plan.timeout_ms);
    watch->n_pages = n_pages;
    switch (listing_state(watch->listing)) {
    case LISTING_OPEN:
        return;
    case LISTING_DONE:
        take_listing(watch, now_ms);
        return;
    case LISTING_REFUSED:
        listing_explain(watch->listing, &watch->trouble);
        end(watch, &watch->trouble);
        return;
    case LISTING_TOO_FEW:
        listing_explain(watch->listing, &watch->trouble);
        stop_listing(watch);
        watch->list_ms = now_ms + LIST_AGAIN_MS;
        return;
    }
}

static void locate(struct apm2_watch *watch, uint64_t now_ms)
{
    if (!watch->plan.is_from_now && !watch->plan.ends_at_newest)
        subscribe(watch, 0);
    else if (watch->plan.is_stale)
        locate_by_probe(watch);
    else if (watch->listing != nullptr)
        follow_listing(watch, now_ms);
    else if (now_ms >= watch->list_ms)
        start_listing(watch);
    if (watch->phase == WATCH_LOCATING && now_ms < watch->list_ms)
        task_at(&watch->task, watch->list_ms);
}

/* ---- steps ---- */

static void await_beginning(struct apm2_watch *watch, uint64_t now_ms)
{
    if (subscription_has_failed(watch->subscription)) {
        end(watch, &watch->subscription->error);
    } else if (!watch->subscription->has_begun && !watch->subscription->awaits_start) {
        return;
    } else if (watch->owes_present && now_ms > watch->listed_ms + LIST_FRESH_MS +
                                                   engine_allowance_ms(watch->task.engine)) {
        start_probe(watch); /* keeps the stream, so that the next attempt begins at once */
        subscription_free(&watch->subscription);
        watch->phase = WATCH_LOCATING;
        task_soon(&watch->task);
    } else if (watch->subscription->awaits_start) {
        task_at(&watch->task, now_ms + LIST_AGAIN_MS);
    } else {
        subscription_free(&watch->probe);
        watch->phase = WATCH_FOLLOWING;
        watch->has_begun = true;
    }
}

static void end_unbegun(struct apm2_watch *watch)
{
    const struct subscription *asking = watch->subscription != nullptr ? watch->subscription
                                        : watch->plan.is_stale         ? watch->probe
                                                                       : nullptr;
    struct apm2_error_detail why = watch->trouble;

    if (asking != nullptr && asking->channel != nullptr)
        channel_explain(asking, &why);
    else if (why.error[0] == 0 && watch->listing != nullptr)
        listing_explain(watch->listing, &why);
    else if (why.error[0] == 0)
        (void)apm2_fail(&why, APM_ERR_TIMED_OUT, "the present state was not listed in time");
    end(watch, &why);
}

uint64_t watch_silence_ms(const struct apm2_watch *watch, uint64_t now_ms)
{
    const struct subscription *subscription = watch->subscription;

    if (subscription == nullptr)
        return now_ms - watch->made_ms;
    bool is_paused = subscription->channel == nullptr && !subscription_has_failed(subscription);
    return is_paused || now_ms < subscription->heard_ms ? 0 : now_ms - subscription->heard_ms;
}

static void follow(struct apm2_watch *watch, uint64_t now_ms)
{
    struct subscription *subscription = watch->subscription;
    uint64_t silence_ms = watch_silence_ms(watch, now_ms), max_ms = watch->plan.silence_max_ms;
    struct apm2_error_detail why;

    subscription_check_lag(subscription, now_ms);
    if (subscription_has_failed(subscription))
        return;
    max_ms = max_u64(max_ms, STREAM_OVERDUE_MS + engine_allowance_ms(watch->task.engine));
    if (silence_ms < max_ms) {
        task_at(&watch->task, after_ms(now_ms, max_ms - silence_ms));
        return;
    }
    channel_explain(subscription, &why);
    subscription_fail(subscription, &why, true);
}

bool watch_is_ready(const struct apm2_watch *watch)
{
    const struct subscription *subscription = watch->subscription;

    if (watch->phase != WATCH_FOLLOWING)
        return watch->phase == WATCH_ENDED;
    return watch->owes_present || watch->record != nullptr ||
           subscription_has_unread(subscription) || subscription_has_failed(subscription) ||
           subscription_is_complete(subscription);
}

/* nullptr: it has not failed. */
static const struct apm2_error_detail *failure_of(const struct apm2_watch *watch)
{
    if (watch->phase != WATCH_FOLLOWING)
        return watch->phase == WATCH_ENDED ? &watch->error : nullptr;
    return subscription_has_failed(watch->subscription) ? &watch->subscription->error : nullptr;
}

void watch_serve_waiters(struct apm2_watch *watch)
{
    bool is_following = watch->phase == WATCH_FOLLOWING;
    uint64_t reached = is_following ? subscription_revision(watch->subscription) : 0, wanted = 0;

    for (struct list_link *link = watch->waiters.first, *next; link != nullptr; link = next) {
        struct watch_waiter *waiter = waiter_of(link);
        next = link->next;
        if (waiter->revision == 0 ? watch_is_ready(watch) : reached >= waiter->revision)
            waiter->notify(waiter, nullptr);
        else if (failure_of(watch) != nullptr)
            waiter->notify(waiter, failure_of(watch));
        else if (waiter->revision != 0 && (wanted == 0 || waiter->revision < wanted))
            wanted = waiter->revision;
    }
    if (is_following && wanted != watch->subscription->hurry_revision)
        channel_hurry(watch->subscription, wanted);
}

static uint64_t begin_by_ms(const struct apm2_watch *watch)
{
    const struct engine *engine = watch->task.engine;

    const uint64_t max_ms = watch->plan.has_default_timeout ? CLOCK_NEVER : engine->stretch_max_ms;

    return after_ms(watch->begin_by_ms, min_u64(max_ms, engine_stretch_ms(engine)));
}

static void step(struct task *task, uint64_t now_ms)
{
    struct apm2_watch *watch = OWNER_OF(task, struct apm2_watch, task);

    if (watch->phase == WATCH_LOCATING)
        locate(watch, now_ms);
    if (watch->phase == WATCH_BEGINNING)
        await_beginning(watch, now_ms);
    if (watch->phase == WATCH_FOLLOWING)
        follow(watch, now_ms);
    else if (watch->phase != WATCH_ENDED && now_ms >= begin_by_ms(watch))
        end_unbegun(watch);
    else if (watch->phase != WATCH_ENDED)
        task_at(task, begin_by_ms(watch));
    watch_serve_waiters(watch);
    if (watch_is_ready(watch))
        MUST(pthread_cond_broadcast(&watch->ready) == 0);
}

/* ---- life ---- */

static struct apm2_watch *new_watch(struct apm2_session *session, const struct watch_plan *plan)
{
    struct engine *engine = session->engine;
    struct apm2_watch *watch = mem_new(1, sizeof(*watch));

    watch->task = (struct task){.engine = engine, .step = step};
    watch->session = session_ref(session);
    watch->plan = *plan;
    watch->chain = engine->cluster->genesis->chain;
    watch->made_ms = io_now_ms();
    watch->begin_by_ms = after_ms(watch->made_ms, plan->timeout_ms);
    watch->in_line.task = &watch->task;
    watch->item.space = watch->plan.subscription.space;
    watch->item.is_confirmed = engine_confirms(engine);
    MUST(pthread_cond_init(&watch->ready, nullptr) == 0);
    list_append(&session->watches, &watch->link);
    watches_of(engine)->n++;
    task_soon(&watch->task);
    return watch;
}

static bool add_watch(struct apm2_session *session, const struct watch_plan *plan,
                      struct apm2_watch **ret_watch, struct apm2_error_detail *ret_detail)
{
    if (watches_of(session->engine)->n >= APM2_WATCHES_MAX)
        return apm2_fail(ret_detail, APM_ERR_BUSY,
                         "this process has 16384 watches; close some, or watch a prefix");
    *ret_watch = new_watch(session, plan);
    return true;
}

static bool open_watch(struct apm2_session *session, const struct apm2_watch_options *options,
                       enum stream_kind kind, struct apm2_watch **ret_watch,
                       struct apm2_error_detail *ret_detail)
{
    struct watch_plan plan;

    if (!session_enter(session, ret_detail))
        return false;
    const bool is_good = watch_options_read(session, options, kind, &plan, ret_detail) &&
                         add_watch(session, &plan, ret_watch, ret_detail);
    engine_unlock(session->engine);
    return is_good;
}

bool apm2_watch_prefixes(struct apm2_session *session, const struct apm2_watch_options *options,
                         struct apm2_prefixes prefixes, struct apm2_watch **ret_watch,
                         struct apm2_error_detail *ret_detail)
{
    struct watch_plan plan;

    if (!session_enter(session, ret_detail))
        return false;
    bool is_good = watch_options_read(session, options, STREAM_OBJECTS, &plan, ret_detail);
    if (is_good) {
        watch_options_narrow(&plan, prefixes);
        is_good = add_watch(session, &plan, ret_watch, ret_detail);
    }
    engine_unlock(session->engine);
    return is_good;
}

bool apm2_watch_leases(struct apm2_session *session, const struct apm2_watch_options *options,
                       struct apm2_watch **ret_watch, struct apm2_error_detail *ret_detail)
{
    return open_watch(session, options, STREAM_CHANGES, ret_watch, ret_detail);
}

bool apm2_watch_records(struct apm2_session *session, const struct apm2_watch_options *options,
                        struct apm2_watch **ret_watch, struct apm2_error_detail *ret_detail)
{
    return open_watch(session, options, STREAM_RECORDS, ret_watch, ret_detail);
}

bool apm2_watch_objects(struct apm2_session *session, const struct apm2_watch_options *options,
                        struct apm2_watch **ret_watch, struct apm2_error_detail *ret_detail)
{
    return open_watch(session, options, STREAM_OBJECTS, ret_watch, ret_detail);
}

void apm2_watch_keep_apart(struct apm2_watch *watch)
{
    engine_lock(watch->task.engine);
    struct subscription *subscription = watch->subscription;
    watch->plan.subscription.is_apart = true;
    if (subscription != nullptr)
        subscription->plan.is_apart = true;
    if (subscription != nullptr && subscription->channel != nullptr) {
        channel_leave(subscription);
        channel_join(subscription);
    }
    engine_unlock(watch->task.engine);
}

void apm2_watch_close(struct apm2_watch **watch)
{
    struct apm2_watch *self = *watch;

    *watch = nullptr;
    if (self == nullptr || engine_is_inherited(self->task.engine))
        return;
    struct engine *engine = self->task.engine;
    engine_lock(engine);
    close_down(self);
    subscription_free(&self->subscription);
    if (self->record != nullptr)
        taken_item_release(&self->record->taken);
    watches_of(engine)->n--;
    session_unref(self->session);
    engine_unlock(engine);
    (void)pthread_cond_destroy(&self->ready);
    holders_release(&self->holders);
    apm2_objects_free(&self->objects);
    free(self->record);
    watch_item_release(&self->item);
    free(self);
}
