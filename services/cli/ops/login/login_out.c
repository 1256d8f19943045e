#include "services/cli/ops/login/login_out.h"

#include "common/pure/event/login.h"
#include "services/cli/ops/submit/submit_event.h"

enum apm_err login_out(const struct login_folder *folder, const struct login_parts *parts,
                       struct command_error *ret_error)
{
    const struct target as_login = {.cluster = folder->genesis,
                                    .key = folder->key,
                                    .space = parts->space,
                                    .has_timeout = true,
                                    .timeout_ms = 5000};
    struct submitter submitter;
    bool goes_on = submitter_open(&as_login, &submitter, ret_error) == APM_OK;

    for (uint32_t part = 0; goes_on && part < min_u64(parts->n, LOGIN_PARTS_MAX); part++) {
        const struct login_id id = login_part_id(&parts->key, part);
        struct command_error error = {0};
        error.err = submit_event(&submitter, "CapabilityRevoked",
                                 json_pack("{s:s}", "capability_id", id.text), &error);
        goes_on = error.err == APM_OK || submitter.code != 0; /* the cluster answers */
        if (ret_error->err == APM_OK)
            *ret_error = error;
    }
    return ret_error->err;
}
