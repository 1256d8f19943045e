#include "services/consensus/authority/lookup/actor.h"

#include "common/pure/base/hash.h"
#include "common/pure/governance/rules.h"

#define ACTOR_TAG "apm2/actor/1"

struct hash actor_entry_key(const struct key *key)
{
    struct span part = span_of(key->b, sizeof(key->b));
    return hash_tagged(ACTOR_TAG, &part, 1);
}

uint32_t actor_find(const struct authority *authority, const struct key *key)
{
    struct hash at = actor_entry_key(key);
    return table_find(&authority->actor_table, &at);
}

uint32_t actor_find_newest(const struct authority *authority, const struct key *key)
{
    uint32_t slot = actor_find(authority, key);

    while (slot != SLOT_NONE && actor_is_rotated(authority, slot))
        slot = authority->actors[slot].successor;
    return slot;
}

const struct key *actor_current_key(const struct authority *authority, const struct key *key)
{
    const uint32_t slot = actor_find_newest(authority, key);

    return slot != SLOT_NONE ? &authority->actors[slot].key : key;
}

struct actor_ref actor_ref_of(const struct authority *authority, uint32_t slot)
{
    if (authority->rules < RULES_LASTING_SEATS)
        return (struct actor_ref){.is_set = false};
    if (!key_is_zero(&authority->actors[slot].origin))
        slot = actor_find(authority, &authority->actors[slot].origin);
    if (slot == SLOT_NONE) /* only a damaged saved state lacks an origin */
        return (struct actor_ref){.is_set = false};
    return (struct actor_ref){true, slot, authority->actors[slot].since_height};
}

/* Slots are freed only at the end of a block, so no two keys take one at the same height. */
const struct key *actor_ref_key(const struct authority *authority, struct actor_ref ref,
                                const struct key *key)
{
    if (!ref.is_set || !table_is_used(&authority->actor_table, ref.slot) ||
        authority->actors[ref.slot].since_height != ref.since_height)
        return actor_current_key(authority, key);
    while (actor_is_rotated(authority, ref.slot))
        ref.slot = authority->actors[ref.slot].successor;
    return &authority->actors[ref.slot].key;
}

uint32_t actor_first(const struct authority *authority, uint32_t slot, uint32_t space)
{
    uint32_t first = *actor_link_to_list(authority, slot, space);

    return first != SLOT_NONE && authority->capabilities[first].space == space ? first : SLOT_NONE;
}

bool actor_answers_to(const struct authority *authority, uint32_t slot, const struct key *key)
{
    if (key_eq(key, &authority->actors[slot].key))
        return true;

    uint32_t at = actor_find(authority, key);
    while (at != SLOT_NONE && at != slot)
        at = authority->actors[at].successor;
    return at != SLOT_NONE;
}

bool actor_is_named(const struct authority *authority, uint32_t slot, struct span name)
{
    char hex[2 * sizeof(struct key) + 1] = "";
    struct key key;

    if (name.size != sizeof(hex) - 1)
        return false;
    memcpy(hex, name.data, name.size);
    return hex_decode(hex, sizeof(key.b), key.b) && actor_answers_to(authority, slot, &key);
}
