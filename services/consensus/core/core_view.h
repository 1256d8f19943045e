/*
 * core_view - what operators see of a core, and what the node around it needs to know.
 *
 * A copy, taken after a step. Part of core.h.
 */
#ifndef APM2_CORE_VIEW_H
#define APM2_CORE_VIEW_H

struct core_view {
    struct term term;
    uint32_t leader; /* VALIDATOR_NONE = unknown */
    struct tip committed;
    uint64_t least_time_ms; /* that a child of the committed block may have */
    uint64_t executed_height;
    struct rank high_qc;
    struct hash high_block; /* the block that the high QC certifies */
    bool lacks_high_block;  /* it is not here, and nothing can follow it */
    struct term timed_out;
    bool is_observing;
    bool is_admitted;           /* rank queries answered: signing allowed */
    uint64_t admission_answers; /* by whom, a bit each */
    bool is_leader;
    uint32_t self;     /* in this epoch; VALIDATOR_NONE: joiner, left, or observer to be */
    bool is_settled;   /* a quorum of this epoch is known to be in it */
    bool is_caught_up; /* as far as what the peers say they committed, but for a few blocks */
    uint64_t checkpoint_height;
    struct core_peer_view {
        uint64_t seen_ms; /* last valid message, monotonic; 0 = never */
        uint64_t committed_height;
        uint64_t term;
        bool has_voted; /* for the newest block voted on */
        struct rank last_vote;
        uint64_t rests_until_ms; /* not handed the office before at a peer's request (TIMER 7) */
    } peers[VALIDATORS_MAX];
};
void core_snapshot(const struct core *core, struct core_view *ret_view);

/* What keeps the highest block from being committed, or the term from ending. Sets of
 * validators are one bit each. */
struct core_waiting {
    uint64_t timed_out; /* called for a term after ours, and that we know of */
    uint64_t entered_ms;
    bool has_block; /* one above the committed is here */
    struct hash block;
    struct rank rank;
    uint64_t height;
    uint32_t author;
    uint64_t voted_ms; /* we ourselves, first; 0 = not yet */
    bool is_refused;
    bool is_body_missing;
    bool is_certified;
    uint64_t voted, commit_voted;
};
void core_snapshot_waiting(const struct core *core, struct core_waiting *ret_waiting);

#endif
