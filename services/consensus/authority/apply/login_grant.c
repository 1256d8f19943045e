#include "services/consensus/authority/apply/login_grant.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/apply/key_name.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/lookup/member.h"

static_assert(EVENT_LOGIN_MAX + sizeof(" (via  of )") + ID_BYTES_MAX + JOINT_NAME_MAX <=
                  LOGIN_NAME_BYTES,
              "the longest name fits");

bool login_is_well_formed(const struct payload_KeyEnrolled *asked, uint64_t rules)
{
    const uint32_t n_parts = rules >= RULES_WIDER_LOGINS ? LOGIN_PARTS_MAX : 1;

    return asked->from.size > 0 && asked->ttl_ms != 0 && key_name_is_valid(asked->login) &&
           login_part_of(&asked->subject, asked->capability_id) < n_parts;
}

/* A further part takes the name of the first, so the same voucher has to say the same of the key.
 */
static enum outcome judge_further_part(const struct act *act, const struct capability_plan *plan)
{
    const struct login_id id = login_id_of(&plan->subject);
    uint32_t slot;
    const enum outcome outcome = capability_look_up(act, span_of_text(id.text), &slot);

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    const struct capability *first = &act->authority->capabilities[slot];
    return key_eq(&first->subject_key, &plan->subject) && key_eq(&first->granter, &plan->granter) &&
                   login_has_identity(act->authority, first, plan->identity)
               ? OUTCOME_APPLIED
               : OUTCOME_KEY_IN_USE;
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
    if (login_part_of(&plan->subject, plan->id) > 0)
        return judge_further_part(act, plan);
    return login_find_any_part(authority, plan->space, &plan->subject) == nullptr
               ? OUTCOME_APPLIED
               : OUTCOME_KEY_IN_USE;
}

/* Neither an identity nor a given name has parentheses, so only execution can write this form. */
struct span login_make_name(const struct authority *authority, const struct capability_plan *plan,
                            uint8_t room[LOGIN_NAME_BYTES])
{
    size_t size = 0;

    if (plan->identity.size == 0)
        return span_of(room, 0);
    const struct capability *first = login_find(authority, plan->space, &plan->subject);
    if (first != nullptr) {
        const struct span name = capability_login_name(authority, first);
        return span_of(memcpy(room, name.data, name.size), name.size);
    }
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
