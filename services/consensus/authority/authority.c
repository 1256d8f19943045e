#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/consensus/authority/actor.h"
#include "services/consensus/authority/capability.h"
#include "services/consensus/authority/limit.h"
#include "services/consensus/authority/share.h"
#include "services/consensus/authority/validator.h"
#include "services/consensus/authority/seat.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/member.h"

struct hash entry_key(const char *tag, struct span space, struct span name)
{
    uint8_t space_size = (uint8_t)space.size;
    const struct span parts[] = {span_of(&space_size, 1), space, name};

    MUST(space.size <= ID_BYTES_MAX);
    return hash_tagged(tag, parts, N_ELEMENTS(parts));
}

static void hash_changes(struct authority *authority)
{
    struct changes *changes = &authority->changes;
    const struct span parts[] = {hash_span(&authority->root),
                                 span_of(changes->bytes, changes->size)};

    authority->root = hash_tagged("apm2/authority/1", parts, N_ELEMENTS(parts));
    changes->size = 0;
}

/* The key, the size of the value in two bytes, and the value. */
static void note_change(struct authority *authority, const struct hash *key, struct span value)
{
    struct changes *changes = &authority->changes;
    size_t size = sizeof(*key) + 2 + value.size;

    MUST(size <= sizeof(changes->bytes));
    if (size > sizeof(changes->bytes) - changes->size)
        hash_changes(authority);
    uint8_t *at = changes->bytes + changes->size;
    memcpy(at, key, sizeof(*key));
    at += sizeof(*key);
    *at++ = (uint8_t)(value.size >> 8);
    *at++ = (uint8_t)value.size;
    if (value.size > 0)
        memcpy(at, value.data, value.size);
    changes->size += size;
}

void authority_put(struct authority *authority, const struct hash *key, const struct writer *value)
{
    MUST(!value->overflow && value->size > 0);
    note_change(authority, key, span_of(value->out, value->size));
}

void authority_remove(struct authority *authority, const struct hash *key)
{
    note_change(authority, key, span_of(NULL, 0));
}

void authority_derive(const struct authority *authority, struct derived *derived, uint32_t space,
                      enum event_type type, const union event_payload *payload)
{
    const struct derived_space named = {space, name_span(&authority->spaces[space])};
    const struct event_head head = {type, authority->schemas[type], derived->time_ms, 0};

    derived_add(derived, &named, &head, payload);
}

uint32_t authority_space(const struct authority *authority, struct span space)
{
    for (uint32_t i = 0; i < authority->n_spaces; i++) {
        if (span_eq(space, name_span(&authority->spaces[i])))
            return i;
    }
    return SLOT_NONE;
}

bool authority_add_space(struct authority *authority, struct span space)
{
    if (authority_space(authority, space) != SLOT_NONE)
        return true;
    if (space.size == 0 || space.size > ID_BYTES_MAX || authority->n_spaces == NAMESPACES_MAX)
        return false;

    struct name *name = &authority->spaces[authority->n_spaces++];
    name->size = (uint32_t)space.size;
    memcpy(name->text, space.data, space.size);
    return true;
}

static bool add_grant(struct authority *authority, const struct authority_grant *grant)
{
    if (grant->id.size == 0 || grant->id.size > ID_BYTES_MAX)
        return false;
    return authority_add_space(authority, grant->space) && capability_root(authority, grant);
}

static void put_schema(struct authority *authority, enum event_type type)
{
    const char *name = event_info(type)->name;
    const struct span part = span_of(name, strlen(name));
    struct hash key = hash_tagged("apm2/schema-of/1", &part, 1);
    uint8_t bytes[sizeof(struct hash) + 2];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_bin(&writer, hash_span(&authority->schemas[type]));
    authority_put(authority, &key, &writer);
}

/* Not with the event that changes the rules: programs that do not know the new ones still execute
 * that block, and must reach the same root. */
void authority_follow_rules(struct authority *authority, uint64_t rules)
{
    for (enum event_type type = 0; rules > authority->rules && type < EVENT_NONE; type++) {
        uint64_t since = event_rules(type);
        if (since > 1 && since > authority->rules && since <= rules)
            put_schema(authority, type);
    }
    if (authority->rules < RULES_TEAMS && rules >= RULES_TEAMS)
        seats_assign_all(authority);
    if (authority->rules < RULES_LASTING_SEATS && rules >= RULES_LASTING_SEATS) {
        seats_follow_past_rotations(authority);
        key_names_follow_past_rotations(authority);
    }
    authority->rules = rules;
    limit_apply(authority);
}

static bool add_schema(struct authority *authority, const struct authority_schema *schema)
{
    enum event_type type = event_type_of(schema->type);
    if (type == EVENT_NONE || !hash_is_zero(&authority->schemas[type]))
        return false;

    authority->schemas[type] = schema->digest;
    return true;
}

bool authority_prepare(struct authority *authority, const struct authority_genesis *genesis)
{
    authority->time_ahead_max_ms = genesis->time_ahead_max_ms;
    authority->parameters = genesis->parameters;
    authority->first_ended = authority->last_ended = SLOT_NONE;
    authority->first_unmarked = authority->first_root = SLOT_NONE;
    authority->first_dirty = authority->cleanup.first_orphan = SLOT_NONE;
    for (uint32_t i = 0; i < genesis->n_schemas; i++)
        if (!add_schema(authority, &genesis->schemas[i]))
            return false;
    return true;
}

enum apm_err authority_init(struct authority *authority, const struct authority_genesis *genesis)
{
    bool is_good =
        authority_prepare(authority, genesis) &&
        authority_add_space(authority, span_of(NAMESPACE_KERNEL, sizeof(NAMESPACE_KERNEL) - 1));
    for (uint32_t i = 0; i < genesis->n_grants && is_good; i++)
        is_good = add_grant(authority, &genesis->grants[i]);
    for (uint32_t i = 0; i < genesis->n_schemas && is_good; i++) {
        enum event_type type = event_type_of(genesis->schemas[i].type);
        if (event_rules(type) == 1)
            put_schema(authority, type);
    }
    share_divide(authority);
    member_index_spaces(authority);
    is_good = is_good && validators_start(authority, genesis);
    return is_good ? APM_OK : APM_ERR_GENESIS;
}

struct hash authority_root(struct authority *authority)
{
    actor_flush(authority);
    if (authority->changes.size > 0)
        hash_changes(authority);
    return authority->root;
}
