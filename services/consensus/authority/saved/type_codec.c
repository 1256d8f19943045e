/* A definition is saved as its bytes, and compiled again when it is loaded. */
#include "common/pure/governance/rules.h"
#include "common/pure/base/utf8.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/saved/state_codec.h"
#include "services/consensus/authority/type/type.h"
#include "services/consensus/authority/object/typed.h"

CODEC_COVERS(struct type_version, 1080);
CODEC_COVERS(struct type, 1000);
CODEC_COVERS(struct named_key, 208);
CODEC_COVERS(struct typed, 144);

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

    return type == NULL ||
           (type->prefix_size == plan->prefix.size &&
            (plan->is_breaking ||
             definition_is_compatible(type->newest->definition, plan->definition, NULL)));
}

static void load_version(struct codec *codec, struct authority *authority, struct type_plan *plan,
                         struct span bytes)
{
    const struct type_shelf *shelf = &authority->types->shelves[plan->space];

    plan->definition = definition_read(bytes, &authority->types->room, NULL);
    if (codec_expect(codec, plan->definition != NULL, "a definition is invalid") &&
        codec_expect(codec,
                     object_name_is_valid(plan->prefix, EVENT_RESOURCE_MAX) &&
                         may_follow(authority, plan),
                     "a definition does not fit its prefix"))
        (void)codec_expect(codec,
                           definition_weight(plan->definition) <=
                                   TYPE_KEPT_BYTES_MAX - shelf->n_bytes &&
                               type_add(authority, plan) != NULL,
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

static void version_codec(struct codec *codec, struct authority *authority, uint32_t space,
                          uint32_t place)
{
    UNCLEARED uint8_t prefix_buffer[EVENT_RESOURCE_MAX], buffer[DEFINITION_BYTES_MAX];
    struct type_plan plan = {.space = space};
    struct span bytes = {NULL, 0};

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
    if (authority->rules >= RULES_TEAMS)
        codec_bool(codec, &plan.is_breaking);
    if (codec_loads(codec) && codec_is_good(codec))
        load_version(codec, authority, &plan, bytes);
    if (authority->rules < RULES_TEAMS || !codec_is_good(codec))
        return;
    seats_codec(codec, authority, authority->types->shelves[space].versions[place]);
    end_codec(codec, authority, authority->types->shelves[space].versions[place]);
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
    for (uint32_t i = 0; i < shelf->n_types && codec_is_good(codec); i++)
        consents_codec(codec, shelf->types[i]);
    if (authority->rules < RULES_TEAMS)
        return;
    for (uint32_t i = 0; i < shelf->n_types && codec_is_good(codec); i++)
        proposal_codec(codec, &shelf->types[i]->proposal);
    key_names_codec(codec, &authority->types->names[space], authority->rules);
}

/* ---- objects ---- */

/* One of the type's versions, or NULL. */
static void reference_codec(struct codec *codec, const struct authority *authority,
                            const struct type *type, const struct type_version **version)
{
    const struct type_shelf *shelf = &authority->types->shelves[type->space];
    uint32_t place = !codec_loads(codec) && *version != NULL ? (*version)->place : SLOT_NONE;

    codec_slot(codec, &place, shelf->n_versions);
    if (codec_loads(codec))
        *version = place != SLOT_NONE ? shelf->versions[place] : NULL;
    (void)codec_expect(codec, *version == NULL || (*version)->type == type,
                       "an object names a version of another type");
}

static void votes_codec(struct codec *codec, struct typed *typed)
{
    uint32_t yes = typed->yes, no = typed->no;
    uint32_t n_keys =
        typed->voted_by != NULL ? definition_approvers(typed->voted_by->definition).n_keys : 0;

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

static void typed_codec(struct codec *codec, struct authority *authority, uint32_t slot,
                        const struct type *type)
{
    struct typed *typed = typed_at(authority, slot);

    reference_codec(codec, authority, type, &typed->version);
    reference_codec(codec, authority, type, &typed->voted_by);
    codec_count(codec, &typed->state, DEFINITION_STATES_MAX);
    votes_codec(codec, typed);
    codec_u64(codec, &typed->request_revision);
    codec_u64(codec, &typed->entered_ms);
    codec_u64(codec, &typed->lapses_ms);
    codec_key(codec, &typed->creator);
    codec_key(codec, &typed->requester);
    actor_ref_codec(codec, authority, &typed->creator_actor);
    actor_ref_codec(codec, authority, &typed->requester_actor);
    if (codec_loads(codec) && typed->version != NULL)
        typed->version->type->n_objects++;
    if (codec_expect(codec,
                     typed->version != NULL &&
                         typed->state < definition_n_states(typed->version->definition) &&
                         typed_state(typed) != DEFINITION_UNKNOWN,
                     "an object is in no state of its type") &&
        codec_loads(codec) && typed->lapses_ms != 0)
        expiry_set(&authority->types->lapses, slot, typed->lapses_ms);
}

void types_codec(struct codec *codec, struct authority *authority)
{
    const struct objects *objects = &authority->objects;

    if (authority->rules < RULES_TYPES)
        return;
    for (uint32_t space = 0; space < authority->n_spaces && codec_is_good(codec); space++)
        shelf_codec(codec, authority, space);
    for (uint32_t slot = 0; slot < objects->table.n_touched && codec_is_good(codec); slot++) {
        if (!table_is_used(&objects->table, slot))
            continue;
        const struct object *object = &objects->all[slot];
        const struct type *type = type_find(authority, object->space, object_name(authority, slot));
        if (codec_expect(
                codec,
                object->is_typed == (type != NULL) &&
                    (type == NULL || object_name(authority, slot).size <= EVENT_RESOURCE_MAX),
                "an object does not match the type of its prefix") &&
            type != NULL)
            typed_codec(codec, authority, slot, type);
    }
}
