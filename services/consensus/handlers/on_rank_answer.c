/* rank_answer: our own newest signatures, as a peer holds them. */
#include "services/consensus/node.h"

/* Only our own valid signature counts: a mere claim must not silence a validator. */
static bool take_vote(const struct node *node, struct span bytes, struct wire_vote *ret_vote)
{
    return bytes.size > 0 && wire_decode_as(WIRE_vote, bytes, ret_vote) == WIRE_OK &&
           ret_vote->voter == node->roster.self &&
           vote_verify(core_set(node->driver.core), ret_vote) == CERT_OK;
}

static bool take_commit_vote(const struct node *node, struct span bytes,
                             struct wire_commit_vote *ret_vote)
{
    return bytes.size > 0 && wire_decode_as(WIRE_commit_vote, bytes, ret_vote) == WIRE_OK &&
           ret_vote->voter == node->roster.self &&
           commit_vote_verify(core_set(node->driver.core), ret_vote) == CERT_OK;
}

static bool take_timeout(const struct node *node, struct span bytes,
                         struct wire_timeout *ret_timeout)
{
    return bytes.size > 0 && wire_decode_as(WIRE_timeout, bytes, ret_timeout) == WIRE_OK &&
           ret_timeout->voter == node->roster.self &&
           timeout_verify(core_set(node->driver.core), ret_timeout) == CERT_OK;
}

void on_rank_answer(struct node *node, uint32_t from, const struct wire_rank_answer *message,
                    struct span)
{
    struct input input = {.kind = INPUT_RANK_ANSWER, .from = from};
    const struct span signed_parts[] = {message->vote, message->commit_vote, message->timeout};

    for (size_t i = 0; i < N_ELEMENTS(signed_parts); i++)
        if (signed_parts[i].size > 0)
            peers_checked(&node->peers, from);
    input.rank_answer.nonce = message->nonce;
    input.rank_answer.epoch = message->epoch;
    input.rank_answer.has_vote = take_vote(node, message->vote, &input.rank_answer.vote);
    input.rank_answer.has_commit_vote =
        take_commit_vote(node, message->commit_vote, &input.rank_answer.commit_vote);
    input.rank_answer.has_timeout =
        take_timeout(node, message->timeout, &input.rank_answer.timeout);
    driver_input(&node->driver, &input);
}
