#include "services/consensus/authority/query/type_query.h"

#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/type/seat.h"
#include "services/consensus/authority/apply/step_vote.h"
#include "services/consensus/authority/type/type.h"
#include "services/consensus/authority/apply/type_register.h"
#include "services/consensus/authority/object/typed.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/object/object_party.h"

static struct version_view view_of(const struct type_version *version)
{
    return (struct version_view){
        .prefix = type_prefix(version->type),
        .name = definition_name(version->definition),
        .bytes = definition_bytes(version->definition),
        .digest = version->digest,
        .number = version->number,
        .is_newest = type_is_in_force(version),
        .is_retired = definition_is_retired(version->definition),
        .place = version->place,
        .registrant = version->origin.registrant,
        .time_ms = version->origin.time_ms,
        .height = version->origin.height,
        .seq = version->origin.seq,
    };
}

uint32_t authority_count_versions(const struct authority *authority, struct span space)
{
    uint32_t at = authority_space(authority, space);

    return at == SLOT_NONE ? 0 : authority->types->shelves[at].n_versions;
}

struct version_view authority_version_at(const struct authority *authority, struct span space,
                                         uint32_t place)
{
    MUST(place < authority_count_versions(authority, space));
    return view_of(authority->types->shelves[authority_space(authority, space)].versions[place]);
}

static const struct type_version *choose(const struct authority *authority, uint32_t space,
                                         const struct version_choice *choice)
{
    const struct type_shelf *shelf = &authority->types->shelves[space];

    if (choice->name.size > 0) {
        const struct type *type = type_find(authority, space, choice->name);
        if (hash_is_zero(&choice->digest))
            return type != nullptr ? type->newest : nullptr;
        const struct type_version *version =
            type != nullptr ? type_find_version(type, &choice->digest) : nullptr;
        if (version != nullptr)
            return version;
    }
    /* A type that has left its prefix is found by that prefix. */
    for (uint32_t i = 0; i < shelf->n_versions; i++)
        if (hash_eq(&shelf->versions[i]->digest, &choice->digest) &&
            (choice->name.size == 0 ||
             span_eq(choice->name, type_prefix(shelf->versions[i]->type))))
            return shelf->versions[i];
    return nullptr;
}

bool authority_find_version(const struct authority *authority, const struct version_choice *choice,
                            struct version_view *ret_version)
{
    uint32_t space = authority_space(authority, choice->space);
    const struct type_version *version =
        space == SLOT_NONE ? nullptr : choose(authority, space, choice);

    if (version != nullptr)
        *ret_version = view_of(version);
    return version != nullptr;
}

static struct approver_view approver_of(const struct authority *authority,
                                        const struct type_version *version, uint32_t i)
{
    const struct approver_seat *seat = seat_in_force(version, i);
    const struct type_consent *consent = &version->type->consents[i];
    struct approver_view view = {.key = definition_approvers(version->definition).keys[i],
                                 .is_revoked =
                                     seats_held(authority, version, 1u << i, SEATS_NOW) == 0,
                                 .since = seat->since};

    if (authority_next_rules(authority) >= RULES_LASTING_SEATS) {
        view.current = *actor_current_key(authority, &version->holders[i]);
        const uint32_t actor = actor_find(authority, &view.current);
        view.has_rotated = !key_eq(&view.current, &view.key) ||
                           (actor != SLOT_NONE && authority->actors[actor].older != SLOT_NONE);
    }
    if (!view.is_revoked && seat->kind >= SEAT_OF_CAPABILITY)
        view.capability = capability_id(authority, &authority->capabilities[seat->slot]);
    if (version == version->type->newest &&
        (schema_consents(authority, version->type, &consent->digest) >> i & 1) != 0) {
        view.consent = consent->digest;
        view.consent_ends_ms = consent->given_ms + TYPE_CONSENT_MS;
    }
    return view;
}

bool authority_standing(const struct authority *authority, struct span space, uint32_t place,
                        struct standing_view *ret_standing)
{
    const struct type_version *version =
        authority->types->shelves[authority_space(authority, space)].versions[place];
    const struct type_proposal *proposal = &version->type->proposal;
    const uint32_t n = definition_approvers(version->definition).n_keys;

