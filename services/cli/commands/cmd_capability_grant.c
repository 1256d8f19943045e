#include "services/cli/submit/capability_payload.h"
#include "services/cli/submit/full_table.h"
#include "services/cli/submit/submit_session.h"
#include "services/cli/object/key_naming.h"

int cmd_capability_grant(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *payload = NULL;
    if (capability_payload(invocation, &payload, &error) != APM_OK)
        return say_error(invocation, &error);
    int code = key_naming_grant(invocation, "CapabilityGranted", payload);
    if (code == 0)
        full_table_warn(invocation);
    return code;
}
