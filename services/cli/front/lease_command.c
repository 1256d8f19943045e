#include "services/cli/front/lease_command.h"

#include <stdio.h>

#include "common/platform/os/clock.h"
#include "services/cli/front/event_command.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/lease/lease_submit.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/ops/lease/recall.h"
#include "services/cli/output/output_json.h"

static void print_grant(const struct invocation *invocation, const struct lease_call *call)
{
    const struct apm2_lease *lease = lease_call_batch(call)->lease;
    const char *type = event_info(call->type)->name;
    char bundle[GRANT_ID_BYTES], until[LEASE_TIME_BYTES];

    hex_encode(lease_call_batch(call)->bundle->id, APM2_HASH_BYTES, bundle);
    lease_time_text(lease->expires_ms, until);
    if (say_is_json(invocation)) {
        json_t *json = json_pack(
            "{s:s, s:s, s:s, s:I, s:s, s:s, s:s, s:I, s:I}", "type", type, "outcome", "APPLIED",
            "bundle", bundle, "height", (json_int_t)lease_call_batch(call)->height, "resource",
            call->resource, "holder", lease->holder, "lease_id", call->grant, "token",
            (json_int_t)lease->token, "expires_ms", (json_int_t)lease->expires_ms);
        output_json(json);
        json_decref(json);
        return;
    }
    (void)printf("%s applied at height %llu, bundle %s\n", type,
                 (unsigned long long)lease_call_batch(call)->height, bundle);
    (void)printf("%s is leased to %s until %s\ntoken %llu, lease id %s\n", call->resource,
                 lease->holder, until, (unsigned long long)lease->token, call->grant);
}

static void print_recall(const struct invocation *invocation, const struct lease_call *call)
{
    const struct batch *batch = lease_call_batch(call);
    char when[LEASE_TIME_BYTES], bundle[GRANT_ID_BYTES];
    uint64_t free_ms = lease_call_free_ms(call);

    hex_encode(batch->bundle->id, APM2_HASH_BYTES, bundle);
    if (say_is_json(invocation)) {
        json_t *json =
            json_pack("{s:s, s:s, s:s, s:I, s:s, s:I}", "type", "LeaseReleased", "outcome",
                      "APPLIED", "bundle", bundle, "height", (json_int_t)batch->height, "resource",
                      call->resource, "free_ms", (json_int_t)(free_ms != UINT64_MAX ? free_ms : 0));
        output_json(json);
        json_decref(json);
        return;
    }
    if (free_ms == UINT64_MAX)
        free_ms = batch->lease != nullptr ? batch->lease->expires_ms : 0;
    lease_time_text(free_ms != 0 ? free_ms : clock_wall_ms(), when);
    (void)printf("LeaseReleased applied at height %llu, bundle %s\n"
                 "Others can have %s from %s: by then its holder has noticed and stopped.\n"
                 "If you know that it has stopped already: %s\n",
                 (unsigned long long)batch->height, bundle, call->resource, when,
                 say_next(invocation, advice(RELEASE_NOW, call->resource, call->grant).text).text);
}

int lease_command(const struct invocation *invocation, enum event_type type, json_t *payload)
{
    const char *given_id = invocation->option[OPTION_lease_id];
    struct command_error error = {0};
    struct lease_call call = {};
    struct hash_text id;
    struct lease_request request = {type,
                                    invocation->args[0],
                                    payload,
                                    .holder = invocation->option[OPTION_holder],
                                    .lease_id = given_id != nullptr ? id.text : nullptr,
                                    .has_token = has_option(invocation, OPTION_token),
                                    .is_now = has_option(invocation, OPTION_now)};
    int code = 0;

    if ((given_id != nullptr && parse_hash(given_id, "--lease-id", &id, &error) != APM_OK) ||
        parse_u64(invocation, OPTION_token, (struct bounds){0, INT64_MAX}, &request.token,
                  &error) != APM_OK ||
        lease_submit(&invocation->target, &request, &call, &error) != APM_OK)
        code = say_error(invocation, &error);
    else if (recall_is_done(&call))
        print_recall(invocation, &call);
    else if (lease_call_has_grant(&call))
        print_grant(invocation, &call);
    else
        code = submit_report_event(invocation, event_info(type)->name, &call.submitter,
                                   lease_call_batch(&call));
    if (call.batches.n > 0)
        submit_tell_request(&call.submitter, lease_call_batch(&call));
    json_decref(payload);
    lease_call_close(&call);
    return code;
}
