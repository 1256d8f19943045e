#include "services/cli/object/object_read.h"

#include "services/cli/ops/cluster/session.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/submit/submitter.h"

constexpr unsigned READ_TIMEOUT_MS = 10000;
constexpr unsigned PROGRESS_MS = 500;

static void await(struct apm2_call *call)
{
    struct apm2_read_state state;
    bool has_shown = false;

    while (!apm2_call_wait(call, PROGRESS_MS)) {
        apm2_call_read_state(call, &state);
        if (state.n_rows == 0 || !tell_is_watched())
            continue;
        tell_progress("%llu objects so far", (unsigned long long)state.n_rows);
        has_shown = true;
    }
    if (has_shown)
        tell_progress("%s", "");
}

static void explain_failure(const struct target *target, const struct apm2_error_detail *why,
                            struct command_error *error)
{
    enum apm_err err = command_fail_detail(error, why);

    if (err == APM_ERR_DENIED)
        command_note_denied_read(error);
    else if (err == APM_ERR_NOT_FOUND)
        command_hint(error, "apm2 namespace list");
    else if ((err == APM_ERR_NOT_CURRENT || err == APM_ERR_UNDECIDED || err == APM_ERR_TIMED_OUT) &&
             !target->is_stale)
        command_hint(error, "to see what one node has, add --stale");
}

int object_read(const struct invocation *invocation, struct apm2_selection selection,
                object_printer *print)
{
    struct session *reading = nullptr;
    struct command_error error = {0};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;

    selection.size = sizeof(selection);
    selection.space = invocation->target.space;
    selection.is_stale = invocation->target.is_stale;
    selection.timeout_ms = target_timeout(&invocation->target, READ_TIMEOUT_MS);
    if (session_open_as_asked(&invocation->target, &reading, &error) != APM_OK)
        return say_error(invocation, &error);
    if (apm2_call_list(reading->library, &selection, &call, &why))
        await(call);
    if (call != nullptr && apm2_call_result(call, &why))
        print(invocation, call, &error);
    else
        explain_failure(&invocation->target, &why, &error);
    apm2_call_close(&call);
    return say_error(invocation, &error);
}
