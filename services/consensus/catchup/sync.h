/*
 * sync - fetches committed ranges from peers (sync.c) while there are no offers (offer.h).
 *
 * It drives common/pure/fetch/block_fetch.h as the node's last resort: one request at a time, for
 * the range that the planner names. A peer that gives full ranges quickly reads the next while this
 * one is checked. The blocks of a range are staged while the core judges it, and borrow from the
 * message. If the planner wants a state instead, state_intake.h takes over.
 */
#ifndef APM2_SYNC_H
#define APM2_SYNC_H

#include "common/pure/fetch/block_fetch.h"
#include "services/consensus/catchup/offer.h"
#include "services/consensus/catchup/state_intake.h"
#include "services/consensus/clients/clients.h"
#include "services/consensus/commit/commit_log.h"
#include "services/consensus/commit/committer.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/epochs/epochs.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/query/query.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/verify/verify.h"

struct syncer {
    /* Borrowed. */
    const struct service_env *env;
    const struct roster *roster;
    struct driver *driver;
    const struct store *store;
    const struct commit_log *log;
    struct peers *peers;
    struct verifier *verifier;
    struct committer *committer;
    struct clients *clients;
    const struct epochs *epochs;
    struct state_intake *intake;

    struct block_fetch fetch;
    struct strikes strikes;
    bool request_answered; /* one of this run was */
    bool was_range_slow;   /* the last of this run */
    uint64_t asked_ms;     /* for the last range */
    /* The block whose bodies seemed to be arriving, and the bytes from all peers until then. */
    uint64_t bodies_height, bodies_bytes;
    /* A range message that waits for its outline (RESEND 3); owned. */
    uint8_t *unproven;
    size_t unproven_size;
    uint32_t unproven_from;

    /* Since the node fell behind, which may be several runs ago. */
    uint64_t moved_ms; /* when a block last arrived, or was arriving; 0: the node is not behind */
    uint64_t moved_height; /* the first missing one at that time */
    bool began_empty;
    bool is_state_allowed;

    struct staged_block staged[RANGE_ASKED];
    uint32_t n_staged;
    struct offer_intake offers;
};

void sync_begin(struct syncer *sync, uint32_t peer);
/* Begins if the bodies of the oldest committed block are overdue. */
void sync_fetch_bodies(struct syncer *sync, uint64_t now_ms);
/* Forgets what it knew of the peers, because their places have changed. */
void sync_enter_epoch(struct syncer *sync);
void sync_turn(struct syncer *sync, uint64_t now_ms);
uint64_t sync_deadline(const struct syncer *sync);
void sync_stop(struct syncer *sync);
/* False: anti-entropy is to ask for no ranges now (planner_wants_offers). */
bool sync_wants_offers(struct syncer *sync);
/* A range of that peer, whoever fetched it: commits the blocks that it proves, and completes those
 * that are committed. False: the peer lied. */
bool sync_take(struct syncer *sync, uint32_t from, const struct wire_range *range, bool is_outline);
void sync_on_range(struct syncer *sync, uint32_t from, const struct wire_range *range);
void sync_on_pruned(struct syncer *sync, uint32_t from, const struct wire_pruned *pruned);
/* An operator lets the node give up its stored blocks for a state. Only with "is_meant". */
enum apm_err query_from_state(struct syncer *sync, struct query_args *args, struct buf *ret_body);
const struct staged_block *sync_staged(const struct syncer *sync, const struct hash *id);

/* ---- offer.c ---- */

/* True if the frame is an offer or a question about our height. */
bool offer_on_frame(struct syncer *sync, const struct client_ref *client, struct span frame);
void offer_turn(struct syncer *sync, uint64_t now_ms);
void offer_stop(struct syncer *sync);

#endif
