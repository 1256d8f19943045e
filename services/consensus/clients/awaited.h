/*
 * awaited - clients that want the outcome of a bundle which they have given to another node.
 *
 * No I/O. The newest AWAITED_MAX entries are kept, so a bundle that never comes needs no clean-up.
 * A client whose entry is lost sends the whole bundle, and gets its outcome a round trip later.
 */
#ifndef APM2_AWAITED_H
#define APM2_AWAITED_H

#include "services/consensus/clients/waiters.h"

#define AWAITED_MAX 2048u

struct awaited;

struct awaited *awaited_new(const struct slot_seed *seed);
void awaited_destroy(struct awaited **awaited);

/* A bundle keeps its first client. */
void awaited_add(struct awaited *awaited, const struct hash *bundle,
                 const struct client_ref *client);
/* Removes the bundle's entry. False: it has none. */
bool awaited_claim(struct awaited *awaited, const struct hash *bundle,
                   struct client_ref *ret_client);

#endif
