/*
 * voids - which signed proposals T0 has taken back.
 *
 * Pure; private to the authority. A ProposalVoided takes back one proposal by its id. A change of
 * the T0 keys takes back T0's approvals of all proposals that are bound to the old ones
 * (common/pure/governance/binding.h).
 *
 * Both matter only until the proposals have expired, which is at most 30 days after the latest
 * block time so far. That time lies ahead of the present one by at most the sum of all rewinds.
 */
#ifndef APM2_AUTHORITY_VOIDS_H
#define APM2_AUTHORITY_VOIDS_H

#include "services/consensus/authority/state/validator_set.h"

bool voids_have(const struct authority *authority, const struct hash *proposal, uint64_t time_ms);
bool voids_have_room(const struct authority *authority, uint64_t time_ms);
/* Also forgets the voids that have ended. MUST: there is room, and voids_have is false. */
void voids_add(struct authority *authority, const struct hash *proposal, uint64_t time_ms);

#endif
