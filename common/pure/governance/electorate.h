/*
 * electorate - who may approve a change, and how many of them it takes.
 *
 * Pure. T0 may approve everything. A quorum of the validators may remove one of them, replace its
 * key, reinstate it, and bring block time back; who is new, and T0 itself, are for T0 alone to
 * decide. New rules are for the validators alone: by approving they say that their programs know
 * them (EPOCH 8). Approvals of the two kinds are not added up: either is enough by itself.
 */
#ifndef APM2_ELECTORATE_H
#define APM2_ELECTORATE_H

#include "common/pure/cert/epoch_proof.h"
#include "common/pure/event/approval.h"

struct electorate {
    const struct t0_set *t0;      /* in force */
    const struct key *validators; /* signing keys of the epoch in force */
    uint32_t n_validators;
    const struct t0_set *next; /* that the change names; nullptr: it names none */
    bool is_about_rules;
    bool is_rewind;
};

/* Approvals so far, and how many each kind needs. */
struct support {
    uint32_t t0, t0_needed;
    uint32_t validators, validators_needed; /* needed = 0: theirs do not count */
    uint32_t next, next_needed;             /* new T0 keys: these are needed besides */
};

/* The approvals' signatures were checked before. */
struct support electorate_count(const struct electorate *electorate, enum event_type type,
                                struct span approvals);
/* What a RootSetChanged names. False: it is malformed. */
bool electorate_read_next(const struct payload_RootSetChanged *payload, struct t0_set *ret_next);
bool support_suffices(const struct support *support);

#endif
