/* A definition is saved as its bytes, and compiled again when it is loaded. */
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/object.h"
#include "services/consensus/authority/state_codec.h"
#include "services/consensus/authority/typed.h"

CODEC_COVERS(struct type_version, 136);
CODEC_COVERS(struct type, 912);
CODEC_COVERS(struct typed, 112);

/* ---- versions ---- */

static void origin_codec(struct codec *codec, struct type_origin *origin)
{
    codec_key(codec, &origin->registrant);
    codec_u64(codec, &origin->branch);
    codec_u64(codec, &origin->time_ms);
    codec_u64(codec, &origin->height);
    codec_u64(codec, &origin->seq);
}

static bool may_follow(const struct authority *authority, const struct type_plan *plan)
{
    const struct type *type = type_find_overlap(authority, plan->space, plan->prefix);

    return type == NULL ||
           (type->prefix_size == plan->prefix.size &&
            definition_is_compatible(type->newest->definition, plan->definition, NULL));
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
                           bytes.size <= TYPE_BYTES_MAX - shelf->n_bytes &&
                               type_add(authority, plan) != NULL,
                           "it has more definitions than there is room for");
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
        bytes = definition_bytes(saved->definition);
    }
    plan.prefix = name_codec(codec, plan.prefix, prefix_buffer, sizeof(prefix_buffer));
    bytes = name_codec(codec, bytes, buffer, sizeof(buffer));
    origin_codec(codec, &plan.origin);
    if (codec_loads(codec) && codec_is_good(codec))
        load_version(codec, authority, &plan, bytes);
}

static void consents_codec(struct codec *codec, struct type *type)
{
    for (uint32_t i = 0; i < definition_approvers(type->newest->definition).n_keys; i++) {
        codec_optional_hash(codec, &type->consents[i].digest);
        codec_u64(codec, &type->consents[i].given_ms);
    }
}

static void shelf_codec(struct codec *codec, struct authority *authority, uint32_t space)
{
    const struct type_shelf *shelf = &authority->types->shelves[space];
    uint32_t n_versions = shelf->n_versions;

    codec_count(codec, &n_versions, TYPE_VERSIONS_MAX);
    for (uint32_t place = 0; place < n_versions && codec_is_good(codec); place++)
        version_codec(codec, authority, space, place);
    for (uint32_t i = 0; i < shelf->n_types && codec_is_good(codec); i++)
        consents_codec(codec, shelf->types[i]);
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
    if (codec_expect(codec,
                     typed->version != NULL &&
                         typed->state < definition_n_states(typed->version->definition),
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
