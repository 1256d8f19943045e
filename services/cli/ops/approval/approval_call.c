#include "services/cli/ops/approval/approval_call.h"

#include <stdio.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "services/cli/ops/cluster/session.h"
#include "services/cli/ops/submit/rejected_write.h"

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
        tell_warning("searching the ledger for removed requests");
    (void)apm2_call_wait(call, APM2_FOREVER);
    enum apm_err err = approval_result(task, call, ret_json, error);
    apm2_call_close(&call);
    return err;
}

enum apm_err approval_call(const struct submitter *submitter, struct apm2_approval_task task,
                           json_t **ret_json, struct command_error *ret_error)
{
    task.space = submitter->target.space;
    task.timeout_ms = submitter->timeout_ms;
    return approval_call_in(submitter->session->library, &task, ret_json, ret_error);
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

struct approval_standing approval_standing(const json_t *approval)
{
    const unsigned long long yes = json_u64(approval, "yes"), no = json_u64(approval, "no");
    struct approval_standing standing;
    char against[32] = "";

    if (no > 0)
        (void)snprintf(against, sizeof(against), ", %llu against", no);
    (void)snprintf(standing.text, sizeof(standing.text), "%.32s: %llu of %llu approvals%s",
                   json_text(approval, "state"), yes,
                   (unsigned long long)json_u64(approval, "need"), against);
    return standing;
}
