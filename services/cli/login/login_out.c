#include "services/cli/login/login_out.h"

#include "common/pure/event/login.h"
#include "services/cli/object/object_write.h"

enum apm_err login_out(const struct invocation *invocation, const struct login_folder *folder,
                       const struct login_parts *parts, struct command_error *ret_error)
{
    const struct invocation as_login = {.command = invocation->command,
                                        .target = {.cluster = folder->genesis,
                                                   .key = folder->key,
                                                   .space = parts->space,
                                                   .has_timeout = true,
                                                   .timeout_ms = 5000}};
    struct object_writer writer;
    bool goes_on = object_writer_open(&as_login, &writer, ret_error) == APM_OK;

    for (uint32_t part = 0; goes_on && part < min_u64(parts->n, LOGIN_PARTS_MAX); part++) {
        const struct login_id id = login_part_id(&parts->key, part);
        struct command_error error = {0};
        error.err = object_writer_event(&writer, "CapabilityRevoked",
                                        json_pack("{s:s}", "capability_id", id.text), &error);
        goes_on = error.err == APM_OK || writer.code != 0; /* the cluster answers */
        if (ret_error->err == APM_OK)
            *ret_error = error;
    }
    (void)object_writer_close(&writer, &(struct command_error){0});
    return ret_error->err;
}
