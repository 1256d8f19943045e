#include "services/cli/ops/ledger/ledger_rebase.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned PAUSE_MS = 100;
/* A consensus that was just restarted loads its state first. */
constexpr unsigned LOADING_MS = 60000;
constexpr unsigned COPY_MS = 600000;

enum apm_err ledger_rebase(const struct target *target, uint64_t *ret_base,
                           struct command_error *ret_error)
{
    const uint64_t began_ms = clock_mono_ms();
    bool has_begun = false;

    while (clock_mono_ms() < began_ms + (has_begun ? COPY_MS : LOADING_MS)) {
        json_t *args = json_pack("{s:b}", "start", !has_begun), *body = nullptr;
        enum apm_err err = ask(target, "rebase", args, &body, ret_error);
        const bool is_over = err == APM_OK && !json_flag(body, "is_copying");
        *ret_base = json_u64(body, "base");
        json_decref(body);
        json_decref(args);
        if (err != APM_OK && err != APM_ERR_NOT_CURRENT)
            return err;
        if (is_over && *ret_base > 0)
            return APM_OK;
        if (is_over)
            break;
        has_begun = has_begun || err == APM_OK;
        clock_sleep_ms(PAUSE_MS);
    }
    (void)command_fail(ret_error, APM_ERR_FAILED,
                       "the node could not copy its saved state into the database");
    command_hint(ret_error, "apm2 doctor");
    return APM_ERR_FAILED;
}
