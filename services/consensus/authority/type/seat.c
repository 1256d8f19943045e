#include "services/consensus/authority/type/seat.h"

#include "common/pure/governance/rules.h"
#include "common/pure/schema/policy_capability.h"
#include "common/pure/schema/value.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/type/type_owner.h"

static const struct key *key_of(const struct type_version *version, uint32_t i)
{
    return &definition_approvers(version->definition).keys[i];
}

/* Also by a successor: a yes outlasts its voter's own rotation. */
static bool is_actor_in(const struct authority *authority, uint32_t space, const struct key *key)
{
    const uint32_t actor = actor_find_newest(authority, key);
    uint32_t slot = actor != SLOT_NONE ? actor_first(authority, actor, space) : SLOT_NONE;

    while (slot != SLOT_NONE && !capability_is_live(authority, slot, authority->time_ms))
        slot = authority->capabilities[slot].next_of_subject;
    return slot != SLOT_NONE;
}

static bool covers(struct span prefix, const struct type *type)
{
    return prefix.size <= type->prefix_size && span_eq(prefix, span_of(type->prefix, prefix.size));
}

static bool is_for_voting(const struct authority *authority, const struct capability *capability,
                          const struct type *type)
{
    return covers(capability_prefix(authority, capability), type) &&
           policy_rights_are_for_voting(capability_rights_text(authority, capability));
}

/* An amendment may have taken the right to vote from the seat's capability. */
static bool is_held(const struct authority *authority, const struct type *type,
                    const struct approver_seat *seat, const struct key *key)
{
    if (seat->kind < SEAT_OF_CAPABILITY)
        return seat->kind == SEAT_LISTED || is_actor_in(authority, type->space, key);
    const struct capability *capability = &authority->capabilities[seat->slot];
    return capability_is_live(authority, seat->slot, authority->time_ms) &&
           capability->number == seat->number &&
           actor_answers_to(authority, capability->subject, key) &&
           is_for_voting(authority, capability, type);
}

/* Returns the version that has the seat in force, and changes `*i` to its index there. */
static const struct type_version *locate(const struct type_version *version, uint32_t *i)
{
    const struct type_version *newest = version->type->newest;
    const uint32_t now =
        version == newest ? *i : definition_find_approver(newest->definition, key_of(version, *i));

    if (now == DEFINITION_UNKNOWN)
        return version;
    *i = now;
    return newest;
}

const struct approver_seat *seat_in_force(const struct type_version *version, uint32_t i)
{
    const struct type_version *home = locate(version, &i);

    return &home->seats[i];
}

uint32_t seats_held(const struct authority *authority, const struct type_version *version,
                    uint32_t bits, uint64_t revision)
{
    uint32_t held = 0;

    for (uint32_t i = 0, n = definition_approvers(version->definition).n_keys; i < n; i++) {
        if ((bits >> i & 1) == 0)
            continue;
        uint32_t at = i;
        const struct type_version *home = locate(version, &at);
        const struct approver_seat *seat = &home->seats[at];
        if (seat->since <= revision && is_held(authority, version->type, seat, &home->holders[at]))
            held |= 1u << i;
    }
    return held;
}

/* ---- holders ---- */

uint32_t seats_of_holder(const struct type_version *version, const struct key *key)
{
    uint32_t bits = 0;

    for (uint32_t i = 0; i < version->n_seats; i++)
        bits |= (uint32_t)key_eq(&version->holders[i], key) << i;
    return bits;
}

uint32_t seat_choose(const struct authority *authority, const struct type_version *version,
                     uint32_t bits)
{
    if (bits == 0)
        return DEFINITION_UNKNOWN;
    const bool has_choice = (bits & (bits - 1)) != 0;
    const uint32_t held = has_choice ? seats_held(authority, version, bits, SEATS_NOW) : 0;
    return (uint32_t)__builtin_ctz(held != 0 ? held : bits);
}

void seats_follow_rotation(struct authority *authority, const struct key *from,
                           const struct key *to)
{
    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        const struct type_shelf *shelf = &authority->types->shelves[space];
        for (uint32_t place = 0; place < shelf->n_versions; place++) {
            struct type_version *version = shelf->versions[place];
            for (uint32_t bits = seats_of_holder(version, from); bits != 0; bits &= bits - 1)
                version->holders[__builtin_ctz(bits)] = *to;
        }
    }
}

void seats_follow_past_rotations(struct authority *authority)
{
    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        const struct type_shelf *shelf = &authority->types->shelves[space];
        for (uint32_t place = 0; place < shelf->n_versions; place++) {
            struct type_version *version = shelf->versions[place];
            for (uint32_t i = 0; i < version->n_seats; i++)
                version->holders[i] = *actor_current_key(authority, key_of(version, i));
        }
    }
}

/* ---- finding the capability ---- */

static bool has_id_of_policy(const struct authority *authority, const struct type *type,
                             uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];
    const struct span id = capability_id(authority, capability);
    const struct joint_name member = member_of_capability(authority, slot);
    const struct policy_capability_id plain =
        policy_capability_id(POLICY_APPROVER_ROLE, &capability->subject_key, type_prefix(type));

    if (id.data[0] != JOINT_ID_MARK)
        return value_is_text(id, plain.text);
    return authority->rules >= RULES_SHARED_NAMES && joint_name_is_set(&member) &&
           value_is_text(id, policy_capability_reserved(&plain, &member).text);
}

static struct approver_seat seat_on(const struct authority *authority, const struct type *type,
                                    uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];
    const bool is_of_policy =
        capability->prefix_size == type->prefix_size && has_id_of_policy(authority, type, slot);

    return (struct approver_seat){is_of_policy ? SEAT_OF_POLICY : SEAT_OF_CAPABILITY, slot,
                                  capability->number, 0};
}

