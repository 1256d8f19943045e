#include "services/cli/submit/capability_payload.h"
#include "services/cli/submit/full_table.h"
#include "services/cli/submit/submit_session.h"
#include "services/cli/object/key_naming.h"

int cmd_capability_delegate(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *payload = NULL;
    const char *parent = invocation->option[OPTION_parent];
    if (parent == NULL)
        return say_usage(invocation, "--parent is needed: the capability it is delegated from");
    if (capability_payload(invocation, &payload, &error) != APM_OK)
        return say_error(invocation, &error);
    (void)json_object_set_new(payload, "from", json_string(parent));
    int code = key_naming_grant(invocation, "CapabilityDelegated", payload);
    if (code == 0)
        full_table_warn(invocation);
    return code;
}
