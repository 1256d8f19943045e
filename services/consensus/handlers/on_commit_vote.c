/* commit_vote: a validator's vote to commit a certified block. */
#include "services/consensus/node.h"

void on_commit_vote(struct node *node, uint32_t from, const struct wire_commit_vote *message,
                    struct span frame)
{
    struct input input = {.kind = INPUT_COMMIT_VOTE, .from = from, .commit_vote = *message};

    if (message->voter != from) {
        misbehaviour_not_its_own(&node->misbehaviour, from);
        peers_refuse(&node->peers, from, LABEL_stranger, "commit vote of another validator");
        return;
    }
    if (!core_knows_commit_vote(node->driver.core, message) &&
        !misbehaviour_knows_commit_vote(&node->misbehaviour, message, frame) &&
        !verify_cert(&node->verifier, from,
                     commit_vote_verify(core_set(node->driver.core), message), "commit vote"))
        return;
    votes_saw(&node->status, message->rank, from);
    misbehaviour_saw_commit_vote(&node->misbehaviour, message, frame);
    driver_input(&node->driver, &input);
}
