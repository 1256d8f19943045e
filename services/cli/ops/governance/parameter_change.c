#include "services/cli/ops/governance/parameter_change.h"

#include <inttypes.h>

#include "common/platform/os/log.h"
#include "common/pure/event/rights.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/governance/room.h"
#include "common/pure/governance/rules.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/raise_limit.h"

/* After a `revisions=N`, older rules would let a token select another record. */
static uint64_t rules_needed_for(const char *assignment)
{
    if (parameter_rules(log_text(assignment)) != 0)
        return 0;
    return parameter_revisions(log_text(assignment)) != 0 ? RULES_CLEAR_NUMBERS
                                                          : RULES_OLDEST_SERVED;
}

enum apm_err parameter_change_check(const char *assignment, struct command_error *error)
{
    struct changeable_parameters parameters = {0};
    struct limit_choice choice;

    if (limit_named(log_text(assignment)) != LIMITS)
        return raise_limit_parse(assignment, &choice, error);
    if (parameter_assign(&parameters, log_text(assignment)) ||
        parameter_revisions(log_text(assignment)) != 0 ||
        parameter_raises_revisions(log_text(assignment)))
        return APM_OK;
    if (strncmp(assignment, PARAMETER_REVISIONS_PREFIX, strlen(PARAMETER_REVISIONS_PREFIX)) == 0)
        return command_fail(error, APM_ERR_USAGE,
                            "%s: give a number from 1 to %" PRIu64 ", or " PARAMETER_RAISE_REVISIONS
                            " for about 2^51",
                            assignment, PARAMETER_REVISIONS_MAX);
#define NAME(name, lowest, highest) " " #name "=" #lowest ".." #highest
#define LIMIT(name, fallback, highest, what) " " #name "=N"
    (void)command_fail(
        error, APM_ERR_USAGE, "%s: what may change while the cluster runs is%s", assignment,
        RULES_PARAMETER(NAME)
            RAISABLE_LIMITS(LIMIT) " room=SIZE revisions=N " PARAMETER_RAISE_REVISIONS);
#undef LIMIT
#undef NAME
    command_hint(error, "apm2 governance parameters");
    return APM_ERR_USAGE;
}

/* It would let keys read more than they were granted. */
static enum apm_err refuse_opening(const char *assignment, struct command_error *ret_error)
{
    if (!parameter_opens_reads(log_text(assignment)))
        return APM_OK;
    (void)command_fail(ret_error, APM_ERR_USAGE, "%s: " PARAMETER_CLOSED_TEXT, assignment);
    command_hint(ret_error, "apm2 capability grant ID --grantee KEY --right " RIGHT_TO_READ
                            " --prefix PREFIX");
    return APM_ERR_USAGE;
}

static void note_if_in_force(const json_t *parameters, const char *assignment)
{
    const size_t n_name = strcspn(assignment, "=");
    const json_t *value = json_object_getn(parameters, assignment, n_name);
    char text[SCALAR_BYTES];

    if (value == nullptr || assignment[n_name] == 0)
        return;
    scalar_text(value, text);
    if (strcmp(text, assignment + n_name + 1) == 0)
        tell_note("note: %s is in force already, so this changes nothing", assignment);
}

static enum apm_err check_limit(const json_t *body, const char *assignment,
                                struct command_error *error)
{
    struct limit_choice choice;
    char note[RAISE_NOTE_BYTES];

    if (!limit_parse(span_of(assignment, strlen(assignment)), &choice))
        return APM_OK;
    enum apm_err err = raise_limit_check(body, &choice, error);
    if (err == APM_OK && raise_limit_note(body, &choice, note))
        tell_note("note: %s", note);
    return err;
}

static enum apm_err check_room_rises(const json_t *body, const char *assignment,
                                     struct command_error *error)
{
    const uint32_t mib = room_parse(span_of(assignment, strlen(assignment)));

    if (mib == 0 || mib >= raise_limit_room(body))
        return APM_OK;
    (void)command_reject(error, OUTCOME_LIMIT_LOWERED,
                         "the room is %u MiB, and can only be raised; room that is "
                         "not used takes no memory",
                         raise_limit_room(body));
    command_hint(error, "to restrict an actor, grant it a capability with --leases-max");
    return APM_ERR_REJECTED;
}

enum apm_err parameter_change_propose(const struct target *target, const struct decide_terms *terms,
                                      const char *assignment, struct command_error *ret_error)
{
    json_t *body = nullptr;
    char kept[RAISE_ASSIGNMENT_BYTES];

    if (refuse_opening(assignment, ret_error) != APM_OK ||
        ask_when_loaded(target, "parameters", &body, ret_error) != APM_OK)
        return ret_error->err;
    assignment = raise_limit_keep_default(body, assignment, kept);
    json_int_t number = (json_int_t)json_u64(body, "changes") + 1;
    enum apm_err err = require_rules(json_u64(json_object_get(body, "parameters"), "rules_version"),
                                     rules_needed_for(assignment), ret_error);
    if (err == APM_OK)
        err = check_room_rises(body, assignment, ret_error);
    if (err == APM_OK)
        err = check_limit(body, assignment, ret_error);
    if (err == APM_OK)
        note_if_in_force(json_object_get(body, "parameters"), assignment);
    json_decref(body);
    if (err != APM_OK)
        return ret_error->err;
    return decide_propose(target, terms, "ParameterChanged",
                          json_pack("{s:s, s:I}", "assignment", assignment, "number", number),
                          ret_error);
}
