#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/governance/validator_rows.h"
#include "services/cli/ops/host/census.h"
#include "services/cli/output/output_json.h"

static void print_census(const char *node, const struct census *census)
{
    (void)printf("%s %s: %u of the other validators work, and a quorum takes %u\n", node,
                 census->can_stop ? "can stop" : "must not stop", census->n_others, census->quorum);
    for (size_t i = 0; i < json_array_size(census->missing); i++) {
        const char *id = json_string_value(json_array_get(census->missing, i));
        const bool is_active = json_flag(validator_rows_with_id(census->rows, id), "active");
        (void)printf("%s does not work%s\n", id,
                     is_active
                         ? " steadily: it is late or has just been away, or its link or clock fails"
                         : "");
    }
    if (!census->can_stop && census->n_others >= census->quorum)
        (void)printf("too few of them reach a quorum without %s: apm2 consensus status names the "
                     "links that fail\n",
                     node);
    else if (!census->can_stop)
        (void)printf("apm2 consensus status tells why, and how long catching up will take\n");
}

static int report(const struct invocation *invocation, const char *node,
                  const struct census *census)
{
    if (say_is_json(invocation)) {
        json_t *json =
            json_pack("{s:s, s:b, s:b, s:i, s:i, s:O}", "node", node, "can_stop", census->can_stop,
                      "quorum_met", census->is_quorum_met, "others_working", (int)census->n_others,
                      "quorum_threshold", (int)census->quorum, "missing", census->missing);
        output_json(json);
        json_decref(json);
    } else if (!census->is_validator) {
        (void)printf("%s can stop: it is no validator\n", node);
    } else {
        print_census(node, census);
    }
    return census->can_stop ? 0 : apm_err_exit(APM_ERR_UNHEALTHY);
}

int cmd_node_can_stop(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct census census;

    if (census_take(&invocation->target, &census, &error) != APM_OK)
        return say_error(invocation, &error);
    const int code = report(invocation, census.node, &census);
    census_free(&census);
    return code;
}
