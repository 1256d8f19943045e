/*
 * record_proof - makes the proof of a record or a bundle from its block and those that follow.
 *
 * The caller brings the blocks, from a database or an archive. It makes the claim, sets `next_seq`
 * and `chain` as they were before the claim's block, and appends the blocks up to the cited one.
 */
#ifndef APM2_RECORD_PROOF_H
#define APM2_RECORD_PROOF_H

#include "common/platform/proof/proof.h"
#include "common/pure/ledger/records.h"

/* What is to be proven. */
struct prove_target {
    const struct records *records;    /* at the first of its block */
    const struct bundle_view *bundle; /* nullptr: the record below */
    struct span space;
    uint64_t index; /* among the block's records of that namespace */
};

struct record_proof {
    struct proof proof;
    struct buf records; /* of the claim's namespace, in one block */
    size_t first, last; /* the places of the claim's records among those of its block */

    /* The hash chain so far, and the certificate that it becomes. */
    uint64_t next_seq;
    struct hash chain;
    struct buf leaves, later;
    uint64_t header_height, cited_height;
    uint8_t path[INCLUSION_STEPS_MAX * INCLUSION_STEP_BYTES];
    struct buf header, commit;
};

/* `made` is all zero. */
void record_proof_init(struct record_proof *made, const struct hash *chain);
void record_proof_release(struct record_proof *made);

/* The target's first record. False: the block has none. */
bool record_proof_first(const struct prove_target *target, struct record *ret_record);
/* All of the claim but its `seq`. */
void record_proof_claim(struct record_proof *made, const struct prove_target *target,
                        const struct record *first);
/* The claim's namespace among the heads; `n` if it did not exist yet. */
uint32_t record_proof_place(const struct record_proof *made, const struct ledger_position *heads,
                            uint32_t n);
/* Takes the block's records of the claim's namespace into `records`. */
void record_proof_collect(struct record_proof *made, struct records *walk);
/* Appends `records` to the hash chain as the block at this height. */
void record_proof_append(struct record_proof *made, uint64_t height);

/* For each block after the claim's, until `commit` is set: looks for the first certified header
 * that cites the claim's block or a later one. */
void record_proof_see_header(struct record_proof *made, struct span bytes, struct span commit);
/* The state at `cited_height`, which has the claim's namespace. */
void record_proof_cite(struct record_proof *made, const struct ledger_position *heads, uint32_t n,
                       const struct hash *authority_root);
/* The proof gets its certificate, which borrows from `made`. */
void record_proof_finish(struct record_proof *made);

#endif
