#include "services/cli/front/grant_command.h"

#include "common/platform/os/log.h"
#include "common/pure/event/event.h"
#include "services/cli/front/capability_payload.h"
#include "services/cli/front/event_command.h"
#include "services/cli/front/ttl_limit.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/consortium/ttl_check.h"
#include "services/cli/ops/object/key_naming.h"
#include "services/cli/ops/submit/full_table.h"
#include "services/cli/ops/submit/grantee.h"

static void note_shares(const struct invocation *invocation)
{
    const struct bounds bounds = {1, EVENT_ROOM_MAX};
    struct command_error ignored = {0};
    uint64_t leases = 0, actors = 0;

    if (parse_u64(invocation, OPTION_leases_max, bounds, &leases, &ignored) == APM_OK &&
        parse_u64(invocation, OPTION_actors_max, bounds, &actors, &ignored) == APM_OK &&
        leases + actors > 0)
        full_table_warn(&invocation->target, leases, actors);
}

static int report_grant(const struct invocation *invocation, const struct grantor *grantor,
                        const char *type, const struct batch *batch)
{
    if (grantor->amendment != nullptr && batch->state == BATCH_FINAL &&
        batch->codes[0] == OUTCOME_APPLIED && batch->codes[1] != OUTCOME_APPLIED)
        return ttl_limit_report_failure(invocation, batch->codes[1]);
    return submit_report_event(invocation, type, grantor->submitter, batch);
}

static int submit_grant(const struct invocation *invocation, json_t *payload,
                        struct grantee *grantee)
{
    const char *parent = invocation->option[OPTION_parent], *space = invocation->target.space;
    const char *type = parent != nullptr ? "CapabilityDelegated" : "CapabilityGranted";
    struct command_error error = {0};
    struct submitter submitter;
    struct batches batches = {0};
    uint64_t limit_ms = 0;

    if (parent != nullptr)
        (void)json_object_set_new(payload, "from", json_string(parent));
    if (submitter_prepare(&invocation->target, (struct session_terms){}, &submitter, &error) !=
        APM_OK)
        return say_error(invocation, &error);
    struct grantor grantor = {&submitter, .space = space != nullptr ? space : NAMESPACE_KERNEL};
    const int code =
        ttl_limit_read(invocation, &limit_ms, &error) == APM_OK &&
                (limit_ms == 0 || ttl_check_grant(&submitter, limit_ms, payload, &grantor.amendment,
                                                  &error) == APM_OK) &&
                grantee_submit(grantee, &grantor, payload, &batches, &error) == APM_OK
            ? report_grant(invocation, &grantor, type, batches.list)
            : say_error(invocation, &error);
    if (batches.list != nullptr)
        submit_tell_request(&submitter, batches.list);
    json_decref(grantor.amendment);
    batches_release(&batches);
    return code;
}

int grant_command(const struct invocation *invocation)
{
    const struct span name =
        log_text(has_option(invocation, OPTION_name) ? invocation->option[OPTION_name] : "");
    struct command_error error = {0};
    struct grantee grantee = {.consent.member = {""}};
    struct submitter submitter;
    json_t *payload = nullptr;

    const bool is_read = capability_payload(invocation, &payload, &grantee, &error) == APM_OK &&
                         named_key_check(name, &error) == APM_OK;
    int code =
        is_read ? submit_grant(invocation, payload, &grantee) : say_error(invocation, &error);
    const struct key key = grantee.pair.public_key;
    sign_pair_wipe(&grantee.pair);
    json_decref(payload);
    if (code == 0 && name.size > 0 &&
        (submitter_open(&invocation->target, &submitter, &error) != APM_OK ||
         key_naming_give(&submitter, &key, name, &error) != APM_OK))
        key_naming_warn(&error);
    if (code == 0)
        note_shares(invocation);
    return code;
}
