#include "services/cli/ops/submit/rejected_write.h"

#include "common/platform/json/json_field.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/submit/full_room.h"

/* The refusal does not name the version that the event needs, so this names the next one. */
static void advise_newer_rules(const struct target *target, struct command_error *error)
{
    json_t *answer = nullptr;

    if (ask(target, "parameters", nullptr, &answer, &(struct command_error){0}) != APM_OK)
        return;
    command_hint(error, "apm2 governance set-parameter rules_version=%llu",
                 json_u64(json_object_get(answer, "parameters"), "rules_version") + 1ull);
    json_decref(answer);
}

enum apm_err rejected_write_report(const struct rejected_write *write,
                                   struct command_error *ret_error)
{
    const uint8_t code = write->rejection.code;

    if (code == OUTCOME_UNKNOWN_NAMESPACE && write->space != nullptr)
        (void)command_reject(ret_error, code, "no namespace \"%s\"", write->space);
    else
        (void)command_reject(ret_error, code, "%s",
                             write->text != nullptr ? write->text : outcome_text(code));
    command_advise(ret_error, write->rejection.topic, write->rejection.name);
    if (write->target == nullptr)
        return ret_error->err;
    if (code == OUTCOME_UNKNOWN_TYPE && refusal_decode("", ret_error->message).needs_newer_rules)
        advise_newer_rules(write->target, ret_error);
    if (full_room_is_cause(code))
        full_room_explain(write->target,
                          &(struct room_refusal){code, write->type, write->actor, write->space,
                                                 write->rejection.name},
                          ret_error);
    return ret_error->err;
}
