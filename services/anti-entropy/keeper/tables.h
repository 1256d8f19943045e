/*
 * tables - what the keeper asks of its database. Every call blocks.
 *
 * ../serve/tables_pg.c implements it for PostgreSQL, and tests/exchange in memory. A write opens a
 * transaction, which tables_commit ends. After the first failure all reads are empty and all writes
 * are lost, so nothing that was computed may be used unless tables_are_good.
 */
#ifndef APM2_KEEPER_TABLES_H
#define APM2_KEEPER_TABLES_H

#include "common/pure/observe/cut.h"

struct tables;

/* A read of LIVE or DRAFT gives the row of BASE where that layer has none. */
enum layer { LAYER_LIVE = 1, LAYER_DRAFT, LAYER_BASE };

struct table_row {
    struct span key;
    struct span bytes; /* of an entry: empty for a deletion */
    struct hash leaf;
    uint64_t number; /* of an entry its layer, unless the function says otherwise */
    uint64_t bucket;
};

struct table_rows {
    uint32_t n;
    struct table_row *at;
    void *owner;
};
void table_rows_release(struct table_rows *rows);

bool tables_are_good(const struct tables *tables);
void tables_commit(struct tables *tables);

/* ---- entries; a page has at least one row, and ends after about 256 KiB ---- */

struct table_rows tables_get(struct tables *tables, enum layer layer, const struct span *keys,
                             uint32_t n);
/* A page of the keys from `from` to below `to`. */
struct table_rows tables_scan(struct tables *tables, enum layer layer, struct span from,
                              struct span to);
/* All leaves, by bucket and key, without deletions. `number` is the size of key and entry. */
struct table_rows tables_leaves(struct tables *tables, enum layer layer, const uint32_t *buckets,
                                uint32_t n);
/* A page of BASE by bucket and key, after this key of the first bucket. */
struct table_rows tables_buckets(struct tables *tables, const uint32_t *buckets, uint32_t n,
                                 struct span after);
uint64_t tables_count_live(struct tables *tables);
void tables_put(struct tables *tables, enum layer layer, const struct table_row *rows, uint32_t n);
void tables_clear(struct tables *tables, enum layer layer);
/* Makes the bucket empty in DRAFT. */
void tables_blank(struct tables *tables, uint32_t bucket);
/* DRAFT becomes BASE, and LIVE is cleared. */
void tables_adopt(struct tables *tables, uint64_t number, struct span manifest);
struct table_rows tables_manifest(struct tables *tables);

/* ---- feeds ---- */

/* A page of the records above `after`, up to `last`. `number` is each one's. */
struct table_rows tables_records(struct tables *tables, const struct hash *feed, uint64_t after,
                                 uint64_t last);
/* The newest stored head of at most this size. */
struct table_rows tables_head(struct tables *tables, const struct hash *feed, uint64_t size);
/* The history up to here is anchored, and may be dropped in time. */
void tables_mark(struct tables *tables, const struct anchored *feed, uint64_t now_ms);
void tables_put_fork(struct tables *tables, const struct hash *feed, struct span ours,
                     struct span theirs, uint64_t now_ms);

/* ---- conflicts ---- */

/* Rows have the object as `key`, the lost entry, the branch as `bucket` and the time as `number`.
 * Of one branch the highest `leaf` counts. A branch that a stored record continues is left out.
 * Returns the new ones. */
struct table_rows tables_put_conflicts(struct tables *tables, const struct table_row *rows,
                                       uint32_t n);
void tables_end_conflicts(struct tables *tables, const uint64_t *branches, uint32_t n);

#endif
