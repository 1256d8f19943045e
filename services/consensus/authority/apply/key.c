#include "services/consensus/authority/apply/key.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/capability/actor_change.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/capability/hand_over.h"
#include "services/consensus/authority/apply/key_name.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/type/seat.h"

/* The actor whose key is replaced, if the signer may do it. */
static enum outcome find_old(const struct act *act, uint32_t *ret_old)
{
    const struct key *asked = &act->payload->KeyRotated.old_key;
    if (key_is_zero(asked) || key_eq(asked, &act->authority->actors[act->actor].key)) {
        *ret_old = act->actor;
        return login_is_held_by(act->authority, act->actor) ? OUTCOME_KEY_NOT_OWNER
                                                            : OUTCOME_APPLIED;
    }

    uint32_t old = actor_find(act->authority, asked);
    if (old == SLOT_NONE)
        return OUTCOME_UNKNOWN_ACTOR;
    if (actor_is_rotated(act->authority, old))
        return OUTCOME_KEY_ROTATED_AWAY;
    const struct handover handover = {act->actor, old, SLOT_NONE};
    if (capability_hand_over(act->authority, &handover) == 0)
        return OUTCOME_KEY_NOT_OWNER;
    *ret_old = old;
    return OUTCOME_APPLIED;
}

/* Has the key never acted, and could anybody have given it all that it holds? */
static bool holds_only_gifts(const struct authority *authority, uint32_t actor)
{
    const struct capability *all = authority->capabilities;

    if (!authority->actors[actor].is_unused)
        return false;
    for (uint32_t space = 0; space < authority->n_spaces; space++)
        for (uint32_t at = actor_first(authority, actor, space); at != SLOT_NONE;
             at = all[at].next_of_subject)
            if (all[at].depth == 0 || member_space_is_joint(authority, space))
                return false;
    return true;
}

/* Children go before their parents, so that the order of the actor's list decides nothing. */
static void revoke_all(struct authority *authority, uint32_t actor, uint32_t space)
{
    for (uint32_t depth = DELEGATION_DEPTH_MAX; depth > 0; depth--) {
        for (uint32_t next, at = actor_first(authority, actor, space); at != SLOT_NONE; at = next) {
            next = authority->capabilities[at].next_of_subject;
            if (authority->capabilities[at].depth == depth)
                capability_end(authority, at, CAPABILITY_ENDED_REVOKED);
        }
    }
}

/* The gifts end instead of joining the old key's capabilities. Otherwise repeated rotations would
 * collect more capabilities under one key than a search may visit. */
static bool clear_gifts(const struct act *act, uint32_t old, uint32_t new)
{
    struct authority *authority = act->authority;
    const struct handover dry_run = {act->actor, old, SLOT_NONE};

    if (!holds_only_gifts(authority, new) ||
        (capability_hand_over(authority, &dry_run) & authority->spaces_of_t0) == 0)
        return false;
    for (uint32_t space = 0; space < authority->n_spaces; space++)
        revoke_all(authority, new, space);
    return true;
}

static void succeed(const struct act *act, uint32_t new)
{
    struct authority *authority = act->authority;
    const struct key *from = &authority->actors[act->actor].key, *to = &authority->actors[new].key;

    actor_succeed(authority, act->actor, new, act->time_ms);
    if (authority->rules < RULES_LASTING_SEATS)
        return;
    seats_follow_rotation(authority, from, to);
    key_names_follow_rotation(authority, from, to);
}

enum outcome key_rotate(const struct act *act)
{
    const struct key *new_key = &act->payload->KeyRotated.new_key;
    uint32_t old = SLOT_NONE;
    enum outcome outcome = find_old(act, &old);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    const uint32_t known = actor_find(act->authority, new_key);
    if (known != SLOT_NONE && !clear_gifts(act, old, known))
        return OUTCOME_KEY_IN_USE;

    uint32_t new = actor_add(act->authority, new_key);
    if (new == SLOT_NONE)
        return OUTCOME_STATE_FULL;
    const struct handover handover = {act->actor, old, new};
    (void)capability_hand_over(act->authority, &handover);
    /* Only the owner of a key can say that another one speaks for it: for all that it signed, and
     * that nobody may use it any more. Somebody above takes back what he gave, and no more. */
    if (old == act->actor)
        succeed(act, new);
    return OUTCOME_APPLIED;
}
