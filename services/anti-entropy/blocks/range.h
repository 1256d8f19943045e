/*
 * range - what each peer has asked for of the committed blocks, and what it may still get.
 *
 * A request is a few bytes and its answer megabytes, so each peer has a budget. What a read costs
 * is known only afterwards: the peer pays for it before its next read begins. Until then its
 * requests wait, because a dropped one would stall the asker and earn this node a strike.
 * All reads share one connection to the database. A peer has one read there at a time, so peers
 * take turns.
 */
#ifndef APM2_ANTI_ENTROPY_RANGE_H
#define APM2_ANTI_ENTROPY_RANGE_H

#include "common/pure/base/bucket.h"
#include "common/pure/wire/wire.h"
#include "services/anti-entropy/peers/peers.h"
#include "services/anti-entropy/store/store.h"

/* For each peer, and one second's worth at once. It pays for the three largest answers before the
 * asker calls them late. The bucket counts whole bytes per microsecond exactly. */
#define RANGE_BYTES_PER_S 64000000u
/* What counts beside the bytes: each read, even an empty one, and each block. */
#define RANGE_READ_BYTES (64u * KIB)
#define RANGE_BLOCK_BYTES KIB
/* An honest peer has no more open: three to catch up, and one for a repair. */
#define RANGE_WAITING_MAX 4u

/* Begins as zeros. */
struct range_line {
    struct bucket budget;
    uint64_t owed_bytes; /* for its last read */
    bool is_reading;
    uint32_t n_waiting;
    struct wire_range_request waiting[RANGE_WAITING_MAX]; /* oldest first */
};

struct range_server {
    /* Borrowed. */
    struct data_peers *peers;
    struct feed_store *store;

    struct range_line ranges[VALIDATORS_MAX];
};

/* Begins the reads whose time has come. */
void range_turn(struct range_server *server, uint64_t now_ms);
uint64_t range_deadline_ms(const struct range_server *server);

void range_on_range_request(struct range_server *server, uint32_t from,
                            const struct wire_range_request *message);

#endif
