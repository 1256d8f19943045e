/*
 * scout - asks a node that is not known as a validator to prove who the validators are.
 *
 * Whoever answers may be a stranger. So a scout never signs in, takes only what the cluster handle
 * can verify, and ends after a bounded time. Nothing here blocks.
 */
#ifndef APM2_SCOUT_H
#define APM2_SCOUT_H

#include "services/libapm2/transport/client.h"

/* Nothing announces a scout's progress, so it gets a turn this often while it is out. */
#define SCOUT_POLL_MS 20u

/* What the last greeting has claimed. It proves nothing, and only serves to explain. */
enum scout_finding {
    SCOUT_NOTHING,
    SCOUT_OTHER_CLUSTER,
    SCOUT_OTHER_KEYS, /* a node of this cluster, whose transport key is not the card's */
};

/* Zeroed: it has never been out. */
struct scout {
    struct card target;
    struct io_greeting *greeting; /* nullptr: none is being fetched */
    struct apm2_client *client;   /* nullptr: no node is being asked */
    uint64_t asked_ms, ended_ms;
    bool was_answered; /* by the node that it asked last */
    enum scout_finding finding;
};

/* Fetches the greeting at the card's address, and asks its sender unless the card describes it. */
void scout_greet(struct scout *scout, const struct card *card);
/* Asks the node that the card describes. */
void scout_ask(struct scout *scout, struct apm2_cluster *cluster, const struct card *card);
bool scout_is_out(const struct scout *scout);
void scout_turn(struct scout *scout, struct apm2_cluster *cluster);
/* Ends it, and forgets what it has found. */
void scout_release(struct scout *scout, const struct apm2_cluster *cluster);

#endif
