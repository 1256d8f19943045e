/*
 * shelf_load - brings older blocks from the store onto a shelf, for streams that are behind.
 *
 * One load is under way at a time. It replaces what the last one brought, with the block of one
 * record and about a MiB of those that follow.
 */
#ifndef APM2_SHELF_LOAD_H
#define APM2_SHELF_LOAD_H

#include "services/consensus/reads/reads.h"
#include "services/consensus/streams/shelf.h"

enum shelf_load_state { LOAD_IDLE, LOAD_RUNNING, LOAD_ENDED };

struct shelf_load {
    struct reads *reads; /* borrowed: its store, and its share of the node's time */

    struct shelf shelf;
    enum shelf_load_state state; /* the caller sets it back to LOAD_IDLE */
    char space[ID_BYTES_MAX + 1];
    uint64_t seq;
    enum apm_err err; /* LOAD_ENDED: the record is on the shelf, or why not */

    uint64_t next_height, next_seq; /* of the next row */
    bool is_broken;                 /* a row was unusable, and the rest is left */
};

/* Not while one is running (MUST). It may end at once. */
void shelf_load_begin(struct shelf_load *load, const char *space, uint64_t seq);

#endif