/* The policy's own capability is best, even if an amendment has widened it. After it comes the one
 * with the longest prefix. */
static uint32_t rank_of(const struct authority *authority, const struct approver_seat *seat)
{
    if (seat->kind == SEAT_OF_POLICY)
        return UINT32_MAX;
    return seat->kind + (seat->kind == SEAT_OF_CAPABILITY
                             ? authority->capabilities[seat->slot].prefix_size
                             : 0u);
}

static struct approver_seat find_seat(const struct authority *authority, const struct type *type,
                                      const struct key *key)
{
    const uint32_t actor = actor_find_newest(authority, key);
    uint32_t slot = actor != SLOT_NONE ? actor_first(authority, actor, type->space) : SLOT_NONE;
    struct approver_seat best = {.kind = SEAT_LISTED};

    for (; slot != SLOT_NONE; slot = authority->capabilities[slot].next_of_subject) {
        const struct capability *capability = &authority->capabilities[slot];
        struct approver_seat seat = {.kind = SEAT_OF_ACTOR};
        if (!capability_is_live(authority, slot, authority->time_ms))
            continue;
        if (is_for_voting(authority, capability, type))
            seat = seat_on(authority, type, slot);
        if (rank_of(authority, &seat) >= rank_of(authority, &best))
            best = seat;
    }
    return best;
}

/* The seat of the last version that approver `i` continues: that of its key, or of its holder. */
static uint32_t find_before(const struct type_version *version, uint32_t i)
{
    const struct type_version *older = version->older;

    if (older == nullptr || older->is_last)
        return DEFINITION_UNKNOWN;
    const uint32_t listed = definition_find_approver(older->definition, key_of(version, i));
    const uint32_t bits = seats_of_holder(older, &version->holders[i]);
    return listed != DEFINITION_UNKNOWN || bits == 0 ? listed : (uint32_t)__builtin_ctz(bits);
}

void seats_assign(const struct act *act, struct type_version *version)
{
    const struct type_version *older = version->older;

    if (act->authority->rules < RULES_TEAMS)
        return;
    for (uint32_t i = 0; i < definition_approvers(version->definition).n_keys; i++) {
        if (act->authority->rules >= RULES_LASTING_SEATS)
            version->holders[i] = *actor_current_key(act->authority, key_of(version, i));
        const uint32_t before = find_before(version, i);
        if (before != DEFINITION_UNKNOWN) {
            version->seats[i] = older->seats[before];
            version->holders[i] = older->holders[before];
            continue;
        }
        version->seats[i] = find_seat(act->authority, version->type, &version->holders[i]);
        version->seats[i].since = object_revision(act->authority, act->number);
    }
}

void seats_assign_all(struct authority *authority)
{
    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        const struct type_shelf *shelf = &authority->types->shelves[space];
        for (uint32_t place = 0; place < shelf->n_versions; place++) {
            struct type_version *version = shelf->versions[place];
            for (uint32_t i = 0; i < definition_approvers(version->definition).n_keys; i++)
                version->seats[i] = find_seat(authority, version->type, key_of(version, i));
        }
    }
}

/* Only an owner moves a seat to another capability, or a revoked approver could seat itself again.
 */
static void offer(const struct act *act, struct type *type, uint32_t i, uint32_t slot,
                  bool is_by_owner)
{
    const struct authority *authority = act->authority;
    const struct key *key = &authority->capabilities[slot].subject_key;
    struct approver_seat *seat = &type->newest->seats[i], offered = seat_on(authority, type, slot);
    const bool has_capability = seat->kind >= SEAT_OF_CAPABILITY;
    const bool is_vacant = has_capability && !is_held(authority, type, seat, key);
    if (has_capability && !(is_by_owner && type_owner_may_govern(act, type)))
        return;
    if (is_vacant ? seat->kind == SEAT_OF_POLICY &&
                        authority->capabilities[slot].prefix_size != type->prefix_size
                  : rank_of(authority, &offered) <= rank_of(authority, seat))
        return;
    offered.since = is_vacant ? object_revision(authority, act->number) : seat->since;
    *seat = offered;
    if (is_vacant)
        type->consents[i] = (struct type_consent){.given_ms = 0};
}

void seats_note_grant(const struct act *act, struct span id)
{
    const struct authority *authority = act->authority;
    const struct type_shelf *shelf = &authority->types->shelves[act->space];

    if (authority->rules < RULES_TEAMS || shelf->n_types == 0)
        return;
    const uint32_t slot = capability_find(authority, act->space, id);
    const struct capability *capability = &authority->capabilities[slot];
    const struct span prefix = capability_prefix(authority, capability);
    if (!policy_rights_are_for_voting(capability_rights_text(authority, capability)))
        return;
    /* No prefix begins with a blank, so only a capability for all names covers that. */
    const bool is_by_owner =
        type_owner_may_register(act, prefix.size > 0 ? prefix : span_of(" ", 1));
    for (uint32_t i = 0; i < shelf->n_types; i++) {
        struct type *type = shelf->types[i];
        uint32_t bits =
            covers(prefix, type) ? seats_of_holder(type->newest, &capability->subject_key) : 0;
        for (; bits != 0; bits &= bits - 1)
            offer(act, type, (uint32_t)__builtin_ctz(bits), slot, is_by_owner);
    }
}

void seat_note_use(const struct act *act, struct type *type, uint32_t i)
{
    struct approver_seat *seat = &type->newest->seats[i];
    const uint64_t since = seat->since;

    if (act->authority->rules < RULES_TEAMS || seat->kind != SEAT_LISTED)
        return;
    *seat = find_seat(act->authority, type, &type->newest->holders[i]);
    seat->since = since;
}
