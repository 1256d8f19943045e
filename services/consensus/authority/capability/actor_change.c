#include "services/consensus/authority/capability/actor_change.h"

#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/state/validator_set.h"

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

void actor_set_first(struct authority *authority, uint32_t slot, uint32_t space, uint32_t first)
{
    uint32_t *link = actor_link_to_list(authority, slot, space);

    if (*link != SLOT_NONE && authority->capabilities[*link].space == space)
        *link = authority->capabilities[*link].next_list;
    if (first == SLOT_NONE)
        return;
    authority->capabilities[first].next_list = *link;
    *link = first;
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
        if (kept != nullptr && key_eq(kept, &authority->actors[slot].key)) {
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
            (void)forget(authority, slot, nullptr);
            authority->n_actors--;
            continue;
        }
        put(authority, slot);
        if (actor->successor == SLOT_NONE)
            forget_oldest_keys(authority, slot);
    }
}
