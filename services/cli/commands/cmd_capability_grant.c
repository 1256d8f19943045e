#include "services/cli/object/key_naming.h"

int cmd_capability_grant(const struct invocation *invocation)
{
    return key_naming_grant(invocation);
}
