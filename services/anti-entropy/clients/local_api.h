/*
 * local_api - the messages on the local socket: this node's programs write observations and list
 * the records of all nodes, and consensus relays the requests of clients.
 */
#ifndef APM2_ANTI_ENTROPY_LOCAL_API_H
#define APM2_ANTI_ENTROPY_LOCAL_API_H

#include "common/pure/base/list.h"
#include "services/anti-entropy/clients/relayed.h"

struct local_api {
    /* Borrowed. */
    struct service_env *env;
    struct data_peers *peers;
    struct feed_store *store;
    struct observation_writer *writer;
    struct relayed *relayed;

    struct list pages; /* that wait for the store */
};

void local_api_take(struct local_api *api, struct span from, struct span frame);
/* After the store is destroyed, which leaves its reads unanswered. */
void local_api_release(struct local_api *api);

#endif
