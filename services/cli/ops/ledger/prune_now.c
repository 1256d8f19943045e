#include "services/cli/ops/ledger/prune_now.h"

#include "common/platform/conf/conf_value.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_conf.h"

constexpr unsigned PAUSE_MS = 100;

typedef unsigned long long ull;

static void show(const json_t *progress)
{
    if (!tell_is_watched())
        return;
    if (json_u64(progress, "goal") > 0 && json_u64(progress, "height") > 0)
        tell_progress("%s: block %llu of %llu", json_text(progress, "step"),
                      (ull)json_u64(progress, "height"), (ull)json_u64(progress, "goal"));
    else
        tell_progress("%s", json_text(progress, "step"));
}

/* The node does the work, so interrupting this only ends the report. */
static enum apm_err await_result(const struct target *target, const json_t *pass,
                                 json_t **ret_answer, struct command_error *error)
{
    enum apm_err err;

    while ((err = ask(target, "prune", pass, ret_answer, error)) == APM_OK &&
           json_object_get(*ret_answer, "result") == nullptr) {
        show(json_object_get(*ret_answer, "progress"));
        json_decref(*ret_answer);
        *ret_answer = nullptr;
        clock_sleep_ms(PAUSE_MS);
    }
    if (tell_is_watched())
        tell_progress("%s", "");
    return err;
}

enum apm_err prune_now(const struct target *target, bool is_compacting,
                       struct cluster_node *ret_node, json_t **ret_result,
                       struct command_error *ret_error)
{
    json_t *args = json_pack("{s:b}", "compact", is_compacting), *pass = nullptr, *answer = nullptr;
    struct target chosen = *target;
    struct conf *conf = nullptr;

    enum apm_err err = node_conf_open(target, ret_node, &conf, ret_error);
    conf_destroy(&conf);
    chosen.node = ret_node->name;
    if (err == APM_OK && is_compacting)
        err = tell_and_confirm(
            "this writes the ledger's tables anew, which needs room for a copy of what "
            "stays. The node may not vote meanwhile",
            ret_error);
    if (err == APM_OK)
        err = ask(&chosen, "prune", args, &pass, ret_error);
    if (err == APM_OK)
        err = await_result(&chosen, pass, &answer, ret_error);
    *ret_result = json_incref(json_object_get(answer, "result"));
    json_decref(answer);
    json_decref(pass);
    json_decref(args);
    return err;
}
