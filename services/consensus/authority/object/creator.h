/*
 * creator - who may take the steps of an object that are reserved for its creator.
 *
 * Pure; private to the authority. From RULES_MEMBER_OBJECTS on, a typed object in a joint namespace
 * belongs to the member for which its creator worked. The creator keeps its steps while it works
 * for that member. Where it can no longer take one, the member's own key can, whichever key that is
 * by then. The member follows from the rest of the state, so it adds nothing to the root.
 *
 * An object that is older than those rules, or than its creator's membership, gets its member from
 * a walk over the objects. The first block of the rules makes one, and so does the block after each
 * proposal of T0, which is how keys become members.
 */
#ifndef APM2_AUTHORITY_CREATOR_H
#define APM2_AUTHORITY_CREATOR_H

#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/object/typed.h"

/* The act's signer has just created the object. */
void creator_note_member(const struct act *act, struct typed *typed);

/* May the act's signer take a step as the creator? `need` is that of the step's right. */
bool creator_is_represented(const struct act *act, const struct typed *typed,
                            struct capability_need need);

/* The act has approved a proposal of T0, so the next block walks over its namespace. */
void creator_note_proposal(const struct act *act);

/* The work of one block. */
struct creator_walk {
    uint64_t spaces; /* a bit for each; 0: there is no work, or no more */
    uint32_t next_object;
};

struct creator_walk creator_walk_begin(struct authority *authority);
/* At most `n` steps. False: there is more to do. */
bool creator_walk_go_on(struct authority *authority, struct creator_walk *walk, uint32_t n);

#endif
