#include "services/cli/front/submit_report.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/submit/full_room.h"
#include "services/cli/ops/submit/submit_input.h"

static void say_room(const struct invocation *invocation, const struct submitter *submitter,
                     const struct batch_event *event, enum outcome code)
{
    const struct room_refusal refusal = {code, apm2_event_type(event->event),
                                         apm2_key_public(submitter->key),
                                         apm2_event_namespace(event->event), nullptr};
    struct command_error error = {.err = APM_ERR_REJECTED};

    full_room_explain(&invocation->target, &refusal, &error);
    if (error.message[0] != 0)
        (void)say_error(invocation, &error);
}

/* The first event that found no room stands for all of them. */
static void explain_room(const struct invocation *invocation, const struct submitter *submitter,
                         const struct batches *batches)
{
    for (const struct batch *batch = batches->list; batch < batches->list + batches->n; batch++) {
        for (uint32_t i = 0; batch->state == BATCH_FINAL && i < batch->n_events; i++) {
            if (!full_room_is_cause(batch->codes[i]))
                continue;
            say_room(invocation, submitter, &batch->events[i], batch->codes[i]);
            return;
        }
    }
}

static enum apm_err submit(const struct invocation *invocation, struct submitter *submitter,
                           uint32_t per_bundle, int *ret_code, struct command_error *error)
{
    struct batches batches = {0};
    struct submit_totals totals;
    const struct submit_input input = {invocation->args[0], submitter->chain, per_bundle,
                                       &invocation->target};
    enum apm_err err = submit_input_read(&input, &batches, error);
    if (err != APM_OK)
        return err;
    submitter->progress = submit_progress;
    submitter->context = &batches.n;
    err = submitter_run(submitter, &batches, &totals, error);
    if (err == APM_OK) {
        if (tell_is_watched())
            tell_progress("%s", "");
        *ret_code = submit_report(invocation, batches.list, batches.n, &totals);
        if (!say_is_json(invocation))
            explain_room(invocation, submitter, &batches);
    }
    batches_release(&batches);
    return err;
}

int cmd_event_submit(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct submitter submitter;
    uint64_t per_bundle = 1;
    int code = 0;

    enum apm_err err = parse_u64(invocation, OPTION_bundle, (struct bounds){1, BUNDLE_EVENTS_MAX},
                                 &per_bundle, &error);
    if (err == APM_OK)
        err =
            submitter_prepare(&invocation->target,
                              (struct session_terms){.trusts_node = invocation->target.trusts_node},
                              &submitter, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);
    err = submit(invocation, &submitter, (uint32_t)per_bundle, &code, &error);
    return err == APM_OK ? code : say_error(invocation, &error);
}
