/*
 * actor - the keys that may sign bundles.
 *
 * Pure. An actor comes with its first capability and goes with its last, at the end of the block.
 * Its latest former keys are remembered as long as it is here. They have room of their own, so
 * that a key can be replaced however many actors there are.
 */
#ifndef APM2_AUTHORITY_ACTOR_H
#define APM2_AUTHORITY_ACTOR_H

#include "services/consensus/authority/state.h"

#define FORMER_KEYS_MAX 7u

static inline uint32_t actor_slots(uint32_t actors_max)
{
    /* Former keys beyond the limit go at the end of the block, which has room for fewer rotations
     * than for bundles. */
    return (1 + FORMER_KEYS_MAX) * actors_max + BLOCK_BUNDLES_MAX;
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
/* Finds or creates the actor. SLOT_NONE: no room. */
uint32_t actor_add(struct authority *authority, const struct key *key);
/* The first of its live capabilities in the namespace, which are linked by next_of_subject.
 * SLOT_NONE: it has none there. */
uint32_t actor_first(const struct authority *authority, uint32_t slot, uint32_t space);
void actor_set_first(struct authority *authority, uint32_t slot, uint32_t space, uint32_t first);
/* Do things that the key signed belong to the actor now? True for its own key, and for former keys
 * that are remembered. */
bool actor_answers_to(const struct authority *authority, uint32_t slot, const struct key *key);
/* Is the name such a key, in hex? */
bool actor_is_named(const struct authority *authority, uint32_t slot, struct span name);
/* From now on `to` acts for `from`, which holds nothing any more (MUST). */
void actor_succeed(struct authority *authority, uint32_t from, uint32_t to, uint64_t time_ms);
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
/* The actor holds one capability more, or one less. */
void actor_count(struct authority *authority, uint32_t slot, int change);
/* Puts every changed actor, and forgets those that hold nothing. */
void actor_flush(struct authority *authority);

#endif
