#include "common/platform/ledger/query/range_answer.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "common/pure/cert/cert.h"

uint32_t range_answer_begin(const struct wire_range_request *request,
                            struct range_answer *ret_answer)
{
    const uint32_t most = RANGE_BLOCKS_MAX - RANGE_ROWS_AHEAD;

    *ret_answer = (struct range_answer){
        .request = request->request,
        .from_height = request->from_height,
        .max_blocks = request->max_blocks < most ? (uint32_t)request->max_blocks : most,
    };
    return ret_answer->max_blocks + RANGE_ROWS_AHEAD;
}

/* All zero: what the store has is no block. */
static struct wire_header header_of(const struct wire_sync_block *block, struct span *ret_justify)
{
    struct wire_proposal proposal;
    struct wire_header header;

    if (wire_decode_as(WIRE_proposal, block->proposal, &proposal) != WIRE_OK ||
        wire_decode_as(WIRE_header, proposal.header, &header) != WIRE_OK)
        return (struct wire_header){.height = 0};
    *ret_justify = proposal.justify;
    return header;
}

/* A range is of one epoch. Its last block needs no proof of its own: the next epoch's names it. */
static void end_epoch(struct range_answer *answer)
{
    if (answer->n_proven < answer->n)
        answer->proof_size = 0; /* that of an earlier block */
    answer->n_proven = answer->n;
    answer->is_ended = true;
}

static void take_proof(struct range_answer *answer, uint32_t n_proven, struct span proof)
{
    if (answer->is_ended || proof.size == 0 || proof.size > sizeof(answer->proof))
        return;
    memcpy(answer->proof, proof.data, proof.size);
    answer->proof_size = proof.size;
    answer->n_proven = n_proven;
    answer->is_ended = answer->is_outline;
}

/* COMMIT 3: the QC that the newest row cites may commit the block two rows before it. */
static void prove_grandparent(struct range_answer *answer, struct span justify)
{
    struct commit_proof proof = {.is_child_qc = true};
    uint8_t bytes[sizeof(answer->proof)];

    if (answer->n_rows <= answer->n_proven + RANGE_ROWS_AHEAD ||
        answer->n_rows > answer->n + RANGE_ROWS_AHEAD)
        return;
    if (qc_decode(justify, &proof.qc) == CERT_OK && qc_commits_parent(&proof.qc))
        take_proof(answer, answer->n_rows - RANGE_ROWS_AHEAD,
                   span_of(bytes, commit_proof_encode(&proof, bytes, sizeof(bytes))));
}

/* False: the answer is full. */
static bool copy_block(struct range_answer *answer, const struct wire_sync_block *block)
{
    size_t max = wire_encoded_max(WIRE_sync_block, block);

    if (answer->n == answer->max_blocks || answer->bytes + max > FRAME_BYTES_MAX - 64u * KIB)
        return false;
    uint8_t *bytes = mem_new(1, max);
    size_t size = wire_encode(WIRE_sync_block, block, bytes, max);
    answer->blocks[answer->n++] = span_of(bytes, size);
    answer->bytes += size;
    return true;
}

void range_answer_add(struct range_answer *answer, const struct wire_sync_block *block,
                      struct span proof)
{
    struct span justify = {0};
    const struct wire_header header = header_of(block, &justify);
    bool is_next = answer->n_rows++ == answer->n; /* no row before it was left out */

    /* T0 may end an epoch with any block: only the next one shows it. */
    if (!answer->is_ended && answer->n > 0 && header.rank.epoch != answer->epoch) {
        if (is_next)
            end_epoch(answer);
        answer->is_ended = true;
    }
    prove_grandparent(answer, justify);
    if (answer->is_ended || !is_next || !copy_block(answer, block))
        return;
    answer->epoch = header.rank.epoch;
    take_proof(answer, answer->n, proof);
    if (!hash_is_zero(&header.next_set)) /* it changes the validators */
        end_epoch(answer);
}

struct wire_range range_answer_message(const struct range_answer *answer, uint64_t tip_height)
{
    return (struct wire_range){
        .request = answer->request,
        .from_height = answer->from_height,
        .blocks = {.n = answer->n_proven > 0 ? answer->n_proven : answer->n,
                   .items = answer->blocks},
        .proof = span_of(answer->proof, answer->proof_size),
        .tip_height = tip_height,
    };
}

void range_answer_release(struct range_answer *answer)
{
    for (uint32_t i = 0; i < answer->n; i++)
        free((void *)(uintptr_t)answer->blocks[i].data);
    answer->n = 0;
}
