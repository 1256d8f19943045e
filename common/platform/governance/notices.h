/*
 * notices - what the nodes have published of proposals, put together on the board.
 *
 * Any node may publish nonsense. Nothing that it says costs the others more than its own share of
 * the board, and once it is no validator it loses that, too.
 */
#ifndef APM2_NOTICES_H
#define APM2_NOTICES_H

#include "common/platform/governance/board.h"

/* Each takes one record as observation_to_json gives it, oldest first. Withdrawals come before all
 * proposals: they say which of these may give way to later ones. */
void notices_take_proposal(struct board *board, const json_t *record, uint64_t now_ms);
void notices_take_withdrawal(struct board *board, const json_t *record, uint64_t now_ms);

/* Would one more proposal of this validator be taken? */
bool notices_have_room(const struct board *board, const char *author, uint64_t now_ms);

#endif
