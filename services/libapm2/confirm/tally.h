/*
 * tally - what follows from the validators' answers to one read.
 *
 * Pure. Sets of peers are one bit each. Every answer was given after the read began, so one that an
 * honest validator gives was true at some moment of the read.
 */
#ifndef APM2_LIBAPM2_TALLY_H
#define APM2_LIBAPM2_TALLY_H

#include "common/pure/base/ids.h"
#include "services/libapm2/base/peer_set.h"

/* What one validator says, as hashes. */
struct answer_digest {
    bool has_answered;
    bool is_failure;     /* it cannot or will not answer; another validator might */
    bool lacks_content;  /* it sent only a digest */
    bool proves_nothing; /* honest validators may differ in this at one and the same moment */
    bool is_present;     /* it tells of something that, once it has changed, is never so again */
    bool is_near_end;    /* a validator with another clock may not show this any more */
    uint64_t height;     /* at which it answers; 0: it does not say */
    struct hash fact;
    struct hash all; /* with the details */
};

struct tally {
    const struct answer_digest *digests; /* by peer */
    uint32_t n_peers;
    uint32_t n_needed; /* f + 1 */
    uint64_t absent;   /* no answer is to be expected from these */
    bool is_overdue;   /* nor from any other */
};

/* Do two state different facts? */
bool tally_is_split(const struct tally *tally);
/* The peers that have sent only a digest. */
uint64_t tally_without_content(const struct tally *tally);
/* Has somebody sent content that f + 1 vouch for? */
bool tally_has_content(const struct tally *tally);

/* The peers whose common fact settles the read; 0: none yet. There are f + 1 that also agree on the
 * details, or 2f + 1, whose median no liar can move. Fewer will do only if no more can be had. */
uint64_t tally_settle(const struct tally *tally);

/* ---- naming a liar ----
 *
 * The state may change between two honest answers, so one differing answer proves nothing. The
 * question is asked in HEARING_ROUNDS rounds, each after the one before has ended. A validator
 * stays a suspect while it dissents, and f + 1 others repeat the agreed fact. */
#define HEARING_ROUNDS 3u

uint64_t tally_dissenters(const struct tally *round, const struct answer_digest *agreed);
/* Those of the remaining suspects whose answers no order of changes can explain. */
uint64_t tally_convict(const struct tally *first, const struct tally *last,
                       const struct answer_digest *agreed, uint64_t suspects);

#endif
