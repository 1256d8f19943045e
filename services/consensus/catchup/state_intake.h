/*
 * state_intake - takes a certified state from the peers, in place of the blocks that lead to it.
 *
 * common/pure/fetch/state_fetch.h decides; this sends its requests and keeps the pieces in a draft
 * file. The draft outlives a restart, and each attempt begins by finding the pieces that it has.
 * When all are there, the proofs of the epochs are stored, the state is installed (state_install.h)
 * and the process ends, to start from that state. After a failure of the disk or the database the
 * stored ledger is as it was, and another attempt follows.
 */
#ifndef APM2_STATE_INTAKE_H
#define APM2_STATE_INTAKE_H

#include "common/pure/fetch/planner.h"
#include "common/pure/health/facts.h"
#include "services/consensus/pruning/pruner.h"

struct state_attempt;

struct state_intake {
    /* Borrowed. */
    const struct service_env *env;
    const struct roster *roster;
    const struct driver *driver;
    const struct store *store;
    struct peers *peers;
    struct epochs *epochs;
    const struct states *states;
    const struct pruner *pruner;
    struct strikes *strikes;

    enum state_need need;
    uint64_t need_ms;              /* since when a state is needed */
    uint64_t from_height;          /* of the lowest one that is of use */
    struct state_attempt *attempt; /* nullptr: none is under way */
    bool is_draft_gone;

    struct error_detail trouble; /* why the last attempt failed; "": it did not */
    uint64_t pause_ms, resume_ms;
};

/* The planner's word, in every turn while the node catches up. */
void state_intake_want(struct state_intake *intake, enum state_need need, uint64_t from_height);
/* The node has caught up by blocks. */
void state_intake_end(struct state_intake *intake);
/* The peers have changed places. */
void state_intake_enter_epoch(struct state_intake *intake);
void state_intake_turn(struct state_intake *intake, uint64_t now_ms);
uint64_t state_intake_deadline(const struct state_intake *intake);
/* All zero is fine too. */
void state_intake_stop(struct state_intake *intake);

void state_intake_on_offer(struct state_intake *intake, uint32_t from,
                           const struct wire_state_offer *offer);
void state_intake_on_piece(struct state_intake *intake, uint32_t from,
                           const struct wire_piece *piece);

bool state_intake_has_chosen(const struct state_intake *intake);
/* The ledger is being replaced: nothing else may write to it. */
bool state_intake_is_installing(const struct state_intake *intake);
struct state_facts state_intake_facts(const struct state_intake *intake);

#endif
