/*
 * range_answer - committed blocks on their way into one `range` message (RESEND 3).
 *
 * Filled row by row from a store, oldest first. It ends with the last block that has a proof, in
 * its own row or in the certificate that its grandchild cites, or that ends an epoch. If no block
 * has one, all are sent without a proof. Blocks are copied; whoever began it releases it. At most
 * `max_blocks` and what fits into a frame: what comes beyond is left out, and asked for again.
 */
#ifndef APM2_RANGE_ANSWER_H
#define APM2_RANGE_ANSWER_H

#include "common/pure/base/limits.h"
#include "common/pure/wire/wire.h"

/* A block's grandchild may prove it, so that many rows are read beyond those that are sent. */
#define RANGE_ROWS_AHEAD 2u

struct range_answer {
    uint64_t request;
    uint64_t from_height;
    uint32_t max_blocks;
    bool is_outline; /* it ends at its first proof */
    uint32_t n_rows; /* that were added, sent or not */
    uint32_t n;
    uint32_t n_proven; /* blocks up to the last one that has a proof */
    uint64_t epoch;    /* of all blocks */
    bool is_ended;     /* no later row can change it */
    size_t bytes;
    struct span blocks[RANGE_BLOCKS_MAX]; /* sync_block records, owned */
    uint8_t proof[QC_BYTES_MAX];
    size_t proof_size;
};

/* Returns how many rows to read for it, at most RANGE_BLOCKS_MAX. */
uint32_t range_answer_begin(const struct wire_range_request *request,
                            struct range_answer *ret_answer);

/* `proof` is empty for a block committed as an ancestor of a later one. */
void range_answer_add(struct range_answer *answer, const struct wire_sync_block *block,
                      struct span proof);

/* Borrows from the answer. */
struct wire_range range_answer_message(const struct range_answer *answer, uint64_t tip_height);

void range_answer_release(struct range_answer *answer);

#endif
