/*
 * seat - which of a type's approvers still have a vote.
 *
 * Pure; private to the authority. An approver's seat rests on its capability to vote, and is
 * vacant once that has ended or lost the right. Nothing is done at that moment: whoever counts
 * votes looks at the capability. Seats follow from registrations and grants, so they add nothing to
 * the root. Under rules 3 all are SEAT_LISTED, which is never vacant.
 *
 * A seat's holder is the listed key at first. From rules 5 on it changes with each rotation that
 * the holder itself signs, so it does not depend on which former keys are remembered.
 */
#ifndef APM2_AUTHORITY_SEAT_H
#define APM2_AUTHORITY_SEAT_H

#include "services/consensus/authority/type/type.h"

/* The seat that counts for approver `i` of the version: that of the newest one, if it lists the
 * key. */
const struct approver_seat *seat_in_force(const struct type_version *version, uint32_t i);
/* Of the approvers in `bits`, those whose seats are held, and have been since `revision`. */
uint32_t seats_held(const struct authority *authority, const struct type_version *version,
                    uint32_t bits, uint64_t revision);
/* The seats whose holder is this key, vacant or not. */
uint32_t seats_of_holder(const struct type_version *version, const struct key *key);
/* The one of `bits` with which their holder votes; DEFINITION_UNKNOWN if there is none. */
uint32_t seat_choose(const struct authority *authority, const struct type_version *version,
                     uint32_t bits);
#define SEATS_ALL 0xffffu
#define SEATS_NOW UINT64_MAX

/* A new version takes the seats over from the last one, and finds them for new approvers. */
void seats_assign(const struct act *act, struct type_version *version);
/* Rules 4 begin. */
void seats_assign_all(struct authority *authority);
/* Rules 5 begin: the seats go to the successors that are still remembered. */
void seats_follow_past_rotations(struct authority *authority);
/* A key has replaced itself. This compares at most 4,096 keys for each namespace. */
void seats_follow_rotation(struct authority *authority, const struct key *from,
                           const struct key *to);
/* The act has made this capability. */
void seats_note_grant(const struct act *act, struct span id);
/* The act's signer votes or consents as approver `i` of the newest version. */
void seat_note_use(const struct act *act, struct type *type, uint32_t i);

#endif
