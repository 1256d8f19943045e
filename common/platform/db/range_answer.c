#include "common/platform/db/range_answer.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"

/* All zero: what the store has is no block. */
static struct wire_header header_of(const struct wire_sync_block *block)
{
    struct wire_proposal proposal;
    struct wire_header header;

    if (wire_decode_as(WIRE_proposal, block->proposal, &proposal) == WIRE_OK &&
        wire_decode_as(WIRE_header, proposal.header, &header) == WIRE_OK)
        return header;
    return (struct wire_header){.height = 0};
}

/* A range is of one epoch. Its last block needs no proof of its own: the next epoch's names it. */
static void end_epoch(struct range_answer *answer)
{
    if (answer->n_proven < answer->n)
        answer->proof_size = 0; /* that of an earlier block */
    answer->n_proven = answer->n;
    answer->is_ended = true;
}

void range_answer_add(struct range_answer *answer, const struct wire_sync_block *block,
                      struct span proof)
{
    const struct wire_header header = header_of(block);
    size_t max = wire_encoded_max(WIRE_sync_block, block);

    /* T0 may end an epoch with any block: only the next one shows it. */
    if (!answer->is_ended && answer->n > 0 && header.rank.epoch != answer->epoch)
        end_epoch(answer);
    if (answer->n == RANGE_BLOCKS_MAX || answer->bytes + max > FRAME_BYTES_MAX - 64u * KIB)
        answer->is_ended = true;
    if (answer->is_ended)
        return;
    answer->epoch = header.rank.epoch;
    uint8_t *bytes = mem_new(1, max);
    size_t size = wire_encode(WIRE_sync_block, block, bytes, max);
    answer->blocks[answer->n++] = span_of(bytes, size);
    answer->bytes += size;
    if (proof.size > 0 && proof.size <= sizeof(answer->proof)) {
        memcpy(answer->proof, proof.data, proof.size);
        answer->proof_size = proof.size;
        answer->n_proven = answer->n;
    }
    if (!hash_is_zero(&header.next_set)) /* it changes the validators */
        end_epoch(answer);
}

struct wire_range range_answer_message(const struct range_answer *answer, uint64_t tip_height)
{
    return (struct wire_range){
        .request = answer->request,
        .from_height = answer->from_height,
        .blocks = {.n = answer->n_proven, .items = answer->blocks},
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
