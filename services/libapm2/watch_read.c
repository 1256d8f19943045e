/* The program's side of a watch. Items are formatted after the engine's mutex is released. */
#include <stdio.h>
#include <stdlib.h>

#include "services/libapm2/call.h"
#include "services/libapm2/watch.h"

/* False: the watch is inherited, and nothing is locked. */
static bool lock(const struct apm2_watch *watch)
{
    if (engine_is_inherited(watch->task.engine))
        return false;
    engine_lock(watch->task.engine);
    return true;
}

static struct stream_cursor_text text_of(const struct apm2_watch *watch,
                                         const struct stream_cursor *cursor)
{
    return stream_cursor_print(cursor, &watch->chain, watch->plan.subscription.space);
}

/* Until all present holders are told, a new watch has to list them again. */
static struct stream_cursor_text cursor_of(const struct apm2_watch *watch)
{
    if (!watch->has_begun || watch->owes_holders)
        return watch->plan.from;
    const struct stream_cursor cursor = subscription_cursor(watch->subscription);
    return text_of(watch, &cursor);
}

/* These four are called with the mutex, and release it. */
static void tell_holder(struct apm2_watch *watch)
{
    const struct subscription_plan *plan = &watch->plan.subscription;
    size_t i = watch->n_holders_told++, n = watch->holders.n;
    bool is_last = i == n || !plan->is_prefix;

    watch->owes_holders = !is_last;
    watch->item.cursor = cursor_of(watch);
    engine_unlock(watch->task.engine);
    if (i == 0)
        holders_sort(&watch->holders);
    if (i < n)
        watch_item_of_holder(&watch->item, watch->holders.list[i]);
    else if (plan->is_prefix)
        watch_item_of_listed(&watch->item, plan->name, n);
    else
        watch_item_of_free(&watch->item, plan->name);
    if (is_last)
        holders_release(&watch->holders);
}

static void tell_item(struct apm2_watch *watch, const struct taken_item *taken)
{
    const struct span bytes = span_of(taken->bytes, taken->size);

    engine_unlock(watch->task.engine);
    watch->item.cursor = text_of(watch, &taken->cursor);
    if (watch->plan.subscription.kind == STREAM_CHANGES)
        watch_item_of_change(&watch->item, bytes, taken->cursor.offset);
    else
        watch_item_of_record(&watch->item, bytes);
    free(taken->bytes);
}

static void tell_end(struct apm2_watch *watch)
{
    watch->item.cursor = cursor_of(watch);
    engine_unlock(watch->task.engine);
    watch_item_of_end(&watch->item);
}

static bool tell_failure(const struct apm2_watch *watch, struct apm2_error_detail *ret_detail)
{
    struct apm2_error_detail why =
        watch->phase == WATCH_ENDED ? watch->error : watch->subscription->error;
    size_t size = strlen(why.text);

    if (strcmp(why.error, apm_err_name(APM_ERR_FELL_BEHIND)) == 0)
        (void)snprintf(why.text + size, sizeof(why.text) - size, " %s", cursor_of(watch).text);
    engine_unlock(watch->task.engine);
    return apm2_pass_on(ret_detail, &why);
}

bool apm2_watch_next(struct apm2_watch *watch, uint64_t wait_ms, const struct apm2_item **ret_item,
                     struct apm2_error_detail *ret_detail)
{
    uint64_t until_ms = after_ms(clock_mono_ms(), wait_ms);
    struct taken_item taken;

    if (!lock(watch))
        return apm2_fail_forked(ret_detail);
    while (!watch_is_ready(watch) && wait_ms > 0 &&
           engine_wait(watch->task.engine, &watch->ready, until_ms))
        continue;
    if (!watch_is_ready(watch)) {
        engine_unlock(watch->task.engine);
        *ret_item = NULL;
        return true;
    }
    if (watch->phase == WATCH_ENDED)
        return tell_failure(watch, ret_detail);
    if (watch->owes_holders)
        tell_holder(watch);
    else if (subscription_take(watch->subscription, &taken))
        tell_item(watch, &taken);
    else if (subscription_is_complete(watch->subscription))
        tell_end(watch);
    else
        return tell_failure(watch, ret_detail);
    *ret_item = &watch->item.shown;
    return true;
}

/* The watch ends the call. */
static void await_watch(struct apm2_call *call, uint64_t now_ms)
{
    (void)call;
    (void)now_ms;
}

bool apm2_call_watch(struct apm2_watch *watch, struct apm2_call **ret_call,
                     struct apm2_error_detail *ret_detail)
{
    if (!session_enter(watch->session, ret_detail))
        return false;
    struct apm2_call *call = call_new(watch->session, CALL_PUBLIC, await_watch, CLOCK_NEVER);

    task_cancel(&call->task);
    list_append(&watch->calls, &call->on_subject.link);
    if (watch_is_ready(watch))
        call_end(call, NULL);
    engine_unlock(watch->task.engine);
    return call_hand_out(call, ret_call);
}

const char *apm2_watch_cursor(struct apm2_watch *watch)
{
    if (!lock(watch))
        return watch->item.cursor.text[0] != 0 ? watch->item.cursor.text : watch->plan.from.text;
    watch->cursor = cursor_of(watch);
    engine_unlock(watch->task.engine);
    return watch->cursor.text;
}

uint64_t apm2_watch_silence_ms(struct apm2_watch *watch)
{
    if (!lock(watch))
        return APM2_FOREVER;
    uint64_t silence_ms = watch_silence_ms(watch, clock_boot_ms());
    engine_unlock(watch->task.engine);
    return silence_ms;
}

static void name_doubted(const struct apm2_cluster *cluster, char *ret_text, size_t capacity)
{
    for (uint32_t i = 0; i < cluster->members.n; i++) {
        size_t size = strlen(ret_text);
        if (cluster->is_doubted[i])
            (void)snprintf(ret_text + size, capacity - size, "%s%s", size > 0 ? " " : "",
                           cluster->members.cards[i].id);
    }
}

struct apm2_watch_progress apm2_watch_progress(struct apm2_watch *watch)
{
    struct apm2_watch_progress progress = {.has_begun = false};

    engine_lock(watch->task.engine);
    const struct subscription *subscription = watch->subscription;
    if (watch->phase == WATCH_FOLLOWING)
        progress = (struct apm2_watch_progress){
            .first = subscription->first,
            .next = subscription_cursor(subscription).next,
            .n_records = subscription->n_records,
            .has_begun = true,
            .has_skipped = subscription->first > subscription->plan.from.next,
        };
    name_doubted(watch->task.engine->cluster, progress.doubted, sizeof(progress.doubted));
    engine_unlock(watch->task.engine);
    return progress;
}
