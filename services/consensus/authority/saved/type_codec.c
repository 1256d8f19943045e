/* A definition is saved as its bytes, and compiled again when it is loaded. */
#include "common/pure/governance/rules.h"
#include "common/pure/base/utf8.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/saved/state_codec.h"
#include "services/consensus/authority/type/type.h"
#include "services/consensus/authority/object/typed.h"
#include "services/consensus/authority/object/object_party.h"

CODEC_COVERS(struct type_version, 1096);
CODEC_COVERS(struct type, 1016);
CODEC_COVERS(struct named_key, 248);
CODEC_COVERS(struct typed, 192);

/* ---- versions ---- */

static void origin_codec(struct codec *codec, struct type_origin *origin)
{
    codec_key(codec, &origin->registrant);
    codec_u64(codec, &origin->branch);
    codec_u64(codec, &origin->time_ms);
    codec_u64(codec, &origin->height);
    codec_u64(codec, &origin->seq);
}

/* Objects need their states in every later version, which typed_codec checks. */
static bool may_follow(const struct authority *authority, const struct type_plan *plan)
{
    const struct type *type = type_find_overlap(authority, plan->space, plan->prefix);

    return type == nullptr ||
           (type->prefix_size == plan->prefix.size &&
            (plan->is_breaking ||
             definition_is_compatible(type->newest->definition, plan->definition, nullptr)));
}

/* Whether versions with a gap between them are compatible cannot be told, but a step that names the
 * older one has to exist in the newer. */
static bool keeps_steps(const struct definition *older, const struct definition *newer)
{
    for (uint32_t i = 0; i < definition_n_steps(older); i++) {
        const struct definition_step step = definition_step(older, i);
        const uint32_t now = definition_find_step(newer, step.name);
        if (now == DEFINITION_UNKNOWN ||
            definition_step(newer, now).needs_approval != step.needs_approval)
            return false;
    }
    return true;
}

static bool may_have_gaps(const struct authority *authority)
{
    return authority->rules >= RULES_ENDLESS_VERSIONS;
}

static void load_version(struct codec *codec, struct authority *authority, struct type_plan *plan,
                         struct span bytes)
{
    const struct type_shelf *shelf = &authority->types->shelves[plan->space];

    plan->definition = definition_read(bytes, &authority->types->room, nullptr);
    if (codec_expect(codec, plan->definition != nullptr, "a definition is invalid") &&
        codec_expect(codec,
                     object_name_is_valid(plan->prefix, EVENT_RESOURCE_MAX) &&
                         (may_have_gaps(authority) || may_follow(authority, plan)),
                     "a definition does not fit its prefix"))
        (void)codec_expect(
            codec,
            definition_weight(plan->definition) <= TYPE_KEPT_BYTES_MAX - shelf->n_bytes &&
                (may_have_gaps(authority) ? type_append : type_add)(authority, plan) != nullptr,
            "it has more definitions than there is room for");
}

static void seats_codec(struct codec *codec, const struct authority *authority,
                        struct type_version *version)
{
    for (uint32_t i = 0; i < definition_approvers(version->definition).n_keys; i++) {
        struct approver_seat *seat = &version->seats[i];
        codec_count(codec, &seat->kind, SEAT_OF_POLICY);
        codec_u32(codec, &seat->slot);
        codec_u64(codec, &seat->number);
        codec_u64(codec, &seat->since);
        if (authority->rules >= RULES_LASTING_SEATS)
            codec_key(codec, &version->holders[i]);
        (void)codec_expect(codec, seat->slot < authority->capability_table.n_touched,
                           "an approver rests on no capability");
    }
}

/* No object is loaded yet, so a type that has left the shelf leaves it again. */
static void end_codec(struct codec *codec, struct authority *authority,
                      struct type_version *version)
{
    bool is_last = version->is_last;

    codec_bool(codec, &is_last);
    if (is_last && codec_loads(codec))
        type_release(authority, version->type);
    (void)codec_expect(codec, is_last == version->is_last,
                       "a type has ended without being retired");
}

