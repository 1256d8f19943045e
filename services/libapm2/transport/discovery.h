/*
 * discovery - asks a node that is not known as a validator to prove who the validators are.
 *
 * Whoever answers may be a stranger. So a discovery never signs in, takes only what the cluster
 * handle can verify, and ends after a bounded time. Nothing here blocks.
 */
#ifndef APM2_DISCOVERY_H
#define APM2_DISCOVERY_H

#include "services/libapm2/transport/client.h"

/* Nothing announces a discovery's progress, so it gets a turn this often while it is out. */
#define DISCOVERY_POLL_MS 20u

/* What the last greeting has claimed. It proves nothing, and only serves to explain. */
enum discovery_finding {
    DISCOVERY_NOTHING,
    DISCOVERY_OTHER_CLUSTER,
    DISCOVERY_OTHER_KEYS, /* a node of this cluster, whose transport key is not the card's */
};

/* Zeroed: it has never been out. */
struct discovery {
    struct card target;
    struct io_greeting *greeting; /* nullptr: none is being fetched */
    struct apm2_client *client;   /* nullptr: no node is being asked */
    uint64_t asked_ms, ended_ms;
    bool was_answered; /* by the node that it asked last */
    enum discovery_finding finding;
};

/* Fetches the greeting at the card's address, and asks its sender unless the card describes it. */
void discovery_greet(struct discovery *discovery, const struct card *card);
/* Asks the node that the card describes. */
void discovery_ask(struct discovery *discovery, struct apm2_cluster *cluster,
                   const struct card *card);
bool discovery_is_running(const struct discovery *discovery);
void discovery_turn(struct discovery *discovery, struct apm2_cluster *cluster);
/* Ends it, and forgets what it has found. */
void discovery_release(struct discovery *discovery, const struct apm2_cluster *cluster);

#endif
