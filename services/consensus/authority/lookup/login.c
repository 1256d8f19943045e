#include "services/consensus/authority/lookup/login.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"

/* nullptr: the id is not that of a login of this key. */
static const struct capability *find_part(const struct authority *authority, uint32_t space,
                                          const struct key *key, struct span id)
{
    const uint32_t slot = capability_find(authority, space, id);

    if (slot == SLOT_NONE)
        return nullptr;
    const struct capability *found = &authority->capabilities[slot];
    return capability_is_login(found) && key_eq(&found->subject_key, key) ? found : nullptr;
}

/* An identity has no parentheses, and " (via" follows it. */
struct span login_subject(const struct authority *authority, const struct capability *login)
{
    const struct span name = capability_login_name(authority, login);
    size_t size = 0;

    while (size + 1 < name.size && name.data[size + 1] != '(')
        size++;
    return span_of(name.data, size);
}

const struct capability *login_find(const struct authority *authority, uint32_t space,
                                    const struct key *key)
{
    return login_find_part(authority, space, key, 0);
}

const struct capability *login_find_part(const struct authority *authority, uint32_t space,
                                         const struct key *key, uint32_t part)
{
    const struct login_id id = login_part_id(key, part);

    return find_part(authority, space, key, span_of_text(id.text));
}

const struct capability *login_find_any_part(const struct authority *authority, uint32_t space,
                                             const struct key *key)
{
    const struct capability *found = nullptr;

    for (uint32_t part = 0; part < LOGIN_PARTS_MAX && found == nullptr; part++)
        found = login_find_part(authority, space, key, part);
    return found;
}

bool login_has_identity(const struct authority *authority, const struct capability *login,
                        struct span identity)
{
    return capability_is_login(login) && span_eq(login_subject(authority, login), identity);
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
    return login_id_is_reserved(id) &&
           find_part(act->authority, act->space, &act->authority->actors[act->actor].key, id) !=
               nullptr;
}

bool login_is_vouched_by_signer(const struct act *act, uint32_t capability)
{
    const struct capability *login = &act->authority->capabilities[capability];

    return capability_is_login(login) &&
           actor_answers_to(act->authority, act->actor, &login->granter);
}
