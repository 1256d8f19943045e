#include <jansson.h>

#include "services/cli/front/lease_command.h"

int cmd_lease_release(const struct invocation *invocation)
{
    return lease_command(invocation, EVENT_LeaseReleased, json_object());
}
