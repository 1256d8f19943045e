/*
 * setup - what genesis puts into the state, and what a new version of the rules adds to it.
 *
 * Pure. Only execute.c calls these functions: when it makes or loads a state, and when a block
 * begins.
 */
#ifndef APM2_AUTHORITY_SETUP_H
#define APM2_AUTHORITY_SETUP_H

#include "services/consensus/authority/state/state.h"

/* What genesis fixes for good, without any entry: a saved state is loaded on top of it. False: its
 * schemas are no good. */
bool authority_prepare(struct authority *authority, const struct authority_genesis *genesis);
[[nodiscard]] enum apm_err authority_init(struct authority *authority,
                                          const struct authority_genesis *genesis);
/* A block begins. The first one of a new version enters the schemas that the version brings. */
void authority_follow_rules(struct authority *authority, uint64_t rules);

#endif
