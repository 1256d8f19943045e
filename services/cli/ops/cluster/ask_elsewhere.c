#include "services/cli/ops/cluster/ask_elsewhere.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/session.h"
#include "services/libapm2/apm2_command.h"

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

static enum apm_err connect_to(const struct cluster_node *node, const struct cluster *cluster,
                               struct session **ret_session, struct command_error *error)
{
    const struct session_terms terms = {
        .is_only_node = true, .trusts_node = true, .is_for_queries = true};

    if (session_find(cluster, node->name, terms, ret_session, error) != APM_OK)
        return error->err;
    return session_connect(*ret_session, &(struct target){.has_timeout = true}, error);
}

enum apm_err ask_elsewhere(const struct cluster_node *node, const struct question *question,
                           uint64_t end_ms, json_t **ret_body, struct command_error *ret_error)
{
    const uint64_t due_ms = clock_mono_ms() + question->timeout_ms;
    struct apm2_error_detail why = {"OK", ""};
    struct session *session = nullptr;
    char *reply = nullptr;

    if (question->cluster == nullptr || question->service != nullptr)
        return only_there(node, ret_error);
    if (connect_to(node, question->cluster, &session, ret_error) != APM_OK)
        return ret_error->err;
    char *args = question->args != nullptr ? json_dumps(question->args, JSON_COMPACT) : nullptr;
    apm2_session_set_stretch(session->library, end_ms > due_ms ? end_ms - due_ms : 0);
    (void)apm2_session_query_node(
        session->library, &(struct apm2_question){question->verb, args, question->timeout_ms},
        &reply, &why);
    if (reply == nullptr)
        session_end(&session); /* the node may have another address or key by now */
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
    return err;
}
