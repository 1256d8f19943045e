/* Makes a read of one request go on until the request is decided.
 *
 * After a read that finds it pending, the call subscribes to the request's changes and rests. A
 * change only says when to read again, so every result comes from an ordinary confirmed read. */
#include <stdio.h>

#include "common/platform/json/json_show.h"
#include "services/libapm2/api/approval_call.h"
#include "services/libapm2/watch/stream_witness.h"

/* The pause after an outage has failed a read, or has ended the subscription. */
constexpr unsigned RETRY_MS = 1000;

static void subscribe(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);
    struct subscription_plan plan = {
        .kind = STREAM_OBJECTS,
        .from = {.epoch = call->task.engine->cluster->epoch, .next = approval->objects->revision},
        .start = START_AT_TOKEN,
        .end = UINT64_MAX,
        .lag_max_ms = APM2_FOREVER};

    (void)snprintf(plan.space, sizeof(plan.space), "%s", approval->task.space);
    (void)snprintf(plan.name, sizeof(plan.name), "%s", approval->task.id);
    approval->wait.subscription = subscription_new(&call->task, &plan);
    approval->wait.has_begun = false;
}

static void retry_later(struct apm2_call *call)
{
    struct approval_wait *wait = &approval_of(call)->wait;

    subscription_free(&wait->subscription);
    wait->is_resting = true;
    wait->retry_ms = io_now_ms() + RETRY_MS;
    task_at(&call->task, wait->retry_ms);
}

bool approval_wait_goes_on(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);
    struct approval_wait *wait = &approval->wait;
    const char *stage = json_string_value(json_object_get(approval->result, "stage"));

    if (!wait->is_wanted || strcmp(stage, "pending") != 0)
        return false;
    json_decref(wait->pending);
    wait->pending = json_incref(approval->result);
    wait->is_resting = true;
    wait->has_failed = false;
    if (wait->subscription == nullptr)
        subscribe(call);
    task_soon(&call->task); /* a change may have come during the read */
    return true;
}

bool approval_wait_outlasts(struct apm2_call *call, const struct apm2_error_detail *why)
{
    struct approval_wait *wait = &approval_of(call)->wait;
    const enum apm_err err = apm_err_named(why->error);

    if (!wait->is_wanted ||
        (err != APM_ERR_UNREACHABLE && err != APM_ERR_TIMED_OUT && err != APM_ERR_NOT_CURRENT &&
         err != APM_ERR_UNDECIDED && err != APM_ERR_BUSY))
        return false;
    wait->has_failed = true;
    retry_later(call);
    return true;
}

/* The beginning counts as news, because a recovery between the read and the beginning may have
 * removed the request without a change in the stream. */
static bool take_news(struct approval_wait *wait)
{
    bool has_news = wait->subscription->has_begun && !wait->has_begun;
    struct taken_item item;

    wait->has_begun = wait->subscription->has_begun;
    for (; subscription_take(wait->subscription, &item); has_news = true)
        taken_item_release(&item);
    return has_news;
}

bool approval_wait_rests(struct apm2_call *call, uint64_t now_ms)
{
    struct approval_wait *wait = &approval_of(call)->wait;

    if (!wait->is_resting)
        return false;
    if (wait->subscription != nullptr && subscription_has_failed(wait->subscription))
        retry_later(call);
    if (wait->subscription == nullptr && now_ms < wait->retry_ms)
        task_at(&call->task, wait->retry_ms);
    else if (wait->subscription == nullptr || take_news(wait))
        wait->is_resting = false;
    if (!wait->is_resting)
        approval_begin_again(call);
    return wait->is_resting;
}

void approval_wait_release(struct approval_wait *wait)
{
    subscription_free(&wait->subscription);
    json_decref(wait->pending);
    wait->pending = nullptr;
}

struct apm2_approval_progress apm2_call_approval_progress(const struct apm2_call *call)
{
    struct engine *engine = call->task.engine;
    const struct approval_wait *wait = &approval_of(call)->wait;

    engine_lock(engine);
    const struct apm2_approval_progress progress = {
        .json = wait->pending != nullptr ? json_show(wait->pending, JSON_COMPACT) : nullptr,
        .is_silent =
            wait->has_failed || (wait->subscription != nullptr &&
                                 io_now_ms() > wait->subscription->heard_ms + STREAM_OVERDUE_MS +
                                                   engine_allowance_ms(engine))};
    engine_unlock(engine);
    return progress;
}
