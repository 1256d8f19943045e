#include "services/cli/ops/ledger/sync_status.h"

#include "common/platform/json/json_field.h"
#include "services/cli/ops/cluster/ask.h"

constexpr unsigned CONSENSUS_TIMEOUT_MS = 1000;
enum port_cause sync_port_cause(const char *word)
{
    enum port_cause cause = PORT_UNKNOWN;

    while (cause < PORT_WORKS && strcmp(port_cause_word(cause), word) != 0)
        cause++;
    return cause;
}

/* A connection that still stands hides a peer that hangs, which the probes of consensus find. */
static void add_probes(const json_t *validators, json_t *peers)
{
    for (size_t i = 0; i < json_array_size(peers); i++) {
        json_t *peer = json_array_get(peers, i);
        for (size_t k = 0; k < json_array_size(validators); k++) {
            const json_t *validator = json_array_get(validators, k);
            const json_t *ports = json_object_get(validator, "ports");
            const char *word = json_text(ports, port_kind_word(PORT_ANTI_ENTROPY));
            if (strcmp(json_text(validator, "id"), json_text(peer, "peer")) == 0 &&
                port_cause_is_fault(sync_port_cause(word)) &&
                !port_cause_is_fault(sync_port_cause(json_text(peer, "port"))))
                json_object_set_new(peer, "port", json_string(word));
        }
    }
}

/* Consensus fetches states by itself. If it does not answer, the rest is still of use. */
static void ask_consensus(const struct target *target, json_t *body)
{
    struct target same = *target;
    struct command_error ignored = {0};
    json_t *status = nullptr, *validators = nullptr;

    same.node = json_text(body, "node");
    target_set_timeout(&same, CONSENSUS_TIMEOUT_MS);
    if (ask(&same, "status", nullptr, &status, &ignored) != APM_OK)
        return;
    if (json_object_get(status, "state_fetch") != nullptr)
        json_object_set(body, "state_fetch", json_object_get(status, "state_fetch"));
    if (ask(&same, "validators", nullptr, &validators, &ignored) == APM_OK)
        add_probes(json_object_get(validators, "validators"), json_object_get(body, "peers"));
    json_decref(validators);
    json_decref(status);
}

enum apm_err sync_status(const struct target *target, json_t **ret_body,
                         struct command_error *ret_error)
{
    if (ask_service(target, &(struct request){"anti-entropy", "status", nullptr}, ret_body,
                    ret_error) != APM_OK)
        return ret_error->err;
    ask_consensus(target, *ret_body);
    return APM_OK;
}
