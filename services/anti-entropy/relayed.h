/*
 * relayed - reports and queries of clients, from their arrival to their answer.
 *
 * The keeper's thread judges them. A report that it admits is written like this node's own records.
 * A tenant may have as many requests and bytes under way as it leaves free for others.
 */
#ifndef APM2_ANTI_ENTROPY_RELAYED_H
#define APM2_ANTI_ENTROPY_RELAYED_H

#include "services/anti-entropy/keeper/keeper.h"
#include "services/anti-entropy/observation_writer.h"

#define RELAYED_MAX 4096u
#define RELAYED_BYTES_MAX (64u * MIB)
#define RELAYED_TENANTS 1024u

struct relayed {
    struct relayed_request *requests[RELAYED_MAX]; /* by ticket */
    uint32_t n_used;                               /* tickets from here on are free */
    uint64_t written[RELAYED_TENANTS]; /* by tenant: about how much of this node's share it takes */
};

void relayed_take(struct anti_entropy *entropy, const struct asker *asker, struct span frame);
/* The query `observations` of the local socket. */
void relayed_query(void *state, uint64_t ticket, struct span args);
void relayed_answer(struct anti_entropy *entropy, const struct note *note);
void relayed_carry(struct anti_entropy *entropy, const struct note *note);
/* From the writer. */
void relayed_settle(struct anti_entropy *entropy, uint64_t ticket, enum apm_err err,
                    const struct wire_observe_put_reply *reply);
/* So many bytes of the feed's history are being dropped. */
void relayed_forgive(struct anti_entropy *entropy, const struct feed *feed, uint64_t bytes);
void relayed_release(struct relayed *relayed);

#endif
