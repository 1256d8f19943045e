/*
 * node_repair - finds the damage in the ledger of a node on this host, and removes it.
 *
 * The node then fetches what it lacks from its peers. Each step that removes something asks for a
 * confirmation first.
 */
#ifndef APM2_CLI_NODE_REPAIR_H
#define APM2_CLI_NODE_REPAIR_H

#include "services/cli/ops/base/target.h"

struct node_repair {
    bool was_damaged;
    bool is_intact_again; /* without fetching blocks */
    bool is_back;         /* all that was removed has come back from the peers */
    uint64_t kept_height;
    uint64_t raised_floor; /* 0: no damaged blocks were pruned */
};

[[nodiscard]] enum apm_err node_repair(const struct target *target, struct node_repair *ret_result,
                                       struct command_error *ret_error);

#endif
