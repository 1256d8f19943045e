/*
 * validator - who the validators are, who may become one, and what changes of the set do.
 *
 * Pure. The state holds the cards of the validators and of candidates, the T0 set, and the keys
 * that validators had before. A candidate was approved by T0 and follows the chain; when it has
 * signed that it has caught up, it takes its place (EPOCH 6). All other changes take effect at
 * once: the block that holds one ends the epoch.
 *
 * One function judges a change and says which set it makes. Voters call it before they vote for a
 * config block (VOTE 7), the leader before it proposes one, and execution to carry it out.
 */
#ifndef APM2_AUTHORITY_VALIDATOR_H
#define APM2_AUTHORITY_VALIDATOR_H

#include "common/pure/cert/epoch_proof.h"
#include "common/pure/event/approval.h"
#include "services/consensus/authority/state/validator_set.h"

/* With fewer, a single one that fails in any way could do harm. */
#define VALIDATORS_MIN 3u

/* False: a card that is none, or two that clash. */
bool validators_start(struct authority *authority, const struct authority_genesis *genesis);

/* Would the event be applied, in a config block of this time? ret_next is set when APPLIED.
 * MUST: the type changes the set. */
struct validator_change {
    enum event_type type;
    const union event_payload *payload;
    uint64_t time_ms;
    const struct hash *chain;
};
static inline struct validator_change validator_change_of(const struct act *act,
                                                          enum event_type type)
{
    return (struct validator_change){type, act->payload, act->time_ms,
                                     &act->whole_bundle->body.chain};
}
enum outcome validators_judge(const struct authority *authority,
                              const struct validator_change *change, struct members *ret_next);

/* The set as the state has it now. */
void validators_members(const struct validators *validators, struct members *ret_members);

/* A config block leaves the set as it is. */
void validators_keep(struct validators *validators);

/* The block is executed. */
void validators_note_block(struct validators *validators, const struct wire_header *header);

/* A recovery that names no rules: only the validators that it names stay. Nothing happens if it
 * names none. */
void validators_keep_named(struct authority *authority, const struct members *next);
/* A recovery by RULES_RECOVERY: those named are the validators, in this order. `before` is a copy
 * of the state's validators. */
void validators_install_named(struct authority *authority, const struct validators *before,
                              const struct members *next);

/* A candidate may sign the one event that makes it a validator, although it is no actor. */
bool validators_is_candidate(const struct validators *validators, const struct key *key);

/* Each returns the outcome and changes nothing unless it is APPLIED. */
enum outcome validator_add(const struct act *act);
enum outcome validator_remove(const struct act *act);
enum outcome validator_reinstate(const struct act *act);
enum outcome validator_rotate_key(const struct act *act);
enum outcome root_set_change(const struct act *act);
enum outcome epoch_change(const struct act *act);

#endif
