/*
 * history_fetch - a peer as a history_source, for the thread that refills the ledger.
 *
 * Only the loop may use the bus. So the thread leaves one request at a time here and waits, and the
 * loop sends it and brings the answers. Each wakes the other with a descriptor.
 *
 * common/pure/fetch/README.md explains why this does not use the machine that catches up on blocks.
 */
#ifndef APM2_HISTORY_FETCH_H
#define APM2_HISTORY_FETCH_H

#include "common/platform/ledger/refill/history_source.h"
#include "common/platform/ledger/prune/ledger_prune.h"
#include "common/pure/fetch/inflow.h"

struct history_fetch;

/* Borrows the progress, to notice a cancellation. `silent` is from the attempt before.
 * nullptr: no descriptor is to be had. */
struct history_fetch *history_fetch_new(const struct prune_progress *progress, uint32_t n_faulty,
                                        uint64_t silent);
/* nullptr is fine. */
void history_fetch_destroy(struct history_fetch **fetch);

/* ---- for the thread ---- */

/* One source at a time. It fails with TIMED_OUT if it does not answer, and unless it is the last
 * resort, also if it is much slower than another peer. */
struct history_source history_fetch_from(struct history_fetch *fetch, uint32_t peer,
                                         bool is_last_resort);

/* ---- for the loop ---- */

/* Readable when there is a request to take. */
int history_fetch_fd(const struct history_fetch *fetch);
/* In every turn. `peers` are heard and know these messages. Nobody waits for the others. */
void history_fetch_watch(struct history_fetch *fetch, uint64_t peers, const struct inflow *inflow);
/* The peers that have let their last request run out. They get less time until they answer. */
uint64_t history_fetch_silent(const struct history_fetch *fetch);
/* Returns the peers to which the request is to be sent; 0 if there is none. */
uint64_t history_fetch_take(struct history_fetch *fetch, struct wire_history_request *ret_request);
void history_fetch_hear(struct history_fetch *fetch, uint32_t from,
                        const struct wire_history *answer);

#endif
