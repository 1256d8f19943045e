/*
 * share - how much room leases and actors take up, by the capabilities behind them.
 *
 * Pure. A lease counts for its capability, the payer, and for all capabilities above it. It keeps
 * counting when the payer ends, so that nobody gets more room by revoking and granting again.
 * An ended capability is therefore kept while leases count for it.
 *
 * Each live capability counts as one actor, for all above it and for the limit of actors, even if
 * one actor holds several: whoever stands above it can move it to a key of its own at any time, and
 * that must not fail. An actor is here for its capabilities only, so a limit on them bounds both.
 * When one ends, the room of all below it is free for those above at once, except for those that
 * are kept for their leases.
 *
 * Nobody can take all the room. Each root has a part of its own. A capability that was cut from a
 * root and has no limit may take, with all below it, as much as it leaves free: half of the room if
 * it is alone, a third if there are two such, and so on. So the root's owner always goes on.
 */
#ifndef APM2_AUTHORITY_SHARE_H
#define APM2_AUTHORITY_SHARE_H

#include "services/consensus/authority/state.h"

/* The capability above, as far as leases count; SLOT_NONE: there is none. */
uint32_t share_above(const struct authority *authority, uint32_t slot);

/* Of this capability alone, whatever those above it allow. */
bool share_is_full_of_leases(const struct authority *authority, uint32_t slot);
/* The full one among the capability and those above it; SLOT_NONE: there is room. */
uint32_t share_find_full(const struct authority *authority, uint32_t slot);

void share_take(struct authority *authority, uint32_t payer);
void share_give_back(struct authority *authority, uint32_t payer);

/* Ends the leases of an ended capability and of all below it. Those above have the room again at
 * once; the leases themselves go, or find an heir, in the following blocks (lease_clean_up). */
void share_release(struct authority *authority, uint32_t slot, const struct key *releaser);

/* The released one among the payer and those above it; SLOT_NONE: there is none. */
uint32_t share_find_released(const struct authority *authority, uint32_t payer);

/* The one among the capability and those above it that allows no further capability below, for a
 * new actor or for one that is here; SLOT_NONE: there is room. */
uint32_t share_find_full_of_actors(const struct authority *authority, uint32_t slot, bool is_new);

/* There is a new one below `parent`. */
void share_take_actor(struct authority *authority, uint32_t parent);

/* It ended, and all below it with it. */
void share_give_back_actors(struct authority *authority, uint32_t slot);

/* The ended one counts on, as long as leases count for it. */
void share_keep(struct authority *authority, uint32_t slot);

/* Places are what the limits of actors and of capabilities both count. */
enum share_table { SHARE_OF_LEASES, SHARE_OF_PLACES, SHARE_OF_OBJECTS, SHARE_OF_CELLS };

/* May the capability, by itself, take `n` more objects or cells? */
bool share_has_room(const struct authority *authority, enum share_table table, uint32_t slot,
                    uint32_t n);
void share_set_objects(struct authority *authority, uint32_t slot, uint32_t n_objects,
                       uint32_t n_cells);

/* What the root can get of the table's `n_free` entries. */
uint32_t share_free_for_root(const struct authority *authority, enum share_table table,
                             uint32_t root, uint32_t n_free);

/* For reports: how many of the table's `n_free` entries the capability, by itself, may still take.
 */
uint32_t share_left(const struct authority *authority, enum share_table table, uint32_t slot,
                    uint32_t n_free);

/* For reports: the live child of a root that has no quota and takes up most. When that one shrinks,
 * another takes its place only at its own next change. SLOT_NONE: there is none. */
uint32_t share_busiest(const struct authority *authority, enum share_table table, uint32_t *ret_n);
/* What the capability takes up has changed. */
void share_note_busy(struct authority *authority, enum share_table table, uint32_t slot);

/* The roots or the limits have changed: divides the tables among the roots. */
void share_divide(struct authority *authority);
/* Its part for objects, which is not saved. */
void share_divide_objects(struct authority *authority);

/* Short cuts for a live capability: is the share still full that share_find_full, or
 * share_find_full_of_actors, last found for it? False says nothing. */
bool share_is_still_full(const struct authority *authority, uint32_t slot);
bool share_is_still_full_of_actors(const struct authority *authority, uint32_t slot, bool is_new);

#endif
