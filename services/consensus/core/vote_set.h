/*
 * vote_set - the newest votes of each validator, and whether they make a quorum.
 *
 * Pure: no clock, no allocation, no I/O. Votes arrive with their signature
 * already checked (common/pure/cert/cert.h); this module decides what they add up to. Votes and
 * commit votes use one set each: a commit vote's parent is zero.
 *
 * Every validator has places of its own: its votes replace only its own older votes, however
 * high their rank is.
 */
#ifndef APM2_VOTE_SET_H
#define APM2_VOTE_SET_H

#include "common/pure/cert/cert.h"

/* What one validator said about one rank. */
struct ballot {
    struct rank rank;
    struct hash block;
    struct hash parent;
    struct rank parent_rank;
    struct sig sig;
};

/* What one vote did. A faulty peer yields a verdict, never an error or an abort. */
enum vote_verdict {
    VOTE_COUNTED,
    VOTE_REPEATED,    /* same voter, same statement: harmless */
    VOTE_STALE,       /* older than everything that is kept of this voter */
    VOTE_STRANGER,    /* voter is not in this validator set */
    VOTE_EQUIVOCATED, /* same voter and rank, other statement: accuse */
};

/* An honest validator votes for one rank after the other, each time because the last one was
 * certified: more than its newest votes matter only while messages overtake one another. */
#define BALLOTS_KEPT 4u

struct vote_set {
    uint32_t n_validators;
    uint8_t n_kept[VALIDATORS_MAX];
    struct ballot ballots[VALIDATORS_MAX][BALLOTS_KEPT]; /* of each the newest first */
};

/* Forgets all votes. */
void vote_set_init(struct vote_set *set, uint32_t n_validators);

enum vote_verdict vote_set_add(struct vote_set *set, uint64_t voter, const struct ballot *ballot);

/* What the voter said about that rank; nullptr: nothing that is kept. */
const struct ballot *vote_set_find(const struct vote_set *set, uint64_t voter, struct rank rank);

/* Who said exactly this, as a set of bits. */
uint64_t vote_set_agreeing(const struct vote_set *set, const struct ballot *ballot);

/* The signatures of a quorum that said exactly this. False: no quorum yet. */
bool vote_set_qc(const struct vote_set *set, const struct ballot *ballot, struct qc *ret_qc);
bool vote_set_cc(const struct vote_set *set, const struct ballot *ballot, struct cc *ret_cc);

#endif
