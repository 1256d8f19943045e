#include "services/consensus/authority/actor.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/undo_log.h"
#include "services/consensus/authority/validator_set.h"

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

static void mark(struct authority *authority, uint32_t slot)
{
    struct actor *actor = &authority->actors[slot];

    if (actor->is_dirty)
        return;
    actor->is_dirty = true;
    actor->next_dirty = authority->first_dirty;
    authority->first_dirty = slot;
}

uint32_t actor_add(struct authority *authority, const struct key *key)
{
    struct hash at = actor_entry_key(key);
    uint32_t slot = table_find(&authority->actor_table, &at);
    if (slot != SLOT_NONE)
        return slot;

    slot = table_add(&authority->actor_table, &at);
    if (slot == SLOT_NONE)
        return SLOT_NONE;
    undo_note_new(authority, ROWS_ACTORS, slot);
    struct actor *actor = &authority->actors[slot];
    *actor = (struct actor){.key = *key,
                            .older = SLOT_NONE,
                            .successor = SLOT_NONE,
                            .first_list = SLOT_NONE,
                            .is_unused = authority->rules >= RULES_JOINT};
    if (authority->rules >= RULES_LASTING_SEATS)
        actor->since_height = authority->validators->height + 1;
    authority->n_actors++;
    mark(authority, slot);
    return slot;
}

/* The link to its list in the namespace, or to where that list would stand. */
static uint32_t *link_to_list(const struct authority *authority, uint32_t slot, uint32_t space)
{
    uint32_t *link = &authority->actors[slot].first_list;

    while (*link != SLOT_NONE && authority->capabilities[*link].space < space)
        link = &authority->capabilities[*link].next_list;
    return link;
}

uint32_t actor_first(const struct authority *authority, uint32_t slot, uint32_t space)
{
    uint32_t first = *link_to_list(authority, slot, space);

    return first != SLOT_NONE && authority->capabilities[first].space == space ? first : SLOT_NONE;
}

void actor_set_first(struct authority *authority, uint32_t slot, uint32_t space, uint32_t first)
{
    uint32_t *link = link_to_list(authority, slot, space);

    if (*link != SLOT_NONE && authority->capabilities[*link].space == space)
        *link = authority->capabilities[*link].next_list;
    if (first == SLOT_NONE)
        return;
    authority->capabilities[first].next_list = *link;
    *link = first;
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

void actor_succeed(struct authority *authority, uint32_t from, uint32_t to, uint64_t time_ms)
{
    struct actor *actor = &authority->actors[from];

    MUST(actor->successor == SLOT_NONE && actor->n_capabilities == 0 && from != to);
    undo_note_row(authority, ROWS_ACTORS, from);
    actor->successor = to;
    actor->rotated_at_ms = time_ms;
    authority->actors[to].older = from;
    authority->actors[to].is_unused = false;
    if (authority->rules >= RULES_ORIGINS)
        authority->actors[to].origin = *actor_origin(authority, from);
    authority->n_actors--;
    mark(authority, from);
    mark(authority, to);
}

void actor_count(struct authority *authority, uint32_t slot, int change)
{
    struct actor *actor = &authority->actors[slot];

    actor->n_capabilities += (uint32_t)change;
    if (actor->n_capabilities == 0)
        mark(authority, slot);
}

static void put(struct authority *authority, uint32_t slot)
{
    const struct actor *actor = &authority->actors[slot];
    uint8_t bytes[128];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_bin(&writer, span_of(actor->key.b, sizeof(actor->key.b)));
    if (actor->successor != SLOT_NONE) {
        const struct key *next = &authority->actors[actor->successor].key;
        writer_bin(&writer, span_of(next->b, sizeof(next->b)));
        writer_u64(&writer, actor->rotated_at_ms);
    }
    if (!key_is_zero(&actor->origin))
        writer_bin(&writer, span_of(actor->origin.b, sizeof(actor->origin.b)));
    authority_put(authority, &authority->actor_table.keys[slot], &writer);
}

/* Forgets the key and all that it replaced, except `kept`. Returns the slot of that key, or
 * SLOT_NONE if it is not among them. */
static uint32_t forget(struct authority *authority, uint32_t slot, const struct key *kept)
{
    uint32_t found = SLOT_NONE;

    for (uint32_t older; slot != SLOT_NONE; slot = older) {
        older = authority->actors[slot].older;
        undo_note_row(authority, ROWS_ACTORS, slot);
        if (kept != NULL && key_eq(kept, &authority->actors[slot].key)) {
            found = slot;
            continue;
        }
        authority_remove(authority, &authority->actor_table.keys[slot]);
        table_remove(&authority->actor_table, slot);
    }
    return found;
}

/* The origin stays, and its successor is then the oldest of the other keys that stay. */
static void forget_oldest_keys(struct authority *authority, uint32_t slot)
{
    const struct key *origin = actor_origin(authority, slot);
    struct actor *all = authority->actors;

    for (uint32_t n = 0; n < FORMER_KEYS_MAX && slot != SLOT_NONE; n++)
        slot = all[slot].older;
    if (slot == SLOT_NONE)
        return;
    const uint32_t kept = all[slot].older = forget(authority, all[slot].older, origin);
    if (kept == SLOT_NONE)
        return;
    all[kept].older = SLOT_NONE;
    all[kept].successor = slot;
    put(authority, kept);
}

void actor_flush(struct authority *authority)
{
    while (authority->first_dirty != SLOT_NONE) {
        uint32_t slot = authority->first_dirty;
        struct actor *actor = &authority->actors[slot];
        authority->first_dirty = actor->next_dirty;
        actor->is_dirty = false;
        if (!table_is_used(&authority->actor_table, slot))
            continue; /* a former key, forgotten just now */
        if (actor->successor == SLOT_NONE && actor->n_capabilities == 0) {
            (void)forget(authority, slot, NULL);
            authority->n_actors--;
            continue;
        }
        put(authority, slot);
        if (actor->successor == SLOT_NONE)
            forget_oldest_keys(authority, slot);
    }
}
