/*
 * lineage - the validators of every epoch, each set proven by the one before.
 *
 * For whoever checks what was signed in an earlier epoch. It begins with genesis, and proofs may
 * come from anybody (epoch_proof.h). As JSON they are a list of hex texts, oldest first.
 *
 * An epoch takes about 5 KB beside its proof. Pointers into a lineage hold until it grows.
 */
#ifndef APM2_LINEAGE_H
#define APM2_LINEAGE_H

#include "common/platform/keys/succession.h"

struct lineage_epoch {
    struct validator_set set;
    struct hash ids[VALIDATORS_MAX]; /* card_digest of each validator's id */
    json_t *proof;                   /* in hex; nullptr: genesis */
    uint64_t height;                 /* of the block on which it begins */
    bool is_recovery;
};

struct lineage {
    struct lineage_epoch *epochs;
    uint32_t n;
};

void lineage_init(struct lineage *lineage, const struct genesis *genesis);
void lineage_release(struct lineage *lineage);

/* False: this is not the proof of the next epoch. */
bool lineage_add(struct lineage *lineage, struct span proof);
/* Adds a list of them, up to the first that does not hold. */
void lineage_read(struct lineage *lineage, const json_t *proofs);

uint64_t lineage_newest(const struct lineage *lineage);
/* nullptr: not known yet, or skipped by a recovery. */
const struct lineage_epoch *lineage_find(const struct lineage *lineage, uint64_t epoch);
/* Did the validator with this number have this id? */
bool lineage_is_named(const struct lineage_epoch *epoch, uint64_t validator, const char *id);

/* The proofs that lead to this epoch, without the first `n_skipped`. A new reference. */
json_t *lineage_proofs(const struct lineage *lineage, uint64_t epoch, uint32_t n_skipped);

#endif
