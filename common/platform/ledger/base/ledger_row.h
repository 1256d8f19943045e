/*
 * ledger_row - the rows of the ledger's tables (schemas/sql/0001_consensus.sql).
 *
 * Spans are borrowed: from the result that was read, or from the caller that writes.
 */
#ifndef APM2_LEDGER_ROW_H
#define APM2_LEDGER_ROW_H

#include "common/pure/wire/wire.h"

/* A row of `committed` with its row of `block`, as block_v1 shows them. */
struct ledger_row {
    uint64_t height;
    struct hash block;
    struct span proposal;  /* empty: the body is missing */
    uint64_t block_height; /* this and the next two: as stored beside the body */
    struct hash parent;
    struct rank rank;
    uint64_t n_bundles;
    struct span bundles; /* msgpack bins one after the other */
    uint64_t n_bytes;    /* of proposal and bundles */
    struct span proof;   /* empty: committed as an ancestor */
    struct span outcomes;
    struct hash state_root;
    struct hash authority_root;
    struct hash ledger_root;
    uint64_t time_ms;
};

/* A row of `segment`: the records that one block added to one namespace. */
struct ledger_segment_row {
    uint64_t height;
    struct span space;
    uint64_t first_seq;
    uint64_t n_records;
    struct hash chain;
    struct hash tree_root;
};

/* A row of `bundle_index`. */
struct ledger_place {
    uint64_t height;
    uint64_t position;
    struct hash bundle;
};

#endif
