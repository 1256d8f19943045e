#include "services/consensus/authority/governance/namespace.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/capability/share_count.h"
#include "services/consensus/authority/governance/validator_plan.h"

#define ROOT_ID "root"

enum outcome namespace_judge(const struct authority *authority,
                             const struct validator_change *change, struct span space)
{
    const struct payload_NamespaceCreated *asked = &change->payload->NamespaceCreated;
    uint32_t owner = actor_find(authority, &asked->owner);

    if (!span_eq(asked->name, space))
        return OUTCOME_BAD_PAYLOAD; /* its record could not stand there */
    if (authority_space(authority, asked->name) != SLOT_NONE)
        return OUTCOME_NAMESPACE_EXISTS;
    if (owner != SLOT_NONE && actor_is_rotated(authority, owner))
        return OUTCOME_KEY_ROTATED_AWAY;
    if (authority->n_spaces == NAMESPACES_MAX)
        return OUTCOME_STATE_FULL;
    return validators_check_approval(authority, change);
}

enum outcome namespace_create(const struct act *act)
{
    struct authority *authority = act->authority;
    const struct payload_NamespaceCreated *asked = &act->payload->NamespaceCreated;
    const struct validator_change change = validator_change_of(act, EVENT_NamespaceCreated);
    const struct authority_grant root = {span_of(ROOT_ID, sizeof(ROOT_ID) - 1), asked->owner,
                                         asked->name, RIGHTS_ALL};

    if (!act->is_config)
        return OUTCOME_NOT_ALONE;
    enum outcome outcome = namespace_judge(authority, &change, act->space_name);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (!authority_add_space(authority, asked->name))
        return OUTCOME_STATE_FULL;
    if (!capability_root(authority, &root)) {
        authority->n_spaces--;
        return OUTCOME_STATE_FULL;
    }
    share_divide(authority);
    capability_index_joint_spaces(authority);
    validators_keep(authority->validators);
    return OUTCOME_APPLIED;
}
