/*
 * outbox - bundles out to the other validators.
 *
 * The node that takes a bundle from a client sends its body once to every validator that is not
 * known to have it, as fast as each of them takes it. A validator that was away, or whose
 * queue was full, learns of the ids later: what still waits after half a stall timeout is
 * offered by its id, and a peer that lacks it asks for the body.
 *
 * Renewals, and small bundles whose key has no other, go with the votes as far as a small allowance
 * lasts, so that they overtake large bodies on a narrow line.
 *
 * The outbox names what is to be sent, in order, and how far each validator has been served.
 * It holds no bodies: they stay in the mempool, and what is committed meanwhile is not sent.
 */
#ifndef APM2_OUTBOX_H
#define APM2_OUTBOX_H

#include "common/pure/base/bucket.h"
#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/roster/roster.h"

/* Bodies per bundles message, by their bytes. */
#define BODIES_BYTES (512u * KIB)
/* A message and the one bundle that may overfill it. */
#define BODIES_ROOM_MIN (BODIES_BYTES + LARGE_BUNDLE_BYTES_MAX)

/* From this size on, a bundle is proposed only when a quorum holds it (PROPOSE 6). */
#define SPREAD_BYTES_MIN (32u * KIB)

struct outbox {
    /* Borrowed. */
    const struct roster *roster;
    const struct driver *driver;
    struct mempool *mempool;
    struct peers *peers;

    struct hash *ids;              /* a ring of MEMPOOL_BUNDLES_MAX */
    uint64_t end;                  /* as many were put in since the start */
    uint64_t next[VALIDATORS_MAX]; /* the first that this validator has not been sent */
    uint64_t next_small;           /* the first that has not had its chance to overtake */
    struct bucket renewal_bytes, small_bytes; /* that may overtake */
    uint64_t paced_until_ms;                  /* behind a backlog, nothing new is sent before */
    struct span spans[BLOCK_BUNDLES_MAX];     /* scratch: the bodies of one message */
};

void outbox_start(struct outbox *outbox);
/* All zero is fine too. */
void outbox_stop(struct outbox *outbox);
/* The peer at place i stood at was[i] before; VALIDATORS_MAX: it is new. */
void outbox_renumber(struct outbox *outbox, const uint32_t was[VALIDATORS_MAX]);

void outbox_put(struct outbox *outbox, const struct hash *id);
/* A large bundle has entered the mempool: notes who has said already that it holds it. */
void outbox_begin_spreading(struct outbox *outbox, const struct mempool_item *item);
/* Frees the large bundles that a quorum holds by now. */
void outbox_end_spreading(struct outbox *outbox);

/* Sends those of the bodies that are here, as far as the validator's queue has room; it asks again
 * for the rest. A body that it was sent before goes again only if it `is_lost` (RESEND 2). */
void outbox_answer(struct outbox *outbox, uint32_t to, struct span ids, bool is_lost);
/* The end of a turn: offers what is old, and sends what is new. */
void outbox_turn(struct outbox *outbox, uint64_t now_ms);
/* When it wants the next turn because something could not be sent yet. */
uint64_t outbox_deadline(const struct outbox *outbox, uint64_t now_ms);

#endif
