#include "services/cli/front/event_command.h"

#include <stdio.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/event.h"

static enum rejection_topic topic_of(const struct invocation *invocation, enum event_type type)
{
    if (type == EVENT_CapabilityRevoked)
        return has_option(invocation, OPTION_release_leases) ? ABOUT_LEASES_RELEASE
                                                             : ABOUT_REVOCATION;
    if (type == EVENT_CapabilityAmended)
        return ABOUT_AMENDMENT;
    if (strcmp(invocation->command->words, "gateway add") == 0)
        return ABOUT_NEW_CALLER;
    return ABOUT_ANYTHING;
}

int submit_report_event(const struct invocation *invocation, const char *type,
                        const struct submitter *submitter, const struct batch *batch)
{
    const struct rejection about = {.topic =
                                        topic_of(invocation, event_type_of(span_of_text(type)))};
    struct command_error error = {0};
    char id[2 * APM2_HASH_BYTES + 1];

    if (batch_explain(submitter, type, batch, about, &error) != APM_OK)
        return say_error(invocation, &error);
    hex_encode(batch->bundle->id, APM2_HASH_BYTES, id);
    if (say_is_json(invocation))
        (void)printf("{\"type\": \"%s\", \"outcome\": \"APPLIED\", \"bundle\": \"%s\", "
                     "\"height\": %llu, \"expiry_height\": %llu}\n",
                     type, id, (unsigned long long)batch->height,
                     (unsigned long long)batch->expiry_height);
    else
        (void)printf("%s applied at height %llu, bundle %s\n", type,
                     (unsigned long long)batch->height, id);
    return 0;
}

int submit_one_event(const struct invocation *invocation, const char *type, json_t *payload)
{
    struct command_error error = {0};
    struct submitter submitter;

    if (submitter_prepare(&invocation->target, (struct session_terms){}, &submitter, &error) !=
        APM_OK) {
        json_decref(payload);
        return say_error(invocation, &error);
    }
    struct batches batches = {mem_new(1, sizeof(struct batch)), 1};
    json_t *events = json_pack("[o]", submit_event_json(&invocation->target, type, payload));
    const int code = submit_events(&submitter, events, batches.list, &error) == APM_OK
                         ? submit_report_event(invocation, type, &submitter, batches.list)
                         : say_error(invocation, &error);
    submit_tell_request(&submitter, batches.list);
    batches_release(&batches);
    return code;
}
