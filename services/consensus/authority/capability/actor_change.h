/*
 * actor_change - adds actors, replaces their keys and forgets them.
 *
 * Pure. An actor comes with its first capability and goes with its last, at the end of the block. A
 * change only marks the actor; actor_flush then puts each marked one under the root, once in a
 * block. actor.h finds actors.
 */
#ifndef APM2_AUTHORITY_ACTOR_CHANGE_H
#define APM2_AUTHORITY_ACTOR_CHANGE_H

#include "services/consensus/authority/state/state.h"

/* Finds or creates the actor. SLOT_NONE: no room. */
uint32_t actor_add(struct authority *authority, const struct key *key);

void actor_set_first(struct authority *authority, uint32_t slot, uint32_t space, uint32_t first);

/* From now on `to` acts for `from`, which holds nothing any more (MUST). */
void actor_succeed(struct authority *authority, uint32_t from, uint32_t to, uint64_t time_ms);

/* The actor holds one capability more, or one less. */
void actor_count(struct authority *authority, uint32_t slot, int change);
/* Puts every changed actor, and forgets those that hold nothing. */
void actor_flush(struct authority *authority);

#endif
