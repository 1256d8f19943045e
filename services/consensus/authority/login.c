#include "services/consensus/authority/login.h"

#include "services/consensus/authority/actor.h"
#include "services/consensus/authority/capability.h"
#include "services/consensus/authority/key_name.h"
#include "services/consensus/authority/member.h"

_Static_assert(EVENT_LOGIN_MAX + sizeof(" (via  of )") + ID_BYTES_MAX + JOINT_NAME_MAX <=
                   LOGIN_NAME_BYTES,
               "the longest name fits");

static struct span text_span(const char *text)
{
    return span_of(text, strlen(text));
}

bool login_is_well_formed(const struct payload_KeyEnrolled *asked)
{
    const struct login_id id = login_id_of(&asked->subject);

    return asked->from.size > 0 && asked->ttl_ms != 0 && key_name_is_valid(asked->login) &&
           span_eq(asked->capability_id, text_span(id.text));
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
                                 text_span(" (via "),
                                 capability_id(authority, &authority->capabilities[plan->parent]),
                                 text_span(joint_name_is_set(&member) ? " of " : ""),
                                 joint_name_span(&member),
                                 text_span(")")};
    for (size_t i = 0; i < N_ELEMENTS(parts); i++) {
        memcpy(room + size, parts[i].data, parts[i].size);
        size += parts[i].size;
    }
    return span_of(room, size);
}

const struct capability *login_find(const struct authority *authority, uint32_t space,
                                    const struct key *key)
{
    const struct login_id id = login_id_of(key);
    const uint32_t slot = capability_find(authority, space, text_span(id.text));

    if (slot == SLOT_NONE)
        return NULL;
    const struct capability *found = &authority->capabilities[slot];
    return capability_is_login(found) && key_eq(&found->subject_key, key) ? found : NULL;
}

bool login_is_held_by(const struct authority *authority, uint32_t actor)
{
    const struct capability *all = authority->capabilities;

    for (uint32_t list = authority->actors[actor].first_list; list != SLOT_NONE;
         list = all[list].next_list)
        for (uint32_t at = list; at != SLOT_NONE; at = all[at].next_of_subject)
            if (capability_is_login(&all[at]))
                return true;
    return false;
}

bool login_is_own(const struct act *act, struct span id)
{
    if (!login_id_is_reserved(id))
        return false;
    const struct capability *own =
        login_find(act->authority, act->space, &act->authority->actors[act->actor].key);
    return own != NULL && span_eq(capability_id(act->authority, own), id);
}

bool login_is_vouched_by_signer(const struct act *act, uint32_t capability)
{
    const struct capability *login = &act->authority->capabilities[capability];

    return capability_is_login(login) &&
           actor_answers_to(act->authority, act->actor, &login->granter);
}
