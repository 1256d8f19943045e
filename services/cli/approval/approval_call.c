#include "services/cli/approval/approval_call.h"

#include <stdio.h>
#include <unistd.h>

#include "common/platform/os/log.h"
#include "services/cli/approval/approval_text.h"
#include "services/cli/ops/cluster/session.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_text.h"
#include "services/cli/output/output_json.h"
#include "services/cli/submit/rejected_write.h"

constexpr unsigned READ_TIMEOUT_MS = 10000;
constexpr unsigned HISTORY_TIMEOUT_MS = 120000;
constexpr unsigned PROGRESS_MS = 3000;

static struct rejection rejection_of(const struct apm2_approval_task *task, uint8_t code)
{
    if (task->id == nullptr)
        return (struct rejection){code, ABOUT_POLICY, task->policy};
    return (struct rejection){code,
                              task->verb == APM2_APPROVAL_WITHDRAW ? ABOUT_WITHDRAWAL
                              : task->verb == APM2_APPROVAL_CANCEL ? ABOUT_CANCELLATION
                                                                   : ABOUT_REQUEST,
                              task->id};
}

static enum apm_err explain_failure(const struct apm2_approval_task *task,
                                    const struct apm2_error_detail *why,
                                    struct command_error *error)
{
    uint8_t code = OUTCOME_APPLIED;

    if (outcome_named(log_text(why->error), &code))
        return rejected_write_report(&(struct rejected_write){.rejection = rejection_of(task, code),
                                                              .text = why->text,
                                                              .space = task->space},
                                     error);
    if (command_fail_detail(error, why) == APM_ERR_NOT_FOUND)
        command_hint(error, "apm2 approval %-s", task->id != nullptr ? "list --history" : "policy");
    else if (error->err == APM_ERR_DENIED)
        command_hint(error, READ_SESSION_DENIED_HINT);
    else if (task->id != nullptr)
        command_hint(error, "apm2 approval show %s", task->id);
    return error->err;
}

enum apm_err approval_result(const struct apm2_approval_task *task, const struct apm2_call *call,
                             json_t **ret_json, struct command_error *ret_error)
{
    struct apm2_error_detail why;

    if (!apm2_call_result(call, &why))
        return explain_failure(task, &why, ret_error);
    *ret_json = json_loads(apm2_call_json(call), JSON_ALLOW_NUL, nullptr);
    return *ret_json != nullptr ? APM_OK
                                : command_fail(ret_error, APM_ERR_CORRUPT,
                                               "the request holds a name that cannot be shown");
}

enum apm_err approval_call_in(struct apm2_session *session, const struct apm2_approval_task *task,
                              json_t **ret_json, struct command_error *error)
{
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    if (!apm2_call_approval(session, task, &call, &why))
        return explain_failure(task, &why, error);
    if (task->includes_history && !apm2_call_wait(call, PROGRESS_MS))
        (void)fputs("apm2: searching the ledger for removed requests\n", stderr);
    (void)apm2_call_wait(call, APM2_FOREVER);
    enum apm_err err = approval_result(task, call, ret_json, error);
    apm2_call_close(&call);
    return err;
}

enum apm_err approval_call(const struct object_writer *writer, struct apm2_approval_task task,
                           json_t **ret_json, struct command_error *ret_error)
{
    task.space = writer->invocation->target.space;
    task.timeout_ms = writer->submit.plan.timeout_ms;
    return approval_call_in(writer->session, &task, ret_json, ret_error);
}

/* ---- reading ---- */

enum apm_err approval_read(const struct target *target, struct apm2_approval_task task,
                           json_t **ret_json, struct command_error *ret_error)
{
    struct session *reading = nullptr;
    struct cluster cluster = {.n = 0};

    task.space = target->space;
    task.timeout_ms =
        target_timeout(target, task.includes_history ? HISTORY_TIMEOUT_MS : READ_TIMEOUT_MS);
    if (cluster_open(target, &cluster, ret_error) == APM_OK &&
        (target->trusts_node ? session_open_as_asked(target, &reading, ret_error)
                             : session_open(target, nullptr, &reading, ret_error)) == APM_OK)
        ret_error->err = approval_call_in(reading->library, &task, ret_json, ret_error);
    /* Without nodes, it is the cluster's own files that were denied. */
    if (ret_error->err == APM_ERR_DENIED && cluster.n > 0 &&
        (reading != nullptr || cluster.actor_key[0] == 0))
        command_note_denied_read(ret_error);
    return ret_error->err;
}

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

static enum apm_err vote(const struct object_writer *writer, enum apm2_approval_verb verb,
                         struct command_error *error)
{
    const struct invocation *invocation = writer->invocation;
    struct apm2_approval_task task = {.verb = APM2_APPROVAL_GET, .id = invocation->args[0]};
    struct hash_text digest = {""};
    json_t *shown = nullptr, *after = nullptr;
    enum apm_err err =
        has_option(invocation, OPTION_digest)
            ? parse_hash(invocation->option[OPTION_digest], "--digest", &digest, error)
            : APM_OK;

    if (err == APM_OK)
        err = approval_call(writer, task, &shown, error);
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
        err = approval_call(writer, task, &after, error);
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
    struct object_writer writer;

    if (object_writer_open(invocation, &writer, &error) == APM_OK)
        error.err = vote(&writer, verb, &error);
    return object_writer_close(&writer, &error);
}
