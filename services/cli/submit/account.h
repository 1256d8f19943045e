/*
 * account - whether a key is an actor's, and the chain's height.
 *
 * Several nodes are asked, because one may be far behind, or lie. Nodes that are still loading
 * their blocks tell nothing; the command waits for them if no other node answers.
 */
#ifndef APM2_CLI_ACCOUNT_H
#define APM2_CLI_ACCOUNT_H

#include "services/cli/submit/submitter.h"

struct account {
    bool is_told; /* false: no node has answered, and the engine has to ask for the height */
    uint64_t height;
    uint32_t node; /* the first that answered, from plan->first_node on */
};

/* Of the plan's key. DENIED: every node that answers says that it is no actor's. Without an answer
 * of plan->first_node there is none, if it is the only one to turn to. */
WARN_UNUSED enum apm_err account_ask(const struct submitter_plan *plan, struct account *ret_account,
                                     struct command_error *ret_error);

#endif
