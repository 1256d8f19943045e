#include "services/consensus/authority/apply/login_grant.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/apply/key_name.h"
#include "services/consensus/authority/lookup/member.h"

_Static_assert(EVENT_LOGIN_MAX + sizeof(" (via  of )") + ID_BYTES_MAX + JOINT_NAME_MAX <=
                   LOGIN_NAME_BYTES,
               "the longest name fits");

bool login_is_well_formed(const struct payload_KeyEnrolled *asked)
{
    const struct login_id id = login_id_of(&asked->subject);

    return asked->from.size > 0 && asked->ttl_ms != 0 && key_name_is_valid(asked->login) &&
           span_eq(asked->capability_id, span_of_text(id.text));
}

enum outcome login_judge_grant(const struct act *act, const struct capability_plan *plan)
{
    const struct authority *authority = act->authority;

    if (authority->rules < RULES_LOGINS)
        return OUTCOME_APPLIED;
    if (capability_is_login(&authority->capabilities[plan->parent]))
        return OUTCOME_CAPABILITY_TOO_DEEP;
    if (plan->identity.size == 0)
        return login_id_is_reserved(plan->id) ? OUTCOME_CAPABILITY_ID_RESERVED : OUTCOME_APPLIED;
    /* A key has one name, so that nothing that it has done comes to be shown as another's. */
    if (capability_find(authority, plan->space, plan->id) != SLOT_NONE ||
        key_has_name(authority, plan->space, &plan->subject))
        return OUTCOME_KEY_IN_USE;
    return OUTCOME_APPLIED;
}

/* Neither an identity nor a given name has parentheses, so only execution can write this form. */
struct span login_make_name(const struct authority *authority, const struct capability_plan *plan,
                            uint8_t room[LOGIN_NAME_BYTES])
{
    size_t size = 0;

    if (plan->identity.size == 0)
        return span_of(room, 0);
    const struct joint_name member = member_of_capability(authority, plan->parent);
    const struct span parts[] = {plan->identity,
                                 span_of_text(" (via "),
                                 capability_id(authority, &authority->capabilities[plan->parent]),
                                 span_of_text(joint_name_is_set(&member) ? " of " : ""),
                                 joint_name_span(&member),
                                 span_of_text(")")};
    for (size_t i = 0; i < N_ELEMENTS(parts); i++) {
        memcpy(room + size, parts[i].data, parts[i].size);
        size += parts[i].size;
    }
    return span_of(room, size);
}
