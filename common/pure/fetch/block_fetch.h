/*
 * block_fetch - gets ranges of committed blocks from peers that may be slow, away or lying.
 *
 * Consensus and anti-entropy both catch up with this pure state machine. It keeps a window of
 * slots, one for each range. A range is wanted, then asked of a peer, then ready. When its user has
 * tried to commit it, the range leaves the window or is wanted from another peer. sources.h chooses
 * the peers and measures the patience.
 *
 * The user sets `now_ms` whenever something happens, and then:
 *   - fills the window, with block_fetch_slide or block_fetch_want;
 *   - calls sources_watch and block_fetch_expire, and sends a request for each slot that
 *     block_fetch_choose returns;
 *   - hands each answer to block_fetch_take, and keeps its blocks while the slot is ready;
 *   - reports what became of them, with block_fetch_settle or block_fetch_refuse.
 */
#ifndef APM2_BLOCK_FETCH_H
#define APM2_BLOCK_FETCH_H

#include "common/pure/fetch/planner.h"

#define BLOCK_FETCH_SLOTS 12u

enum block_fetch_role {
    /* Asks all peers at once. It can afford to strike a peer, because the last resort remains. */
    BLOCK_FETCH_PARALLEL,
    /* Asks for one range at a time, and has to succeed on any link. It strikes nobody, and pauses a
     * failing peer only while it is stuck. */
    BLOCK_FETCH_LAST_RESORT,
};

struct block_fetch_config {
    enum block_fetch_role role;
    struct strikes *strikes; /* borrowed */
    uint32_t self;           /* may be above the others: not a validator */
    uint32_t n;
};

enum range_state { RANGE_FREE, RANGE_WANTED, RANGE_REQUESTED, RANGE_READY };

struct range_slot {
    enum range_state state;
    uint64_t from, to;
    /* Of the answer, while the range is ready. */
    uint32_t peer;
    uint64_t last; /* the height of its last block */
    uint64_t asked_ms;
    bool is_outline;
};

struct block_fetch {
    uint64_t now_ms; /* monotonic; set by the user */
    enum block_fetch_role role;
    struct sources sources;
    struct range_slot slots[BLOCK_FETCH_SLOTS];
    uint64_t tip;         /* as peers claim it: a hint, certificates decide */
    uint64_t answered_ms; /* when the last answer came */

    /* Of the run from block_fetch_begin to block_fetch_end. */
    bool is_active;
    uint64_t started_ms, started_height;
    uint64_t n_planned;  /* blocks in a new slot: about as many as fit into a frame */
    uint32_t n_failures; /* since the last range that was of use */
    uint64_t n_overdue;  /* answers that were late, or did not come */
    bool is_outline;     /* the next request is for blocks without their bundles (RESEND 3) */
};

/* On zeros, or again when the peers have changed places, which forgets the open requests. */
void block_fetch_init(struct block_fetch *fetch, const struct block_fetch_config *config);
void block_fetch_begin(struct block_fetch *fetch, uint64_t committed);
/* Empties the window. Answers that are still under way are ignored. */
void block_fetch_end(struct block_fetch *fetch);
/* True after more than two failures in a row for each validator. */
bool block_fetch_is_stuck(const struct block_fetch *fetch);

/* ---- which ranges ---- */

/* Drops what is committed from the window, and during a run fills it with the next ranges. */
void block_fetch_slide(struct block_fetch *fetch, uint64_t committed, uint64_t tip);
/* Wants this range in place of all that are not ready. No request may be awaited. */
struct range_slot *block_fetch_want(struct block_fetch *fetch, uint64_t from, uint64_t n_blocks);

/* ---- requests ---- */

/* A wanted range for which a peer is free; nullptr: there is none. */
struct range_slot *block_fetch_choose(struct block_fetch *fetch, uint32_t *ret_peer);
/* The request to send. The peer is one that was just chosen, or has just answered. */
struct wire_range_request block_fetch_ask(struct block_fetch *fetch, struct range_slot *slot,
                                          uint32_t peer);
/* The request did not leave, so the peer is not to blame. */
void block_fetch_unsent(struct block_fetch *fetch, uint32_t peer, uint64_t request);
/* Counts a failure, and may pause the peer. SOURCE_NONE: there was nobody to ask. */
void block_fetch_fail(struct block_fetch *fetch, uint32_t peer);
/* Wants overdue ranges from other peers. Returns a peer that got a strike for withholding one, and
 * is then to be called again; otherwise SOURCE_NONE. It is due at sources_deadline_ms. */
uint32_t block_fetch_expire(struct block_fetch *fetch);

/* ---- answers ---- */

/* The slot that is ready now. nullptr: nobody asked for this range, or another peer was faster. */
struct range_slot *block_fetch_take(struct block_fetch *fetch, uint32_t from,
                                    const struct wire_range *range);
void block_fetch_pruned(struct block_fetch *fetch, uint32_t from, const struct wire_pruned *pruned);
/* The ready range that can be committed next; nullptr: it has not arrived. */
struct range_slot *block_fetch_next_ready(struct block_fetch *fetch, uint64_t committed);

enum range_outcome {
    RANGE_USED,     /* its blocks are committed, or none is missing */
    RANGE_USELESS,  /* no lie was found, but it brought the node no further */
    RANGE_UNPROVEN, /* its proof did not fit into the frame, so its peer is asked for an outline */
};

/* After either, the range is wanted again, until the window moves on. */
void block_fetch_settle(struct block_fetch *fetch, struct range_slot *slot,
                        enum range_outcome outcome);
void block_fetch_refuse(struct block_fetch *fetch, struct range_slot *slot,
                        enum strike_reason reason);

#endif