static bool is_numbered_in_turn(const struct type_version *version)
{
    const struct type_version *older = version->older;

    if (version->compatible_since == 0 || version->compatible_since > version->policy_since ||
        version->policy_since > version->number || version->number > OBJECT_REVISION_MAX)
        return false;
    if (older == nullptr || version->compatible_since > older->number)
        return true;
    return version->number > older->number && !older->is_last &&
           version->compatible_since == older->compatible_since &&
           (version->number == older->number + 1
                ? definition_is_compatible(older->definition, version->definition, nullptr)
                : keeps_steps(older->definition, version->definition));
}

/* What follows from the earlier versions is saved too, once these may have been dropped. */
static void numbers_codec(struct codec *codec, struct type_version *version)
{
    codec_u64(codec, &version->number);
    codec_u64(codec, &version->compatible_since);
    codec_u64(codec, &version->policy_since);
    codec_bool(codec, &version->is_last);
    (void)codec_expect(codec, is_numbered_in_turn(version),
                       "a definition does not fit the versions before it");
    (void)codec_expect(codec, !version->is_last || definition_is_retired(version->definition),
                       "a type has ended without being retired");
}

static void shelve_types(struct codec *codec, struct authority *authority, uint32_t space)
{
    const struct type_shelf *shelf = &authority->types->shelves[space];

    for (uint32_t place = 0; place < shelf->n_versions; place++) {
        struct type *type = shelf->versions[place]->type;
        if (type_is_in_force(shelf->versions[place]) &&
            codec_expect(codec, type_find_overlap(authority, space, type_prefix(type)) == nullptr,
                         "a definition does not fit its prefix"))
            type_shelve(authority, type);
    }
}

static void version_codec(struct codec *codec, struct authority *authority, uint32_t space,
                          uint32_t place)
{
    UNCLEARED uint8_t prefix_buffer[EVENT_RESOURCE_MAX], buffer[DEFINITION_BYTES_MAX];
    struct type_plan plan = {.space = space};
    struct span bytes = {nullptr, 0};

    if (!codec_loads(codec)) {
        const struct type_version *saved = authority->types->shelves[space].versions[place];
        plan.prefix = type_prefix(saved->type);
        plan.origin = saved->origin;
        plan.is_breaking = saved->compatible_since == saved->number;
        bytes = definition_bytes(saved->definition);
    }
    plan.prefix = name_codec(codec, plan.prefix, prefix_buffer, sizeof(prefix_buffer));
    bytes = name_codec(codec, bytes, buffer, sizeof(buffer));
    origin_codec(codec, &plan.origin);
    if (authority->rules >= RULES_JOINT)
        codec_string(codec, plan.origin.member.text, sizeof(plan.origin.member.text));
    if (authority->rules >= RULES_TEAMS && !may_have_gaps(authority))
        codec_bool(codec, &plan.is_breaking);
    if (codec_loads(codec) && codec_is_good(codec))
        load_version(codec, authority, &plan, bytes);
    if (authority->rules < RULES_TEAMS || !codec_is_good(codec))
        return;
    struct type_version *version = authority->types->shelves[space].versions[place];
    seats_codec(codec, authority, version);
    if (may_have_gaps(authority))
        numbers_codec(codec, version);
    else
        end_codec(codec, authority, version);
}

static void consents_codec(struct codec *codec, struct type *type)
{
    for (uint32_t i = 0; i < definition_approvers(type->newest->definition).n_keys; i++) {
        codec_optional_hash(codec, &type->consents[i].digest);
        codec_u64(codec, &type->consents[i].given_ms);
    }
}

static void proposal_codec(struct codec *codec, struct type_proposal *proposal)
{
    codec_optional_hash(codec, &proposal->digest);
    codec_key(codec, &proposal->proposer);
    codec_u64(codec, &proposal->time_ms);
    codec_u64(codec, &proposal->seq);
}

