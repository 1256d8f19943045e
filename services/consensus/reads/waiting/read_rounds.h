/*
 * read_rounds - when a read may be answered so that the answer is current.
 *
 * Pure; the caller brings the time, sends the questions and executes the blocks.
 *
 * A *round* asks all validators for the highest certificate that they know. Once a quorum has
 * answered, and a block at or above the highest of these certificates is executed here, every
 * read that came before the round began may be answered (READ 1 to READ 4 in PROTOCOL.md).
 *
 * However many reads wait, one round at a time is under way and begins ROUND_PACE_MS after the
 * one before at the earliest: that is all a reader can make the other validators do.
 */
#ifndef APM2_READ_ROUNDS_H
#define APM2_READ_ROUNDS_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

/* Rounds whose quorum has answered and whose block is not executed here yet. */
#define SETTLED_ROUNDS_MAX 32u
#define ROUND_PACE_MS 1u
/* After a round that so many reads have shared, busy validators get a longer pause. */
#define ROUND_CROWD 4u
#define ROUND_PACE_BUSY_MS 8u
/* A larger crowd may pause for a millisecond for each of its reads, up to this. */
#define ROUND_PACE_MAX_MS 16u
/* For so long after a block, more writes are expected, which must not wait for such a pause. */
#define ROUND_WRITERS_MS 100u
/* A question or an answer may be lost. */
#define ROUND_RESEND_MS 100u

/* What this node knows and has done. */
struct read_position {
    uint64_t epoch;
    bool may_vouch;   /* it signs in this epoch, so that its own certificate counts */
    struct rank high; /* the highest certificate, and the block that it certifies */
    struct hash high_block;
    struct rank committed;
    struct hash committed_block;
    uint64_t committed_height;
    uint64_t executed_height;
};

struct read_round {
    uint64_t number; /* 0: none */
    uint64_t epoch;
    uint64_t answered; /* by whom, a bit each */
    uint64_t began_ms;
    uint64_t sent_ms;
    /* Once a quorum has answered: what has to be committed, and then executed. */
    struct rank high;
    struct hash high_block;
    bool is_committed;
    uint64_t height;
};

struct read_rounds {
    uint32_t n_validators;
    uint32_t self;
    uint64_t last_number; /* of the newest round */
    uint64_t wanted;      /* some read waits for the round of this number or a later one */
    uint64_t done;        /* the reads of all rounds up to here may be answered */
    struct read_round asking;
    struct read_round settled[SETTLED_ROUNDS_MAX]; /* oldest first */
    uint32_t n_settled;

    uint32_t n_served, n_joined; /* reads of the last round, and of the next */
    bool is_timed;               /* the last round's duration is not known yet */
    uint64_t quickest_ms;        /* of all rounds */
    uint64_t delays_ms;          /* beyond that, as a sum in which older rounds fade */
    uint64_t height, height_ms;  /* the committed height, and when it was first seen */
};

void read_rounds_init(struct read_rounds *rounds, uint32_t n_validators, uint32_t self);

/* A read begins. It may be answered when `done` has reached the number returned. */
uint64_t read_rounds_join(struct read_rounds *rounds);

/* True: the question of rounds->asking is to be sent to all other validators now. */
bool read_rounds_turn(struct read_rounds *rounds, const struct read_position *position,
                      uint64_t now_ms);

/* The validator `from` answered, and `position` includes the certificate that it named. */
void read_rounds_answer(struct read_rounds *rounds, uint32_t from, uint64_t number,
                        const struct read_position *position);

/* When read_rounds_turn has something to do again; UINT64_MAX: only after an answer, a new read
 * or an executed block. */
uint64_t read_rounds_deadline_ms(const struct read_rounds *rounds);

/* Until when the clients' requests may gather unread, so that the node wakes once for many. No read
 * misses a round by it. 0: they are read as they come. */
uint64_t read_rounds_gather_until_ms(const struct read_rounds *rounds, uint64_t now_ms);

/* Why the read that joined with this number waits: for a quorum, or for this node itself. */
bool read_rounds_lacks_quorum(const struct read_rounds *rounds, uint64_t number);

#endif
