/* timeout: a validator has timed out of a term, and cites the highest certificate that it holds. */
#include "services/consensus/node.h"

void on_timeout(struct node *node, uint32_t from, const struct wire_timeout *message, struct span)
{
    struct input input = {.kind = INPUT_TIMEOUT, .from = from};
    struct qc high_qc;

    if (message->voter != from) {
        misbehaviour_not_its_own(&node->misbehaviour, from);
        peers_refuse(&node->peers, from, LABEL_stranger, "timeout of another validator");
        return;
    }
    if ((!misbehaviour_knows_timeout(&node->misbehaviour, message) &&
         !verify_cert(&node->verifier, from, timeout_verify(core_set(node->driver.core), message),
                      "timeout")) ||
        !verify_qc(&node->verifier, from, message->high_qc, &high_qc))
        return;
    if (!rank_eq(high_qc.rank, message->high) || high_qc.rank.term > message->term) {
        peers_refuse(&node->peers, from, LABEL_bad_certificate, "timeout with another certificate");
        return;
    }
    misbehaviour_saw_timeout(&node->misbehaviour, message);
    input.timeout.timeout = *message;
    input.timeout.high_qc = &high_qc;
    driver_input(&node->driver, &input);
}
