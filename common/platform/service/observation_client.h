/*
 * observation_client - a service's access to the observations of its node, through the local
 * socket of apm2-anti-entropy (<run_dir>/anti-entropy.sock).
 *
 * A DEALER in the service's loop; nothing blocks. Each request gets exactly one callback: its
 * answer, or UNREACHABLE when nothing listens, or TIMED_OUT when no answer came within
 * OBSERVATION_CLIENT_TIMEOUT_MS. The service may then ask again. An observation that was
 * answered OK is durable on this node, and the other nodes fetch it. With `once` it may be
 * repeated without harm: the answer then names the record that exists already.
 *
 * Spans in callbacks borrow for the call. At most OBSERVATION_CLIENT_REQUESTS_MAX are under
 * way.
 */
#ifndef APM2_OBSERVATION_CLIENT_H
#define APM2_OBSERVATION_CLIENT_H

#include "common/platform/os/loop.h"
#include "common/pure/base/err.h"
#include "common/pure/wire/wire.h"

#define OBSERVATION_CLIENT_TIMEOUT_MS 10000u
#define OBSERVATION_CLIENT_REQUESTS_MAX 256u

struct observation_client;

/* What to put. `kind` and `key` are names (feed_text_is_valid); key may be empty. */
struct observation {
    struct span space;
    struct span kind;
    struct span key;
    struct hash schema; /* zero: none */
    struct span payload;
    bool once; /* this node's newest of this space, kind and key, if it holds the same payload */
};

/* Empty ones let all pass. */
struct observation_filter {
    struct span space;
    struct span kind;
    struct span key;
};

/* Identifies a record on all nodes. */
struct observation_place {
    struct hash feed;
    uint64_t seq;
};

/* One record as listed; record.payload is what was put. */
struct observation_record {
    uint64_t cursor;
    struct hash feed;
    uint64_t held; /* enum feed_held */
    struct wire_feed_record record;
};

struct observation_client_events {
    void *context;
    /* nullptr: not interested. feed and seq are meaningful when err is APM_OK. `detail`: why not.
     */
    void (*put)(void *context, uint64_t request, enum apm_err err, const struct hash *feed,
                uint64_t seq);
    /* Once per record of a page, in order; then `page` ends it. */
    void (*record)(void *context, uint64_t request, const struct observation_record *observed);
    /* `next`: the cursor to go on from. `is_end`: nothing stood behind it just now. */
    void (*page)(void *context, uint64_t request, enum apm_err err, uint64_t next, bool is_end);
};

/* nullptr: no descriptors are left. */
struct observation_client *observation_client_new(void *zmq, struct loop *loop, const char *run_dir,
                                                  const struct observation_client_events *events);
void observation_client_destroy(struct observation_client **observe);

/* The request's number, or 0: nobody listens, or too many under way; no callback follows. */
uint64_t observation_client_put(struct observation_client *observe,
                                const struct observation *observation);
/* Records of all nodes after the cursor, oldest here first. limit 0: PAGE_RECORDS_MAX. */
uint64_t observation_client_list(struct observation_client *observe,
                                 const struct observation_filter *filter, uint64_t after,
                                 uint64_t limit);

/* Decodes one item of an observe_page. */
bool observation_record_decode(struct span bytes, struct observation_record *ret_observed);

#endif
