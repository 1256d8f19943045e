/*
 * ledger_view - the queries with which other services than consensus read the ledger, through its
 * versioned views, and their results.
 *
 * Nothing here does I/O: the caller sends a query on its own connection, and gives the rows to the
 * function of the same name with `_of`. Spans borrow from the rows. What is not stored comes back
 * as zeros and empty spans.
 */
#ifndef APM2_LEDGER_VIEW_H
#define APM2_LEDGER_VIEW_H

#include "common/platform/db/db.h"
#include "common/pure/ledger/ledger.h"
#include "common/pure/wire/wire.h"

/* ---- block_v1 and segment_v1 ---- */

extern const struct db_statements ledger_view_statements;

/* Committed blocks by height; the first comes whatever its size. There are none while a repair
 * withholds them (ledger_withhold.h), nor from a height at or below the floor (ledger_floor.h). */
struct ledger_view_block {
    uint64_t height;
    struct span proposal;
    uint32_t n_bundles;
    struct span bundles; /* encoded bins, as in blobs.raw */
    struct span proof;   /* empty: committed as an ancestor */
};
struct db_query ledger_view_blocks(uint64_t from_height, uint64_t max_blocks, uint64_t max_bytes);
struct ledger_view_block ledger_view_block_of(const struct db_rows *rows, uint32_t row);

/* A namespace's hash chain at 1 to LEDGER_POINTS_MAX evenly spaced heights. */
struct ledger_view_points {
    uint64_t top;   /* the newest height here */
    uint64_t high;  /* of the last point */
    uint64_t floor; /* points below it mean nothing */
    uint64_t n_records;
    uint32_t n;
    struct hash chains[LEDGER_POINTS_MAX];
};
struct db_query ledger_view_points(const struct wire_ledger_query *query);
struct ledger_view_points ledger_view_points_of(const struct db_rows *rows);

/* The newest committed block up to a height that has a proof of its own. */
struct ledger_view_proven {
    struct span proposal;
    struct span proof;
};
struct db_query ledger_view_proven(uint64_t height);
struct ledger_view_proven ledger_view_proven_of(const struct db_rows *rows);

/* Where each namespace of `names` stands after a height at or above the floor. */
struct ledger_view_heads {
    struct hash authority_root, ledger_root;
    uint32_t n;
    struct ledger_position at[NAMESPACES_MAX];
};
/* This one statement, which consensus sends too. */
extern const struct db_statements ledger_view_heads_statements;
/* The query borrows from `ret_scratch`, which the caller releases once it is sent. */
struct db_query ledger_view_heads(const struct ledger *names, uint64_t height,
                                  struct db_array *ret_scratch);
void ledger_view_heads_of(const struct db_rows *rows, const struct ledger *names,
                          struct ledger_view_heads *ret_heads);

/* What the records that one block added to a namespace are computed from. */
struct ledger_view_records {
    uint64_t first_seq; /* of its records in the namespace */
    uint64_t n_bundles;
    struct span bundles; /* encoded bins, as in blobs.raw */
    struct span outcomes;
    uint64_t floor; /* the rest means nothing for a block up to it */
};
struct db_query ledger_view_records(struct span space, uint64_t height);
struct ledger_view_records ledger_view_records_of(const struct db_rows *rows);

/* Whether the bodies of committed blocks are stored, by a sample of evenly spaced heights. */
struct ledger_view_bodies {
    uint64_t missing;  /* the lowest of the heights looked at whose block is not stored; 0: none */
    struct hash block; /* what was committed at the last of them */
    struct span proposal; /* what is stored of it */
    uint64_t floor;       /* only heights above it are looked at */
};
struct db_query ledger_view_bodies(uint64_t height);
struct ledger_view_bodies ledger_view_bodies_of(const struct db_rows *rows);

/* ---- epoch_v1 ---- */

extern const struct db_statements ledger_view_epoch_statements;

/* The epoch_proof records of all later epochs, oldest first. */
struct db_query ledger_view_epochs(uint64_t after_epoch);
struct span ledger_view_epoch_of(const struct db_rows *rows, uint32_t row);

#endif
