#include "services/cli/ops/submit/rejected_write.h"

#include "common/platform/json/json_field.h"
#include "common/pure/governance/rules.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/submit/full_room.h"

/* Under rules before RULES_OLDEST_SERVED, a valid write can end with these outcomes. */
static bool may_need_newer_rules(uint8_t code)
{
    return code == OUTCOME_UNKNOWN_TYPE || code == OUTCOME_BAD_PAYLOAD ||
           code == OUTCOME_SCHEMA_INVALID || code == OUTCOME_SCHEMA_INCOMPATIBLE ||
           code == OUTCOME_SCHEMA_FULL || code == OUTCOME_NAMES_FULL;
}

static void advise_newer_rules(const struct target *target, struct command_error *error)
{
    json_t *answer = nullptr;

    if (ask(target, "parameters", nullptr, &answer, &(struct command_error){0}) == APM_OK &&
        json_u64(json_object_get(answer, "parameters"), "rules_version") < RULES_OLDEST_SERVED)
        command_hint(error, RULES_MOVE_TEXT);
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
    if (may_need_newer_rules(code))
        advise_newer_rules(write->target, ret_error);
    if (full_room_is_cause(code))
        full_room_explain(write->target,
                          &(struct room_refusal){code, write->type, write->actor, write->space,
                                                 write->rejection.name},
                          ret_error);
    return ret_error->err;
}

const char *batch_cause(const struct batch *batch)
{
    if (batch->state == BATCH_FINAL)
        return apm2_outcome_text(batch->codes[0]);
    return batch->state == BATCH_REFUSED ? batch_detail(batch)->text : "no outcome came in time";
}
