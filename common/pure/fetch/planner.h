/*
 * planner - by which way a node that is behind catches up.
 *
 * Pure. Consensus asks before each request; anti-entropy asks when to begin and when to end.
 * Whichever way is taken, sources.h chooses the peer. Heights that peers claim only steer the
 * requests: certificates decide what is committed. Times are monotonic milliseconds.
 */
#ifndef APM2_PLANNER_H
#define APM2_PLANNER_H

#include "common/pure/fetch/sources.h"
#include "common/pure/wire/wire.h"

/* In one request. The core commits a range in one step, whose actions must fit (ACTIONS_MAX). */
#define RANGE_ASKED 128u

/* A range that takes longer shows a slow line. */
#define RANGE_QUICK_MS 1000u

/* Consensus asks for one range at a time. */
extern const struct sources_limits planner_serial_limits;
/* Anti-entropy asks all peers at once. Its peers have no
 * heartbeats, so silence says little. */
extern const struct sources_limits planner_parallel_limits;
/* The pieces of a state come from all peers at once, on any link. */
extern const struct sources_limits planner_piece_limits;

/* Anti-entropy begins at a wide gap, and ends near the tip. */
bool planner_is_wide(uint64_t committed, uint64_t tip);
bool planner_is_near(uint64_t committed, uint64_t tip);

/* What this node keeps of the ledger. */
struct keeping {
    bool is_all;           /* by its retention, or in an archive */
    uint64_t retention_ms; /* 0: not limited by time */
    uint64_t age_ms;       /* of its newest block, or of genesis */
    uint64_t n_blocks;     /* that it has above its floor */
    bool began_empty;      /* it had none when it fell behind */
};

/* What the other validators have of the first missing block. */
struct supply {
    uint32_t n_faulty;   /* so many may lie */
    uint32_t n_pruned;   /* say that they have pruned it */
    uint32_t n_holders;  /* of the rest: are heard, and claim that height */
    uint32_t n_unheard;  /* of the rest */
    uint64_t stalled_ms; /* since a block last arrived */
};

/* What consensus knows of its position. */
struct position {
    uint64_t now_ms;
    uint64_t started_ms; /* it began to catch up */
    uint64_t committed;
    uint64_t wanted;   /* the first height whose block or bundles are missing */
    uint64_t tip;      /* as any peer claims it */
    bool is_busy;      /* it has no room for more committed blocks */
    bool has_asked;    /* a request of this run has been answered or has failed */
    bool is_line_slow; /* its last range was not quick, or the open one is not */

    struct keeping keeping;
    struct supply supply;
    bool is_state_allowed; /* an operator has given up the stored blocks */
    bool is_state_chosen;  /* a certified state is being fetched */

    /* Of this node's anti-entropy. 0: never. */
    uint64_t polled_ms; /* it asked for the height */
    uint64_t fed_ms;    /* it brought blocks, or said that they are arriving */
    bool is_offer_held;
};

enum way {
    WAY_BLOCKS, /* consensus fetches them */
    WAY_OFFERS, /* anti-entropy brings them, or is about to */
    WAY_PAUSE,  /* until there is room */
    WAY_STATE,  /* no block is asked for */
};

/* Should the node look for a certified state? Until it has chosen one, it goes on by blocks. */
enum state_need {
    NEED_NO_STATE,
    NEED_SHORTCUT, /* its retention would prune the missing blocks anyway */
    NEED_STATE,    /* the missing blocks are pruned, or an operator has asked for it */
    NEED_CONSENT,  /* they are pruned, but a state would replace blocks that this node keeps */
};

enum state_need planner_need(const struct position *position);
/* The lowest height of a state that is of use. */
uint64_t planner_state_height(const struct position *position);

/* May anti-entropy ask for ranges? Over a slow line, several peers are no faster than one, and each
 * range would only arrive later. */
bool planner_wants_offers(const struct position *position);
enum way planner_way(const struct position *position);
/* How many blocks to ask for, from `wanted` on, by WAY_BLOCKS. */
uint64_t planner_n_blocks(const struct position *position);
/* The height to ask the same peer for while its range is checked. 0: check it first, because the
 * peer is slow or has no more, or an epoch may end here. */
uint64_t planner_next_height(const struct position *position, const struct wire_range *range,
                             uint64_t asked_ms);

#endif
