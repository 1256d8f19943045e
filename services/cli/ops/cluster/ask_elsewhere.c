#include "services/cli/ops/cluster/ask_elsewhere.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/session_key.h"
#include "services/libapm2/apm2_command.h"

/* In genesis, which orders the nodes by their cards. */
static uint32_t place_of(const struct apm2_cluster *chain, const char *name)
{
    uint32_t i = 0;

    while (i < apm2_cluster_n_nodes(chain) && strcmp(apm2_cluster_node(chain, i), name) != 0)
        i++;
    return i;
}

static enum apm_err only_there(const struct cluster_node *node, struct command_error *error)
{
    (void)command_fail(error, APM_ERR_UNREACHABLE,
                       "%s runs on another host: this is answered only there", node->name);
    command_hint(error, "type it on the host of %s (%s)", node->name, node->address);
    return error->err;
}

static enum apm_err explain_silence(const struct cluster_node *node, const char *genesis,
                                    const char *observed, struct command_error *error)
{
    (void)command_fail(error, APM_ERR_UNREACHABLE, "%s does not answer at %s: %s", node->name,
                       node->address, observed);
    command_hint(
        error,
        "if the validators or their keys have changed: apm2 --cluster %s consensus find HOST",
        genesis);
    return error->err;
}

static bool open_chain(const struct cluster *cluster, struct apm2_cluster **ret_chain,
                       struct apm2_key **ret_key, struct apm2_error_detail *ret_why)
{
    if (!apm2_cluster_open(cluster->genesis, ret_chain, ret_why))
        return false;
    if (cluster->members_dir[0] != 0)
        apm2_cluster_follow(*ret_chain, cluster->members_dir);
    return cluster->actor_key[0] == 0 || session_key_read(cluster, ret_key, ret_why);
}

enum apm_err ask_elsewhere(const struct cluster_node *node, const struct question *question,
                           uint64_t end_ms, json_t **ret_body, struct command_error *ret_error)
{
    struct apm2_setup setup = {.cluster = nullptr};
    struct apm2_error_detail why = {"OK", ""};
    struct apm2_key *key = nullptr;
    char *reply = nullptr;

    if (question->cluster == nullptr || question->service != nullptr)
        return only_there(node, ret_error);
    char *args = question->args != nullptr ? json_dumps(question->args, JSON_COMPACT) : nullptr;
    if (open_chain(question->cluster, &setup.cluster, &key, &why)) {
        uint64_t due_ms = clock_mono_ms() + question->timeout_ms;
        setup.stretch_max_ms = end_ms > due_ms ? end_ms - due_ms : 0;
        setup.key = key;
        setup.first_node = place_of(setup.cluster, node->name);
        (void)apm2_query_node(setup,
                              &(struct apm2_question){question->verb, args, question->timeout_ms},
                              &reply, &why);
    }
    enum apm_err err = apm_err_named(why.error);
    if (reply != nullptr)
        err =
            ask_take(node->name, err, json_loads(reply, JSON_DECODE_ANY | JSON_ALLOW_NUL, nullptr),
                     ret_body, ret_error);
    else if (err == APM_ERR_UNREACHABLE)
        err = explain_silence(node, question->cluster->genesis, why.text, ret_error);
    else
        err = command_fail(ret_error, err, "%s", why.text);
    free(reply);
    free(args);
    apm2_key_close(&key);
    apm2_cluster_close(&setup.cluster);
    return err;
}
