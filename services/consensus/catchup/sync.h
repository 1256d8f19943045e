/*
 * sync - fetches committed ranges from peers (sync.c) while there are no offers (offer.h).
 *
 * One request at a time. A peer that gives full ranges quickly reads the next while this one is
 * checked. Otherwise the peers take turns, so that none can set the pace. The blocks of a range are
 * staged while the core judges it, and borrow from the message.
 */
#ifndef APM2_SYNC_H
#define APM2_SYNC_H

#include "common/pure/wire/wire.h"
#include "services/consensus/catchup/offer.h"
#include "services/consensus/clients/clients.h"
#include "services/consensus/commit/commit_log.h"
#include "services/consensus/commit/committer.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/epochs/epochs.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/verify/verify.h"

/* A step commits all of a range: its actions must fit (ACTIONS_MAX). */
#define RANGE_ASKED 128u
/* For an answer. A full frame takes the longer time on a line of 1.3 Mbit/s. */
#define SYNC_PATIENCE_MIN_MS 1000u
#define SYNC_PATIENCE_MAX_MS 32000u

struct syncer {
    /* Borrowed. */
    const struct roster *roster;
    struct driver *driver;
    const struct commit_log *log;
    struct peers *peers;
    struct verifier *verifier;
    struct committer *committer;
    struct clients *clients;
    const struct epochs *epochs;

    bool is_active;
    bool is_waiting;       /* for the answer to `request` */
    bool request_answered; /* one of this run was */
    bool is_outline;       /* the peer is asked for blocks without their bundles (RESEND 3) */
    uint32_t peer;
    uint64_t request; /* the newest's number */
    uint64_t asked_ms;
    uint64_t patience_ms;
    uint64_t asked_height; /* of the last block that it asks for */
    uint64_t tip_height;   /* as the peer says: a hint, certificates decide */
    uint32_t n_failures;
    uint64_t started_ms;
    uint64_t started_height;

    struct staged_block staged[RANGE_ASKED];
    uint32_t n_staged;
    struct offer_intake offers;
};

/* Where to go on before this range is checked. 0: check it first, because the peer has no more, or
 * an epoch may end here. */
static inline uint64_t sync_next_height(const struct wire_range *range)
{
    uint64_t next = range->from_height + range->blocks.n;

    return range->blocks.n == RANGE_ASKED && next <= range->tip_height ? next : 0;
}

/* After an answer that took so long, or was given up on after so long. */
static inline uint64_t sync_next_patience_ms(uint64_t patience_ms, uint64_t took_ms)
{
    uint64_t next_ms = 2 * took_ms > patience_ms / 2 ? 2 * took_ms : patience_ms / 2;

    if (next_ms < SYNC_PATIENCE_MIN_MS)
        return SYNC_PATIENCE_MIN_MS;
    return next_ms < SYNC_PATIENCE_MAX_MS ? next_ms : SYNC_PATIENCE_MAX_MS;
}

void sync_begin(struct syncer *sync, uint32_t peer);
/* Begins if the bodies of the oldest committed block are overdue. */
void sync_fetch_bodies(struct syncer *sync, uint64_t now_ms);
/* Gives up the request under way, because places have changed. */
void sync_enter_epoch(struct syncer *sync);
void sync_turn(struct syncer *sync, uint64_t now_ms);
uint64_t sync_deadline(const struct syncer *sync);
/* A range of that peer, whoever fetched it: commits the blocks that it proves, and completes those
 * that are committed. False: the peer lied. */
bool sync_take(struct syncer *sync, uint32_t from, const struct wire_range *range, bool is_outline);
void sync_on_range(struct syncer *sync, uint32_t from, const struct wire_range *range);
const struct staged_block *sync_staged(const struct syncer *sync, const struct hash *id);

/* ---- offer.c ---- */

/* True if the frame is an offer or a question about our height. */
bool offer_on_frame(struct syncer *sync, const struct client_ref *client, struct span frame);
void offer_turn(struct syncer *sync, uint64_t now_ms);
/* Are ranges coming in, or about to, so that fetching them here would be double work? */
bool offer_is_fed(const struct syncer *sync, uint64_t now_ms);
void offer_stop(struct syncer *sync);

#endif
