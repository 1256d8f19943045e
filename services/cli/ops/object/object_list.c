#include "services/cli/ops/object/object_list.h"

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

enum apm_err object_list_read(const struct target *target, struct apm2_selection selection,
                              struct apm2_call **ret_call, struct command_error *ret_error)
{
    struct session *session = nullptr;
    struct apm2_error_detail why;

    selection.size = sizeof(selection);
    selection.space = target->space;
    selection.is_stale = target->is_stale;
    selection.timeout_ms = target_timeout(target, READ_TIMEOUT_MS);
    if (session_open_as_asked(target, &session, ret_error) != APM_OK)
        return ret_error->err;
    if (apm2_call_list(session->library, &selection, ret_call, &why))
        await(*ret_call);
    if (*ret_call != nullptr && apm2_call_result(*ret_call, &why))
        return APM_OK;
    apm2_call_close(ret_call);
    explain_failure(target, &why, ret_error);
    return ret_error->err;
}
