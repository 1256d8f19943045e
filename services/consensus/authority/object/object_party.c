#include "services/consensus/authority/object/object_party.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/state/validator_set.h"

static struct party_mark mark_of(const struct act *act)
{
    return (struct party_mark){act->authority->actors[act->actor].key,
                               member_of_actor(act->authority, act->actor, act->space)};
}

void object_party_note_author(const struct act *act, uint32_t slot)
{
    struct authority *authority = act->authority;

    if (authority->rules < RULES_PARTIES_OF_ACTS)
        return;
    authority->objects.all[slot].has_author = true;
    authority->objects.authors[slot] =
        (struct object_author){mark_of(act), authority->validators->height + 1};
}

void object_party_note_vote(const struct act *act, uint32_t slot, uint32_t approver)
{
    struct typed *typed = typed_at(act->authority, slot);

    if (act->authority->rules < RULES_PARTIES_OF_ACTS || approver >= DEFINITION_APPROVERS_MAX)
        return;
    act->authority->objects.voters[slot].marks[approver] = mark_of(act);
    typed->named_votes |= (uint16_t)(1u << approver);
    typed->named_votes &= typed->yes | typed->no;
}

/* A member chooses its logins' subjects, so none is told with another. The login of an expelled
 * member no longer names it. */
static bool is_of_member(const struct authority *authority, const struct capability *login,
                         const struct party *party)
{
    const struct joint_name member =
        member_of_capability(authority, (uint32_t)(login - authority->capabilities));

    return joint_name_is_set(&party->member) &&
           (joint_name_is_set(&member) ? joint_name_eq(&member, &party->member)
                                       : !login->shares_key);
}

struct party object_party_author(const struct authority *authority, uint32_t slot)
{
    const struct object *object = &authority->objects.all[slot];
    const struct object_author *author = &authority->objects.authors[slot];

    if (!object->has_author)
        return (struct party){.key = object->is_typed ? typed_at(authority, slot)->creator
                                                      : (struct key){{0}}};
    struct party party = {.key = author->mark.key, .member = author->mark.member};
    const struct capability *login = login_find(authority, object->space, &party.key);
    if (login != nullptr && login->joined_height <= author->height &&
        (!member_space_is_joint(authority, object->space) ||
         is_of_member(authority, login, &party)))
        party.login = login_subject(authority, login);
    return party;
}

struct party object_party_voter(const struct authority *authority, uint32_t slot, uint32_t approver)
{
    const struct typed *typed = typed_at(authority, slot);
    const struct party_mark *mark = &authority->objects.voters[slot].marks[approver];

    if (((typed->named_votes & (typed->yes | typed->no)) >> approver & 1) == 0)
        return (struct party){.key = {{0}}};
    return (struct party){.key = mark->key, .member = mark->member};
}
