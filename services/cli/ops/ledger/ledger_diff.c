#include "services/cli/ops/ledger/ledger_diff.h"

#include "common/platform/json/json_field.h"
#include "common/pure/event/event.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/ask_diff.h"
#include "services/cli/ops/cluster/peer_name.h"

constexpr unsigned STATUS_TIMEOUT_MS = 2000;
/* What is compared is what the node has stored, even if it cannot go on from there. */
static bool has_consensus(const struct cluster *cluster, const char *name)
{
    const struct question question = {
        .verb = "status", .timeout_ms = STATUS_TIMEOUT_MS, .cluster = cluster};
    struct command_error ignored = {0};
    json_t *status = nullptr;
    uint32_t i = cluster_index_of(cluster, name);

    bool is_there =
        i < cluster->n && ask_one(&cluster->nodes[i], &question, &status, &ignored) == APM_OK;
    json_decref(status);
    return is_there;
}

enum apm_err ledger_diff(const struct target *target, const char *peer, json_t **ret_body,
                         struct command_error *ret_error)
{
    struct target chosen = *target;
    struct cluster cluster;
    char name[ID_BYTES_MAX + 1];
    json_t *body = nullptr;

    if (peer_name_choose(&chosen, peer, &cluster, name, ret_error) != APM_OK ||
        ask_diff(&chosen, name, target->space != nullptr ? target->space : NAMESPACE_KERNEL, &body,
                 ret_error) != APM_OK)
        return ret_error->err;
    if (strcmp(json_text(body, "result"), "unreachable") == 0) {
        (void)command_fail(ret_error, APM_ERR_UNREACHABLE, "%s cannot be compared: %s",
                           json_text(body, "peer"), json_text(body, "why"));
        command_hint(ret_error, "apm2 consensus validators");
        json_decref(body);
        return APM_ERR_UNREACHABLE;
    }
    json_object_set_new(body, "consensus", json_boolean(has_consensus(&cluster, chosen.node)));
    *ret_body = body;
    return APM_OK;
}
