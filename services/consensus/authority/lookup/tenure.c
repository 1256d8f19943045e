#include "services/consensus/authority/lookup/tenure.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/lookup/member.h"

struct party tenure_party(const struct authority *authority, uint32_t actor, uint32_t space)
{
    const struct capability *all = authority->capabilities;
    struct party party = {.key = authority->actors[actor].key,
                          .member = member_of_actor(authority, actor, space)};

    for (uint32_t at = actor_first(authority, actor, space); at != SLOT_NONE;
         at = all[at].next_of_subject)
        if (capability_is_login(&all[at]) && capability_is_live(authority, at, authority->time_ms))
            party.login = login_subject(authority, &all[at]);
    return party;
}

/* Its branch may have got the member later. */
static uint64_t start_of(const struct authority *authority, const struct capability *capability)
{
    const uint64_t assigned = authority->capabilities[capability->branch].assigned_height;

    return capability->joined_height > assigned ? capability->joined_height : assigned;
}

uint64_t tenure_start(const struct authority *authority, uint32_t actor, uint32_t space,
                      const struct joint_name *member, uint32_t except)
{
    const struct capability *all = authority->capabilities;
    uint64_t earliest = UINT64_MAX;

    for (uint32_t at = actor_first(authority, actor, space); at != SLOT_NONE;
         at = all[at].next_of_subject)
        if (at != except && joint_name_eq(&all[all[at].branch].member, member) &&
            start_of(authority, &all[at]) < earliest &&
            capability_is_live(authority, at, authority->time_ms))
            earliest = start_of(authority, &all[at]);
    return earliest;
}

/* A new key takes over old capabilities, and may have been another member's before it came. */
static struct key_tenure tenure_of_actor(const struct authority *authority, uint32_t space,
                                         const struct key *key)
{
    const uint32_t actor = actor_find_newest(authority, key);
    const struct joint_name member = member_of_actor(authority, actor, space);

    if (!joint_name_is_set(&member))
        return (struct key_tenure){.member_after = 0};
    const uint64_t joined = tenure_start(authority, actor, space, &member, SLOT_NONE),
                   came = authority->actors[actor_find(authority, key)].since_height;
    return (struct key_tenure){member, .member_after = joined > came ? joined : came};
}

struct key_tenure tenure_of_key(const struct authority *authority, uint32_t space,
                                const struct key *key)
{
    struct key_tenure tenure = tenure_of_actor(authority, space, key);
    const struct capability *login = login_find(authority, space, key);

    if (login == nullptr)
        return tenure;
    const struct joint_name member =
        member_of_capability(authority, (uint32_t)(login - authority->capabilities));
    /* An ended login speaks for its key only if that has had nothing else since. For a login from
     * before the hand-over, or from older rules, this is not known. */
    if (!joint_name_is_set(&tenure.member) && joint_name_is_set(&member) && !login->shares_key &&
        login->joined_height != 0 && login->joined_height == start_of(authority, login))
        tenure = (struct key_tenure){member, .member_after = login->joined_height};
    /* A member chooses its logins' subjects, so none is told without it. */
    if (member_space_is_joint(authority, space) &&
        (!joint_name_is_set(&member) || !joint_name_eq(&member, &tenure.member)))
        return tenure;
    tenure.login = login_subject(authority, login);
    tenure.login_after = login->joined_height;
    return tenure;
}