static void key_names_codec(struct codec *codec, struct key_names *names, uint64_t rules)
{
    codec_count(codec, &names->n, KEY_NAMES_MAX);
    for (uint32_t i = 0; i < names->n && codec_is_good(codec); i++) {
        struct named_key *named = &names->all[i];
        codec_key(codec, &named->key);
        codec_key(codec, &named->named_by);
        if (rules >= RULES_LASTING_SEATS)
            codec_key(codec, &named->current);
        else if (codec_loads(codec))
            named->current = named->key;
        codec_u64(codec, &named->branch);
        if (rules >= RULES_PARTIES_OF_ACTS)
            codec_string(codec, named->member.text, sizeof(named->member.text));
        codec_text(codec, named->name, &named->size, sizeof(named->name));
        (void)codec_expect(codec, utf8_is_valid(span_of(named->name, named->size)),
                           "a key's name is not UTF-8");
    }
}

static void shelf_codec(struct codec *codec, struct authority *authority, uint32_t space)
{
    const struct type_shelf *shelf = &authority->types->shelves[space];
    uint32_t n_versions = shelf->n_versions;

    codec_count(codec, &n_versions, TYPE_KEPT_VERSIONS_MAX);
    for (uint32_t place = 0; place < n_versions && codec_is_good(codec); place++)
        version_codec(codec, authority, space, place);
    if (codec_loads(codec) && may_have_gaps(authority))
        shelve_types(codec, authority, space);
    for (uint32_t i = 0; i < shelf->n_types && codec_is_good(codec); i++)
        consents_codec(codec, shelf->types[i]);
    if (authority->rules < RULES_TEAMS)
        return;
    for (uint32_t i = 0; i < shelf->n_types && codec_is_good(codec); i++)
        proposal_codec(codec, &shelf->types[i]->proposal);
    key_names_codec(codec, &authority->types->names[space], authority->rules);
}

/* ---- objects ---- */

#define NO_STATE "an object is in no state of its type"

/* The type's version at a place of the shelf. nullptr: the place is SLOT_NONE, or a fault. */
static struct type_version *place_codec(struct codec *codec, const struct authority *authority,
                                        const struct type *type, uint32_t *place)
{
    const struct type_shelf *shelf = &authority->types->shelves[type->space];

    codec_slot(codec, place, shelf->n_versions);
    struct type_version *version = *place < shelf->n_versions ? shelf->versions[*place] : nullptr;
    return codec_expect(codec, version == nullptr || version->type == type,
                        "an object names a version of another type")
               ? version
               : nullptr;
}

/* The state is saved with the number that `version` gives it. */
static void object_state_codec(struct codec *codec, struct typed *typed,
                               const struct type_version *version)
{
    const struct definition *newest = typed_definition(typed);
    uint32_t state = 0;

    if (!codec_expect(codec, version != nullptr, NO_STATE))
        return;
    if (!codec_loads(codec))
        state = definition_find_state(version->definition,
                                      definition_state(newest, typed_state(typed)).name);
    codec_count(codec, &state, DEFINITION_STATES_MAX);
    if (!codec_expect(codec, state < definition_n_states(version->definition), NO_STATE))
        return;
    state = definition_find_state(newest, definition_state(version->definition, state).name);
    if (codec_expect(codec, state != DEFINITION_UNKNOWN, NO_STATE) && codec_loads(codec))
        typed_set_state(typed, state);
}

static void voters_codec(struct codec *codec, const struct authority *authority,
                         struct typed *typed)
{
    uint32_t place = typed_voters(typed) != nullptr ? typed_voters(typed)->place : SLOT_NONE;
    struct type_version *voters = place_codec(codec, authority, typed->type, &place);

    if (codec_loads(codec))
        typed_set_voters(typed, voters);
    if (voters != nullptr || !may_have_gaps(authority))
        return;
    codec_u64(codec, &typed->votes_version);
    (void)codec_expect(codec, typed->votes_version < typed->type->newest->number,
                       "an object names a dropped version that its type never had");
}

