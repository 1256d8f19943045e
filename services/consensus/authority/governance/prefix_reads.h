/*
 * prefix_reads - T0 chooses whether a namespace limits reads by prefix (lookup/read_right.h).
 *
 * Pure; private to the authority. A ParameterChanged does it for any namespace. In a joint one, a
 * ReadsChosen does it together with the other acts of a plan. From RULES_CLOSED_READS on every
 * namespace limits reads, so the opposite choice is refused.
 */
#ifndef APM2_AUTHORITY_PREFIX_READS_H
#define APM2_AUTHORITY_PREFIX_READS_H

#include "services/consensus/authority/state/state.h"

void prefix_reads_set(struct authority *authority, uint32_t space, bool is_by_prefix);

/* The handler of ReadsChosen. */
enum outcome namespace_choose_reads(const struct act *act);

#endif
