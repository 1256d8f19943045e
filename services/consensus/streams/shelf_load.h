/*
 * shelf_load - brings older blocks from the store onto a shelf, for streams that are behind.
 *
 * One load is under way at a time. It replaces what the last one brought, with the block of one
 * record and about a MiB of those that follow. For a filter of names or types, the index picks the
 * blocks that follow, and the reader skips the records in between.
 */
#ifndef APM2_SHELF_LOAD_H
#define APM2_SHELF_LOAD_H

#include "services/consensus/reads/reads.h"
#include "services/consensus/streams/name_index.h"
#include "services/consensus/streams/shelf.h"

enum shelf_load_state { LOAD_IDLE, LOAD_RUNNING, LOAD_ENDED };

struct shelf_load {
    struct reads *reads;      /* borrowed: its store, and its share of the node's time */
    struct name_index *index; /* borrowed */

    struct shelf shelf;
    enum shelf_load_state state; /* the caller sets it back to LOAD_IDLE */
    char space[ID_BYTES_MAX + 1];
    uint64_t seq;
    enum apm_err err; /* LOAD_ENDED: the record is on the shelf, or why not */

    uint64_t next_height, next_seq; /* of the next row */
    bool is_broken;                 /* a row was unusable, and the rest is left */

    struct stream_filter filter;
    struct name_search search;
    uint32_t n_fitted; /* so many picked blocks were within the bytes of the last such load */
    uint32_t n_gaps;
    struct shelf_gap {
        uint64_t first, end; /* the filter selects none of these records */
    } gaps[RANGE_BLOCKS_MAX + 1];
};

/* Not while one is running (MUST). It may end at once. */
void shelf_load_begin(struct shelf_load *load, const char *space, uint64_t seq,
                      const struct stream_filter *filter);
/* The position up to which the last load shows that this filter selects nothing from `seq` on. */
uint64_t shelf_load_skip(const struct shelf_load *load, const char *space, uint64_t seq,
                         const struct stream_filter *filter);

#endif
