#include "services/cli/governance/move.h"

int cmd_consensus_change_address(const struct invocation *invocation)
{
    return has_option(invocation, OPTION_card_only) ? move_card_only(invocation)
                                                    : move_run(invocation);
}
