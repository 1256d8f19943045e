/*
 * request - a client's report or query while the worker has it, and the reply that ends it.
 */
#ifndef APM2_ANTI_ENTROPY_REQUEST_H
#define APM2_ANTI_ENTROPY_REQUEST_H

#include <jansson.h>

#include "common/pure/base/list.h"
#include "services/anti-entropy/merged/merged.h"

/* What an attempt at a request has led to. */
enum request_step {
    REQUEST_ENDED,
    REQUEST_UNFINISHED, /* it has work to do in its next turn */
    REQUEST_PARKED,     /* it waits for something else */
};

struct request {
    struct list_link link; /* in one of its tenant's queues */
    uint64_t ticket;
    struct wire_observe_relay relay;
    struct blobs payers;    /* of a report under the rules 5 */
    struct carried checked; /* a report, once it is decoded */
    uint64_t serial;        /* for merged/awaited.h */
    json_t *args;           /* of a query, once they are parsed */
    uint64_t came_ms;
    uint64_t tried_ms; /* when it came, or last read the state */
    uint64_t seen;     /* while it waits: the number of the last change or anchor, plus one */

    /* Of a proof, between its slices. */
    struct proof_progress *proof;
    json_t *proven;

    uint8_t frame[];
};

struct request *request_new(const struct client_request *message);
void request_destroy(struct request *request);
/* These also work while the tables have failed. */
void request_reply(const struct merged_host *host, const struct request *request, enum apm_err err,
                   struct span body);
void request_reply_error(const struct merged_host *host, const struct request *request,
                         enum apm_err err, const char *text);

#endif
