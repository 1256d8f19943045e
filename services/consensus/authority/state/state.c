#include "services/consensus/authority/state/state.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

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
    note_change(authority, key, span_of(nullptr, 0));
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

struct hash authority_root(struct authority *authority)
{
    MUST(authority->first_dirty == SLOT_NONE);
    if (authority->changes.size > 0)
        hash_changes(authority);
    return authority->root;
}
