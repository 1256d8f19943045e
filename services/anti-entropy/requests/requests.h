/*
 * requests - the queues of clients' requests on the worker.
 *
 * Tenants take turns, and a turn is one attempt at one request: about a slice of work. A request
 * that needs more gets further turns, and one that waits for something else is parked and tried
 * again. During a long read, the other tenants are served between its pages.
 */
#ifndef APM2_REQUESTS_REQUESTS_H
#define APM2_REQUESTS_REQUESTS_H

#include "services/anti-entropy/requests/admit.h"
#include "services/anti-entropy/requests/queries.h"

#define REQUESTS_PARKED_MS 25u

struct requests {
    /* Borrowed. */
    struct admitter *admitter;
    struct queries *queries;

    struct list tenants;        /* in turn */
    struct request_turn *turn;  /* the innermost one; nullptr: none */
    uint32_t n_running;         /* more than one between the pages of a long read */
    bool has_ready, has_parked; /* after requests_serve */
};

void requests_add(struct requests *requests, const struct client_request *message);
/* Answers requests for a limited time. */
void requests_serve(struct requests *requests);
void requests_release(struct requests *requests);

#endif