    if (n == 0 || authority_next_rules(authority) < RULES_TEAMS)
        return false;
    *ret_standing = (struct standing_view){.n = n,
                                           .votes_since = version->policy_since,
                                           .proposed = proposal->digest,
                                           .proposer = proposal->proposer,
                                           .proposal_seq = proposal->seq,
                                           .proposal_ends_ms = proposal->time_ms + TYPE_CONSENT_MS};
    for (uint32_t i = 0; i < n; i++)
        ret_standing->approvers[i] = approver_of(authority, version, i);
    return true;
}

/* A vote from older rules has only the key that the policy lists. */
static void list_voters(const struct authority *authority, uint32_t slot,
                        struct definition_approvers approvers, uint32_t bits,
                        struct claim_keys *voters)
{
    for (uint32_t i = 0; i < approvers.n_keys; i++) {
        if ((bits >> i & 1) == 0)
            continue;
        const struct party voter = object_party_voter(authority, slot, i);
        voters->signed_by[voters->n] = party_is_set(&voter) ? voter.key : approvers.keys[i];
        voters->members[voters->n] = voter.member;
        voters->all[voters->n++] = approvers.keys[i];
    }
}

void authority_claim_votes(const struct authority *authority, struct span space,
                           struct claim_object *object)
{
    const uint32_t slot = object_find(authority, authority_space(authority, space),
                                      span_of(object->name, strlen(object->name)));

    if (slot == SLOT_NONE || !authority->objects.all[slot].is_typed ||
        authority_next_rules(authority) < RULES_TEAMS)
        return;
    struct typed typed = *typed_at(authority, slot);
    struct tally tally = {.yes = vote_counting(authority, slot), .no = typed.no};
    if (tally.yes != typed.yes) {
        typed.yes = tally.yes;
        vote_reopen(authority, &typed);
    }
    const struct definition *definition = typed_definition(&typed);
    (void)span_to_text(definition_state(definition, typed_state(&typed)).name, object->state,
                       sizeof(object->state));
    if (definition_takes_votes(definition, typed_state(&typed)))
        tally = vote_tally(authority, slot);
    else if (typed_voters(&typed) != nullptr)
        definition = typed_voters(&typed)->definition;
    else
        tally = (struct tally){.yes = 0};
    object->need = definition_approvers(definition).need;
    object->requester = typed.creator;
    list_voters(authority, slot, definition_approvers(definition), tally.yes, &object->yes);
    list_voters(authority, slot, definition_approvers(definition), tally.no, &object->no);
}

bool authority_find_creator(const struct authority *authority, struct span space, struct span name,
                            struct creator_view *ret_creator)
{
    const uint32_t at = authority_space(authority, space);
    const uint32_t slot = at != SLOT_NONE ? object_find(authority, at, name) : SLOT_NONE;

    if (slot == SLOT_NONE || !authority->objects.all[slot].is_typed)
        return false;
    const struct typed *typed = typed_at(authority, slot);
    *ret_creator = (struct creator_view){*typed_current_creator(authority, typed), typed->member};
    return true;
}

/* A name from before the hand-over, or from older rules, goes by the key that gave it. */
static struct joint_name namer_of(const struct authority *authority, uint32_t space,
                                  const struct named_key *named)
{
    if (joint_name_is_set(&named->member) || named->branch == TYPE_OF_OWNER ||
        authority->rules < RULES_PARTIES_OF_ACTS)
        return named->member;
    return member_of_actor(authority, actor_find_newest(authority, &named->named_by), space);
}

bool authority_key_name_at(const struct authority *authority, struct span space, uint32_t i,
                           struct key_name_view *ret_name)
{
    const uint32_t at = authority_space(authority, space);

    if (at == SLOT_NONE || i >= authority->types->names[at].n)
        return false;
    const struct named_key *named = &authority->types->names[at].all[i];
    *ret_name =
        (struct key_name_view){named->key, named->named_by, span_of(named->name, named->size),
                               named->current, namer_of(authority, at, named)};
    return true;
}

bool authority_login_name(const struct authority *authority, struct span space,
                          const struct key *key, struct key_name_view *ret_name)
{
    const uint32_t at = authority_space(authority, space);
    const struct capability *login =
        at != SLOT_NONE ? login_find_any_part(authority, at, key) : nullptr;

    if (login != nullptr)
        *ret_name = (struct key_name_view){
            *key, login->granter, capability_login_name(authority, login), .current = *key};
    return login != nullptr;
}
