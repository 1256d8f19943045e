/*
 * layout - where the arrays of the state stand in the arena.
 *
 * Pure; private to the authority. Each table is laid out for the slots that are reserved for it,
 * so that raising a limit moves nothing.
 */
#ifndef APM2_AUTHORITY_LAYOUT_H
#define APM2_AUTHORITY_LAYOUT_H

#include "services/consensus/authority/state/state.h"

/* Both only count when the arena has no memory. */
void layout_fixed(struct authority *authority, struct arena *arena);
/* The end of the arena: an arena_host makes it usable as the tables grow. */
void layout_tables(struct authority *authority, struct arena *arena);

#endif
