#include "common/pure/base/quantity.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

constexpr unsigned ASK_MS = 5000;

static void print_answer(const json_t *answer)
{
    json_int_t step_ms = json_integer_value(json_object_get(answer, "step_ms"));

    if (step_ms == 0)
        (void)printf("%s trusts its clock already\n", json_text(answer, "node_id"));
    else
        (void)printf("%s accepts that its clock has jumped %s %s\n", json_text(answer, "node_id"),
                     duration_roughly((uint64_t)(step_ms < 0 ? -step_ms : step_ms)).text,
                     step_ms < 0 ? "back" : "ahead");
}

/* Goes on after a node that fails, and returns the last failure. */
static enum apm_err tell_all(const struct target *target, const struct cluster *cluster,
                             json_t *answers, struct command_error *error)
{
    const char *only = target->node;
    struct question question = {.verb = "accept_clock"};
    question.timeout_ms = target_timeout(target, ASK_MS);
    enum apm_err result = APM_OK;

    if (result != APM_OK)
        return result;
    if (only != nullptr && cluster_index_of(cluster, only) == cluster->n)
        return cluster_no_node(cluster, only, error);
    for (uint32_t i = 0; i < cluster->n; i++) {
        const struct cluster_node *node = &cluster->nodes[i];
        json_t *answer = nullptr;
        if (node->run_dir[0] == 0 || (only != nullptr && strcmp(only, node->name) != 0))
            continue;
        enum apm_err err = ask_one(node, &question, &answer, error);
        if (err == APM_OK)
            (void)json_array_append_new(answers, answer);
        else
            result = err;
    }
    if (result != APM_OK || json_array_size(answers) > 0)
        return result;
    (void)command_fail(error, APM_ERR_USAGE, "only the operator of a node can accept its clock");
    command_hint(error, "run this command on the host of each validator");
    return APM_ERR_USAGE;
}

int cmd_consensus_accept_clock(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster cluster;
    json_t *answers = json_array(), *body = json_pack("{s:o}", "nodes", answers);
    enum apm_err err = cluster_open(&invocation->target, &cluster, &error);

    if (err == APM_OK)
        err = tell_all(&invocation->target, &cluster, answers, &error);
    for (size_t i = 0; i < json_array_size(answers) && !say_is_json(invocation); i++)
        print_answer(json_array_get(answers, i));
    if (err == APM_OK && say_is_json(invocation))
        output_json(body);
    json_decref(body);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
