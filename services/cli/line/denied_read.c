#include "services/cli/line/denied_read.h"

#include "services/cli/ops/cluster/session.h"

static bool may_trust_own_node(const struct invocation *invocation)
{
    struct cluster cluster;

    return invocation->command->options(OPTION_trust_node) &&
           cluster_open(&invocation->target, &cluster, &(struct command_error){0}) == APM_OK &&
           cluster.nodes[0].run_dir[0] != 0 && !invocation->target.trusts_node;
}

void denied_read_hint(const struct invocation *invocation, struct command_error *error)
{
    const enum refusal_kind kind = refusal_decode(apm_err_name(error->err), error->message).kind;
    const char *key = invocation->target.key;
    const struct advice key_advice =
        key != nullptr ? advice(" --key %s", key) : (struct advice){""};

    if (kind == REFUSAL_BY_PREFIX)
        command_hint(error, "%-s`apm2 capability list%-s` shows the key's prefixes",
                     invocation->command->options(OPTION_prefix)
                         ? "give one of the key's prefixes with --prefix, or a name below it; "
                         : "",
                     key_advice.text);
    else if (kind == REFUSAL_NAMESPACE && key != nullptr &&
             invocation->command->options(OPTION_namespace) && invocation->target.space == nullptr)
        command_hint(error,
                     "this was asked in the namespace kernel; name another with "
                     "--namespace, from `apm2 namespace list%-s`",
                     key_advice.text);
    else if (may_trust_own_node(invocation))
        command_hint(error, READ_SESSION_DENIED_HINT "; or give --trust-node and no --key, to read "
                                                     "as the operator of this host's node");
    else
        command_hint(error, READ_SESSION_DENIED_HINT);
}
