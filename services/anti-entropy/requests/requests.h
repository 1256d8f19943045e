/*
 * requests - the queue of clients' requests on the worker. Tenants take turns, and a query that has
 * to wait is parked and tried again.
 */
#ifndef APM2_ANTI_ENTROPY_REQUESTS_H
#define APM2_ANTI_ENTROPY_REQUESTS_H

#include "services/anti-entropy/requests/admit.h"
#include "services/anti-entropy/requests/queries.h"

#define REQUESTS_PARKED_MS 25u

struct request_list {
    struct request *first, *last;
};

struct requests {
    /* Borrowed. */
    struct admitter *admitter;
    struct queries *queries;

    struct request_list waiting, parked;
    uint64_t last_tenant;
    uint64_t next_pass_ms; /* over the parked ones */
};

void requests_add(struct requests *requests, const struct client_request *message);
/* Answers requests for a limited time. */
void requests_serve(struct requests *requests);
void requests_release(struct requests *requests);

#endif
