#include "services/consensus/authority/object/creator.h"

#include "services/consensus/authority/lookup/member.h"

/* So many objects take about as long as one event. */
constexpr unsigned OBJECTS_PER_STEP = 16;

void creator_note_member(const struct act *act, struct typed *typed)
{
    if (act->authority->rules >= RULES_MEMBER_OBJECTS)
        typed->member = member_of_actor(act->authority, act->actor, act->space);
}

/* Only children of a root carry a name themselves, so a worker's capability does not count. */
static bool holds_grant_of(const struct authority *authority, const struct joint_name *member,
                           const struct capability_need *need)
{
    const struct capability *all = authority->capabilities;

    for (uint32_t at = actor_first(authority, need->actor, need->space); at != SLOT_NONE;
         at = all[at].next_of_subject)
        if (joint_name_eq(&all[at].member, member) && capability_covers(authority, at, need))
            return true;
    return false;
}

bool creator_is_represented(const struct act *act, const struct typed *typed,
                            struct capability_need need)
{
    const struct authority *authority = act->authority;
    const struct key *creator = typed_current_creator(authority, typed);
    const bool is_creator = actor_answers_to(authority, act->actor, creator);

    if (!joint_name_is_set(&typed->member) || !member_space_is_joint(authority, act->space))
        return is_creator;
    /* A rival could otherwise enrol a stolen key after T0 has revoked it. */
    if (!member_includes(act, act->actor, &typed->member))
        return false;
    if (is_creator || !holds_grant_of(authority, &typed->member, &need))
        return is_creator;
    need.actor = actor_find(authority, creator);
    return !member_includes(act, need.actor, &typed->member) ||
           !capability_allows(authority, &need);
}

void creator_note_proposal(const struct act *act)
{
    if (act->authority->rules >= RULES_MEMBER_OBJECTS)
        act->authority->types->spaces_to_walk |= UINT64_C(1) << act->space;
}

struct creator_walk creator_walk_begin(struct authority *authority)
{
    const struct creator_walk walk = {.spaces = authority->types->spaces_to_walk &
                                                authority->spaces_of_t0};

    authority->types->spaces_to_walk = 0;
    return walk;
}

static void visit(struct authority *authority, uint64_t spaces, uint32_t slot)
{
    const struct object *object = &authority->objects.all[slot];
    struct typed *typed = typed_at(authority, slot);

    if (!table_is_used(&authority->objects.table, slot) || !object->is_typed ||
        (spaces >> object->space & 1) == 0 || joint_name_is_set(&typed->member))
        return;
    const uint32_t creator = actor_find(authority, typed_current_creator(authority, typed));
    typed->member = member_of_actor(authority, creator, object->space);
}

bool creator_walk_go_on(struct authority *authority, struct creator_walk *walk, uint32_t n)
{
    for (uint64_t left = (uint64_t)n * OBJECTS_PER_STEP; left > 0 && walk->spaces != 0; left--) {
        if (walk->next_object == authority->objects.table.n_touched)
            walk->spaces = 0;
        else
            visit(authority, walk->spaces, walk->next_object++);
    }
    return walk->spaces == 0;
}
