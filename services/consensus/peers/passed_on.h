/*
 * passed_on - bundles that other validators pass on.
 *
 * They pass the same checks as a client's, with one difference: a validator may have executed
 * a block that is still on its way here, so that we do not know the signing key yet. Such a
 * bundle is kept aside and judged again after the next block. Its signature is checked only
 * when its signer is known, or when a block lists it.
 */
#ifndef APM2_PASSED_ON_H
#define APM2_PASSED_ON_H

#include "services/consensus/mempool/verify_pool.h"
#include "services/consensus/peers/kept_aside.h"

struct node;

/* From the network, and back from the verifier threads. */
void passed_on_arrived(struct node *node, uint32_t peer, struct span bytes);
void passed_on_verified(struct node *node, const struct verify_job *job);
void passed_on_turn(struct node *node);

#endif
