#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static const char *const fields[] = {"id",        "fault_type", "validator_id",   "details",
                                     "timestamp", "last_seen",  "count",          "epoch",
                                     "term",      "seq",        "attributable",   "acknowledged",
                                     "reason",    "record",     "acknowledged_at"};

int cmd_consensus_byzantine_evidence_show(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *args = json_pack("{s:s}", "id", invocation->args[0]);
    json_t *body = nullptr;

    enum apm_err err =
        ask_service(&invocation->target,
                    &(struct request){"byzantine-monitor", "evidence_get", args}, &body, &error);
    json_decref(args);
    if (err != APM_OK)
        return say_error(invocation, &error);
    if (say_is_json(invocation)) {
        output_json(body);
    } else {
        for (size_t i = 0; i < N_ELEMENTS(fields); i++) {
            const json_t *value = json_object_get(body, fields[i]);
            char text[SCALAR_BYTES];
            scalar_text(value, text);
            if (json_is_string(value))
                print_field(fields[i], "%s", json_string_value(value));
            else if (value != nullptr)
                print_field(fields[i], "%s", text);
        }
    }
    json_decref(body);
    return 0;
}