static void votes_codec(struct codec *codec, struct typed *typed)
{
    uint32_t yes = typed->yes, no = typed->no;
    uint32_t n_keys = typed->votes_version != 0 ? DEFINITION_APPROVERS_MAX : 0;

    if (typed_voters(typed) != nullptr)
        n_keys = typed_voters(typed)->n_seats;
    codec_count(codec, &yes, (1u << n_keys) - 1);
    codec_count(codec, &no, (1u << n_keys) - 1);
    if (!codec_loads(codec))
        return;
    typed->yes = (uint16_t)yes;
    typed->no = (uint16_t)no;
}

static void actor_ref_codec(struct codec *codec, const struct authority *authority,
                            struct actor_ref *ref)
{
    if (codec_loads(codec))
        *ref = (struct actor_ref){.is_set = false};
    if (authority->rules >= RULES_LASTING_SEATS)
        codec_bool(codec, &ref->is_set);
    if (!ref->is_set)
        return;
    codec_u32(codec, &ref->slot);
    codec_u64(codec, &ref->since_height);
    (void)codec_expect(codec, ref->slot < authority->actor_table.n_touched,
                       "an object refers to no actor");
}

static void named_votes_codec(struct codec *codec, struct authority *authority, uint32_t slot)
{
    uint32_t bits = typed_at(authority, slot)->named_votes;

    codec_count(codec, &bits, UINT16_MAX);
    if (codec_loads(codec))
        typed_at(authority, slot)->named_votes = (uint16_t)bits;
    for (; bits != 0; bits &= bits - 1)
        party_mark_codec(codec, &authority->objects.voters[slot].marks[__builtin_ctz(bits)]);
}

static void typed_codec(struct codec *codec, struct authority *authority, uint32_t slot,
                        struct type *type)
{
    struct typed *typed = typed_at(authority, slot);

    if (codec_loads(codec)) {
        *typed = (struct typed){.type = type};
        type->n_objects++;
    }
    const struct type_version *numbering =
        may_have_gaps(authority) ? type->newest
                                 : place_codec(codec, authority, type, &typed->entered_under);
    voters_codec(codec, authority, typed);
    object_state_codec(codec, typed, numbering);
    votes_codec(codec, typed);
    codec_u64(codec, &typed->request_revision);
    codec_u64(codec, &typed->entered_ms);
    codec_u64(codec, &typed->lapses_ms);
    codec_key(codec, &typed->creator);
    codec_key(codec, &typed->requester);
    actor_ref_codec(codec, authority, &typed->creator_actor);
    actor_ref_codec(codec, authority, &typed->requester_actor);
    if (authority->rules >= RULES_MEMBER_OBJECTS)
        codec_string(codec, typed->member.text, sizeof(typed->member.text));
    if (authority->rules >= RULES_PARTIES_OF_ACTS)
        named_votes_codec(codec, authority, slot);
    if (codec_is_good(codec) && codec_loads(codec) && typed->lapses_ms != 0)
        expiry_set(&authority->types->lapses, slot, typed->lapses_ms);
}

void types_codec(struct codec *codec, struct authority *authority)
{
    const struct objects *objects = &authority->objects;

    if (authority->rules < RULES_TYPES)
        return;
    if (authority->rules >= RULES_MEMBER_OBJECTS)
        codec_u64(codec, &authority->types->spaces_to_walk);
    for (uint32_t space = 0; space < authority->n_spaces && codec_is_good(codec); space++)
        shelf_codec(codec, authority, space);
    for (uint32_t slot = 0; slot < objects->table.n_touched && codec_is_good(codec); slot++) {
        if (!table_is_used(&objects->table, slot))
            continue;
        const struct object *object = &objects->all[slot];
        struct type *type = type_find(authority, object->space, object_name(authority, slot));
        if (codec_expect(
                codec,
                object->is_typed == (type != nullptr) &&
                    (type == nullptr || object_name(authority, slot).size <= EVENT_RESOURCE_MAX),
                "an object does not match the type of its prefix") &&
            type != nullptr)
            typed_codec(codec, authority, slot, type);
    }
}
