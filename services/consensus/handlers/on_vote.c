/* vote: a validator's vote for a block. */
#include "services/consensus/node.h"

void on_vote(struct node *node, uint32_t from, const struct wire_vote *message, struct span frame)
{
    struct input input = {.kind = INPUT_VOTE, .from = from, .vote = *message};

    if (message->voter != from) {
        misbehaviour_not_its_own(&node->misbehaviour, from);
        peers_refuse(&node->peers, from, LABEL_stranger, "vote of another validator");
        return;
    }
    if (!core_knows_vote(node->driver.core, message) &&
        !misbehaviour_knows_vote(&node->misbehaviour, message, frame) &&
        !verify_cert(&node->verifier, from, vote_verify(core_set(node->driver.core), message),
                     "vote"))
        return;
    votes_saw(&node->status, message->rank, from);
    misbehaviour_saw_vote(&node->misbehaviour, message, frame);
    driver_input(&node->driver, &input);
}
