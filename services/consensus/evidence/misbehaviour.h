/*
 * misbehaviour - what this validator saw of others' misbehaviour, collected for its monitor.
 *
 * The node's side of common/pure/evidence: message handlers report what they received, and
 * this module decides what is worth a report. Proofs name the signer; bad signatures and
 * replays name the member whose session brought them. Nothing here changes how the protocol
 * treats a message, and nothing waits for the monitor.
 */
#ifndef APM2_MISBEHAVIOUR_H
#define APM2_MISBEHAVIOUR_H

#include "common/platform/metric/metric.h"
#include "common/platform/service/service.h"
#include "common/pure/evidence/evidence.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/evidence/reporter.h"
#include "services/consensus/evidence/signed_history.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/store/block_pool.h"

struct misbehaviour {
    /* Borrowed. */
    struct metrics *metrics;
    const struct roster *roster;
    const struct driver *driver;
    struct block_pool *pool;
    struct peers *peers;

    struct signed_history *history;
    struct reporter *reporter;
    enum wire_id handled; /* the frame under way, for sightings; 0 = none */
    struct span frame;
    uint64_t n_dropped[VALIDATORS_MAX]; /* as last counted */
};

[[nodiscard]] enum apm_err misbehaviour_start(struct misbehaviour *misbehaviour,
                                              const struct service_env *env);
void misbehaviour_stop(struct misbehaviour *misbehaviour);
/* What was signed in the last epoch is forgotten: its validators have other numbers now. */
void misbehaviour_enter_epoch(struct misbehaviour *misbehaviour);

/* Around the handling of one frame. */
void misbehaviour_handle(struct misbehaviour *misbehaviour, enum wire_id id, struct span frame);
void misbehaviour_handled(struct misbehaviour *misbehaviour);

/* These very bytes came before in this epoch, and the signature was good: whoever says the same a
 * thousand times does not cost a thousand checks. */
bool misbehaviour_knows_vote(const struct misbehaviour *misbehaviour, const struct wire_vote *vote,
                             struct span frame);
bool misbehaviour_knows_commit_vote(const struct misbehaviour *misbehaviour,
                                    const struct wire_commit_vote *vote, struct span frame);
bool misbehaviour_knows_timeout(const struct misbehaviour *misbehaviour,
                                const struct wire_timeout *timeout);

/* A message with a good signature, from its signer's own session. */
void misbehaviour_saw_vote(struct misbehaviour *misbehaviour, const struct wire_vote *vote,
                           struct span frame);
void misbehaviour_saw_commit_vote(struct misbehaviour *misbehaviour,
                                  const struct wire_commit_vote *vote, struct span frame);
void misbehaviour_saw_timeout(struct misbehaviour *misbehaviour,
                              const struct wire_timeout *timeout);
/* The author's signature is valid; `from` is the validator that passed it on. */
void misbehaviour_saw_proposal(struct misbehaviour *misbehaviour, const struct wire_header *header,
                               const struct wire_proposal *proposal);

/* The frame being handled has a signature that is not its signer's. */
void misbehaviour_bad_signature(struct misbehaviour *misbehaviour, uint32_t from);
/* It is a vote, commit vote or timeout of another than `from`: no honest member sends it. */
void misbehaviour_not_its_own(struct misbehaviour *misbehaviour, uint32_t from);
/* A proposal with a good signature cites a certificate that does not verify. */
void misbehaviour_cited(struct misbehaviour *misbehaviour, const struct wire_proposal *proposal,
                        struct span certificate);

/* Other nodes may have received something else. Reports what they need to compare: messages of
 * the committed block's rank that name another block, and a proposal that will never be
 * committed. */
void misbehaviour_committed(struct misbehaviour *misbehaviour, struct rank rank,
                            const struct hash *block);
void misbehaviour_forgotten(struct misbehaviour *misbehaviour, const struct hash *block);

void misbehaviour_gauges(struct misbehaviour *misbehaviour);

#endif
