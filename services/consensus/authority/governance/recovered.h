/*
 * recovered - what a recovery by T0 does to the state (EPOCH 7).
 *
 * Pure. A recovery stands between two blocks. It installs its members at once, and its first
 * block raises the token offset (token.h).
 *
 * T0 may sign several recoveries on one block before any of them commits a block, and a node may
 * see only the last. So each one starts from the state that the block left.
 */
#ifndef APM2_AUTHORITY_RECOVERED_H
#define APM2_AUTHORITY_RECOVERED_H

#include "services/consensus/authority/state/state.h"

void recovered_take_up(struct authority *authority, const struct members *next);
/* Every block begins with this, once `derived` has its time and its first record numbers. */
void recovered_begin_block(struct authority *authority, const struct derived *derived);

#endif
