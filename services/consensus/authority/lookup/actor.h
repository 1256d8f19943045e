/*
 * actor - finds the keys that may sign bundles, and their successors.
 *
 * Pure. An actor exists while it holds a capability. Its latest former keys are remembered as long
 * as it is here, and so is its origin. They have room of their own, so that a key can be replaced
 * however many actors there are. actor_change.h changes actors.
 */
#ifndef APM2_AUTHORITY_ACTOR_H
#define APM2_AUTHORITY_ACTOR_H

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/state/state.h"

#define FORMER_KEYS_MAX 7u

static inline uint32_t actor_slots(uint32_t actors_max, uint64_t rules)
{
    const uint32_t keys_each = 1 + FORMER_KEYS_MAX + (rules >= RULES_ORIGINS);

    /* Former keys beyond the limit go at the end of the block, which has room for fewer rotations
     * than for bundles. */
    return keys_each * actors_max + BLOCK_BUNDLES_MAX;
}

/* Its key in the table. */
struct hash actor_entry_key(const struct key *key);
uint32_t actor_find(const struct authority *authority, const struct key *key);
/* The actor that has the key, or has replaced it. SLOT_NONE: the key is not remembered. */
uint32_t actor_find_newest(const struct authority *authority, const struct key *key);
/* Is there room for an actor that comes with a grant? */
static inline bool actor_has_room(const struct authority *authority)
{
    return authority->n_actors < authority->limits.actors &&
           !table_is_full(&authority->actor_table);
}
/* The link to its list in the namespace, or to where that list would stand. */
static inline uint32_t *actor_link_to_list(const struct authority *authority, uint32_t slot,
                                           uint32_t space)
{
    uint32_t *link = &authority->actors[slot].first_list;

    while (*link != SLOT_NONE && authority->capabilities[*link].space < space)
        link = &authority->capabilities[*link].next_list;
    return link;
}

/* The first of its live capabilities in the namespace, which are linked by next_of_subject.
 * SLOT_NONE: it has none there. */
uint32_t actor_first(const struct authority *authority, uint32_t slot, uint32_t space);
/* Do things that the key signed belong to the actor now? True for its own key, and for former keys
 * that are remembered. */
bool actor_answers_to(const struct authority *authority, uint32_t slot, const struct key *key);
/* Is the name such a key, in hex? */
bool actor_is_named(const struct authority *authority, uint32_t slot, struct span name);
static inline bool actor_is_rotated(const struct authority *authority, uint32_t slot)
{
    return authority->actors[slot].successor != SLOT_NONE;
}
/* The key from which this one descends by the actor's own rotations under RULES_ORIGINS, however
 * many there were, or else the key itself. */
static inline const struct key *actor_origin(const struct authority *authority, uint32_t slot)
{
    const struct actor *actor = &authority->actors[slot];

    return key_is_zero(&actor->origin) ? &actor->key : &actor->origin;
}

/* Refers to an actor through any number of its own rotations, by the slot of its origin. The key
 * that it once used would not do: that may be forgotten, and then become another actor. */
struct actor_ref {
    bool is_set;
    uint32_t slot;
    uint64_t since_height; /* tells whether the slot still holds that origin */
};

/* It is not set under older rules. */
struct actor_ref actor_ref_of(const struct authority *authority, uint32_t slot);
/* The key that now acts for the actor. If the reference is not set, or the actor has lost all its
 * capabilities since, this is actor_current_key of `key`, which the actor had at that time. */
const struct key *actor_ref_key(const struct authority *authority, struct actor_ref ref,
                                const struct key *key);
/* The newest successor of a key that is remembered, and otherwise the key itself. */
const struct key *actor_current_key(const struct authority *authority, const struct key *key);

#endif
