#include "services/cli/front/approval_command.h"

#include <stdio.h>

#include "services/cli/front/approval_text.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/approval/approval_call.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

int approval_read_command(const struct invocation *invocation, struct apm2_approval_task task,
                          void (*print)(const json_t *json))
{
    struct command_error error = {0};
    json_t *json = nullptr;

    if (approval_read(&invocation->target, task, &json, &error) == APM_OK) {
        output_keep_state(json, "approvals", invocation->option[OPTION_state]);
        (say_is_json(invocation) ? output_json : print)(json);
    }
    json_decref(json);
    return say_error(invocation, &error);
}

/* ---- voting ---- */

/* An id that is bound to its content names exactly one request, so a script needs nothing more. A
 * person is asked all the same, and any other id needs a person, --digest or --yes. */
static enum apm_err make_sure(const struct invocation *invocation, const json_t *shown,
                              struct command_error *error)
{
    bool is_exact = json_flag(shown, "bound") || has_option(invocation, OPTION_digest);
    bool has_person = confirm_has_person(invocation);

    (void)fflush(stdout);
    if (has_person || has_option(invocation, OPTION_yes))
        return confirm(invocation, "This approves the request above", error);
    if (is_exact)
        return APM_OK;
    (void)command_fail(error, APM_ERR_USAGE,
                       "this id does not determine its request, which may have been replaced since "
                       "you read it");
    command_hint(error, "add --digest with the digest that `apm2 approval show` printed");
    return error->err;
}

static const char *const deeds[] = {[APM2_APPROVAL_APPROVE] = "voted yes",
                                    [APM2_APPROVAL_DENY] = "voted no",
                                    [APM2_APPROVAL_RETRACT] = "took your yes back",
                                    [APM2_APPROVAL_CANCEL] = "cancelled it"};

static enum apm_err vote(const struct invocation *invocation, const struct submitter *submitter,
                         enum apm2_approval_verb verb, struct command_error *error)
{
    struct apm2_approval_task task = {.verb = APM2_APPROVAL_GET, .id = invocation->args[0]};
    struct hash_text digest = {""};
    json_t *shown = nullptr, *after = nullptr;
    enum apm_err err =
        has_option(invocation, OPTION_digest)
            ? parse_hash(invocation->option[OPTION_digest], "--digest", &digest, error)
            : APM_OK;

    if (err == APM_OK)
        err = approval_call(submitter, task, &shown, error);
    if (err == APM_OK && !say_is_json(invocation))
        approval_print(shown);
    if (err == APM_OK && verb == APM2_APPROVAL_APPROVE &&
        (strcmp(json_text(shown, "stage"), "pending") == 0 ||
         json_is_false(json_object_get(shown, "veto"))))
        err = make_sure(invocation, shown, error);
    task.verb = verb;
    task.reason = invocation->option[OPTION_reason];
    task.digest = digest.text[0] != 0 ? digest.text : json_text(shown, "digest");
    if (err == APM_OK)
        err = approval_call(submitter, task, &after, error);
    const bool was_a_no = verb == APM2_APPROVAL_CANCEL && err == APM_OK &&
                          json_object_get(after, "cancelled_by") == nullptr &&
                          json_is_false(json_object_get(after, "veto"));
    if (err == APM_OK && say_is_json(invocation))
        output_json(after);
    else if (err == APM_OK)
        (void)printf("\nyou %s; the request is %s\n",
                     was_a_no ? "voted no, because only the policy's owner cancels a request"
                              : deeds[verb],
                     approval_standing(after).text);
    json_decref(shown);
    json_decref(after);
    return err;
}

int approval_vote_command(const struct invocation *invocation, enum apm2_approval_verb verb)
{
    struct command_error error = {0};
    struct submitter submitter;

    if (submitter_open(&invocation->target, &submitter, &error) == APM_OK)
        error.err = vote(invocation, &submitter, verb, &error);
    return say_error(invocation, &error);
}
