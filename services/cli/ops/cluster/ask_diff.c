#include "services/cli/ops/cluster/ask_diff.h"

#include "common/platform/os/clock.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned CONNECT_MS = 5000;
constexpr unsigned PAUSE_MS = 250;

enum apm_err ask_diff(const struct target *target, const char *peer, const char *space,
                      json_t **ret_body, struct command_error *ret_error)
{
    const uint64_t deadline_ms = clock_mono_ms() + CONNECT_MS;
    json_t *args = json_pack("{s:s, s:s}", "peer", peer, "namespace", space);
    const struct request request = {"anti-entropy", "diff", args};
    enum apm_err err = ask_service(target, &request, ret_body, ret_error);

    while (err == APM_OK && strcmp(json_text(*ret_body, "result"), "unreachable") == 0 &&
           clock_mono_ms() < deadline_ms) {
        json_decref(*ret_body);
        *ret_body = nullptr;
        clock_sleep_ms(PAUSE_MS);
        err = ask_service(target, &request, ret_body, ret_error);
    }
    json_decref(args);
    return err;
}
