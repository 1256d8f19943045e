#include "services/cli/object/object_read.h"

#include "services/cli/cluster/read_session.h"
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
        if (state.n_rows == 0 || !say_has_progress())
            continue;
        say_progress("%llu objects so far", (unsigned long long)state.n_rows);
        has_shown = true;
    }
    if (has_shown)
        say_progress("%s", "");
}

static void explain(const struct invocation *invocation, const struct apm2_error_detail *why,
                    struct command_error *error)
{
    enum apm_err err = command_fail_detail(error, why);

    if (err == APM_ERR_DENIED)
        read_session_hint_denial(invocation, error);
    else if (err == APM_ERR_NOT_FOUND)
        command_hint(error, "apm2 namespace list");
    else if ((err == APM_ERR_NOT_CURRENT || err == APM_ERR_UNDECIDED || err == APM_ERR_TIMED_OUT) &&
             !has_option(invocation, OPTION_stale))
        command_hint(error, "to see what one node has, add --stale");
}

int object_read(const struct invocation *invocation, struct apm2_selection selection,
                object_printer *print)
{
    struct read_session reading = {.session = nullptr};
    struct command_error error = {0};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;
    struct cluster cluster;

    selection.size = sizeof(selection);
    selection.space = invocation->option[OPTION_namespace];
    selection.is_stale = has_option(invocation, OPTION_stale);
    if (parse_timeout(invocation, READ_TIMEOUT_MS, &selection.timeout_ms, &error) != APM_OK ||
        cluster_open(invocation, &cluster, &error) != APM_OK ||
        read_session_open_as_asked(invocation, &cluster, &reading, &error) != APM_OK)
        return say_error(invocation, &error);
    if (apm2_call_list(reading.session, &selection, &call, &why))
        await(call);
    if (call != nullptr && apm2_call_result(call, &why))
        print(invocation, call, &error);
    else
        explain(invocation, &why, &error);
    apm2_call_close(&call);
    read_session_close(&reading);
    return say_error(invocation, &error);
}
