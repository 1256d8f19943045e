/*
 * clients - what the requests of a run are: bundles of lease events, and changes of objects.
 *
 * A few clients compete for a few resources. The protocol only passes a request's number around,
 * so its bundle is drawn when a host first executes it. It can then name the newest grants, as a
 * client does that has heard of them. From then on it stays the same.
 */
#ifndef APM2_SIM_CLIENTS_H
#define APM2_SIM_CLIENTS_H

#include "common/pure/event/bundle.h"
#include "tests/sim/world/pool.h"
#include "tests/sim/world/rng.h"

struct world;

#define N_CLIENTS 3u
#define N_RESOURCES 2u
#define N_OBJECTS 3u
#define REQUEST_LEASE_EVENTS_MAX 2u
#define REQUEST_EVENTS_MAX 3u
#define REQUEST_BYTES_MAX 1536u

/* An ObjectsChanged, as the client meant it. */
struct object_call {
    uint32_t n;
    struct object_wish {
        uint32_t object;
        bool is_delete, has_if_revision, has_lease;
        uint64_t if_revision;
        uint32_t resource;   /* of the lease */
        uint32_t from, size; /* of the value, in bytes that all share */
    } list[2];
};

/* One event, as the client meant it. */
struct lease_call {
    enum event_type
        type; /* of the family lease, ObjectsChanged, or the ParameterChanged of a rewind */
    uint32_t resource;
    uint64_t ttl_ms; /* of an issue, a wait or a renewal; the end of a rewind's approval */
    struct hash
        grant; /* the id that an issue or a wait would get, or the one that the others name */
};

struct request {
    uint32_t client;
    uint32_t n_calls; /* 0: it is a change of the validators, which has no bundle */
    struct lease_call calls[REQUEST_EVENTS_MAX];
    struct object_call objects; /* of the last call, if that is an ObjectsChanged */
    struct bundle_view bundle;
    uint8_t bytes[REQUEST_BYTES_MAX];
};

struct clients {
    struct rng rng, object_rng;
    uint64_t grace_ms; /* between the end of a lease and the next grant: a parameter of genesis */
    bool has_queues;   /* blocks are executed by rules 3, and clients wait for leases */
    uint64_t salt;     /* in the digests of schemas, so that each run has a genesis of its own */
    uint64_t drawn;    /* requests, a bit each */
    struct request requests[REQUESTS_MAX];
};

void clients_reset(struct clients *clients, uint64_t seed, bool has_queues);

/* Draws the request unless it is drawn already. The block with this header holds it. */
const struct request *clients_request(struct world *world, uint32_t number,
                                      const struct wire_header *header);

struct key client_key(uint32_t client);
struct span client_name(uint32_t client);
struct span resource_name(uint32_t resource);
struct span object_name_of(uint32_t object);
struct span object_value(const struct object_wish *wish);
struct span clients_namespace(void);
struct hash clients_schema(const struct clients *clients, enum event_type type);

#endif
