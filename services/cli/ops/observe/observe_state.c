#include "services/cli/ops/observe/observe_state.h"

#include "common/platform/json/json_field.h"
#include "common/platform/observe/values_digest.h"
#include "common/platform/os/log.h"
#include "common/platform/proof/entry_json.h"
#include "services/cli/ops/cluster/known_namespace.h"

enum apm_err observe_state_read(struct observer *observer, struct observe_state *state)
{
    *state = (struct observe_state){.values = json_array(), .n_nodes = VALIDATORS_MAX};
    observer->wants_versions = true;
    do {
        json_t *page = observer_read(observer);
        if (page == nullptr)
            return observer->error.err;
        values_json_extend(state->values, json_object_get(page, "values"));
        state->n_records += json_u64(page, "observations");
        state->n_held += json_u64(page, "held");
        if (json_u64(page, "nodes") < state->n_nodes)
            state->n_nodes = json_u64(page, "nodes");
        json_decref(page);
    } while (observer->after != nullptr);
    if (observer->session == nullptr)
        state->digest = values_digest(state->values);
    if (json_array_size(state->values) == 0 &&
        (observer->session != nullptr ||
         known_namespace_check(observer->target, &observer->error) == APM_OK) &&
        log_text(observer->query.id).size > 0)
        (void)command_fail(&observer->error, APM_ERR_NOT_FOUND,
                           "nobody has observed %s in namespace %s", observer->query.id,
                           observer->query.space);
    return observer->error.err;
}
