/*
 * proposal_void - the event with which T0 takes back one signed proposal.
 *
 * Pure; private to the authority. It has no number and needs no block of its own, so it leaves all
 * other proposals valid, and no other change can make it stale except one of the T0 keys.
 */
#ifndef APM2_AUTHORITY_PROPOSAL_VOID_H
#define APM2_AUTHORITY_PROPOSAL_VOID_H

#include "services/consensus/authority/state/state.h"

/* The outcome that the act's ProposalVoided would have. Changes nothing. */
enum outcome proposal_void_judge(const struct act *act);
enum outcome proposal_void(const struct act *act);

#endif
