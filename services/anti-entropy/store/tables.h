/*
 * tables - what the worker thread asks of the database. Every call blocks.
 *
 * The files tables_*.c implement it for PostgreSQL, and the simulators in memory. A write opens a
 * transaction, which tables_commit ends. After the first failure all reads are empty and all writes
 * are lost, so nothing that was computed may be used unless tables_are_good.
 */
#ifndef APM2_ANTI_ENTROPY_TABLES_H
#define APM2_ANTI_ENTROPY_TABLES_H

#include "common/pure/observe/cut.h"

struct tables;

/* A read of LIVE or DRAFT gives the row of BASE where that layer has none. */
enum layer { LAYER_LIVE = 1, LAYER_DRAFT, LAYER_BASE };

struct table_row {
    struct span key;
    struct span bytes; /* of an entry: empty for a deletion */
    struct hash leaf;
    uint64_t number; /* of an entry its layer, unless the function says otherwise */
    uint64_t bucket; /* without meaning in a row of LIVE */
    uint32_t prefix; /* its index, from tables_scan_prefixes */
};

struct table_rows {
    uint32_t n;
    struct table_row *at;
    void *owner;
    bool has_more; /* a scan has ended because its page is full */
};
void table_rows_release(struct table_rows *rows);

/* Never returns nullptr: tables that could not connect have failed. Borrows the arguments. */
struct tables *tables_open(const char *conninfo, const char *program, const uint64_t *fence);
void tables_close(struct tables **tables);
void tables_fail(struct tables *tables, const char *why);
const char *tables_detail(const struct tables *tables);
bool tables_are_good(const struct tables *tables);
void tables_commit(struct tables *tables);

/* ---- entries; a page has at least one row, and ends after about 256 KiB ---- */

struct table_rows tables_get(struct tables *tables, enum layer layer, const struct span *keys,
                             uint32_t n);
/* A page of the keys from `from` to below `to`. */
struct table_rows tables_scan(struct tables *tables, enum layer layer, struct span from,
                              struct span to);
/* The keys that begin with `prefix`, from `from` on. */
struct table_prefix {
    struct span prefix, from;
};
/* One page, of one prefix after the other. */
struct table_rows tables_scan_prefixes(struct tables *tables, enum layer layer,
                                       const struct table_prefix *prefixes, uint32_t n);
/* All leaves, by bucket and key, without deletions. `number` is the size of key and entry. */
struct table_rows tables_leaves(struct tables *tables, enum layer layer, const uint32_t *buckets,
                                uint32_t n);
/* A page of BASE by bucket and key, after this key of the first bucket. */
struct table_rows tables_buckets(struct tables *tables, const uint32_t *buckets, uint32_t n,
                                 struct span after);
uint64_t tables_count_live(struct tables *tables);
void tables_put(struct tables *tables, enum layer layer, const struct table_row *rows, uint32_t n);
/* LIVE is empty from now on, and can be written anew. Its former rows are only hidden, so
 * tables_commit does nothing until tables_clear_page has deleted them all. */
void tables_hide_live(struct tables *tables);
/* Deletes the next rows of DRAFT, or the next hidden ones of LIVE. `after` begins empty. Returns
 * false if none was left. */
bool tables_clear_page(struct tables *tables, enum layer layer, struct entry_key *after);
/* Makes the bucket empty in DRAFT. */
void tables_blank(struct tables *tables, uint32_t bucket);
/* Hides LIVE, and begins to make DRAFT part of BASE. From now on, reads of entries and leaves
 * treat it as that, and tables_commit does nothing, until tables_adopt_page returns false. */
void tables_adopt(struct tables *tables, uint64_t number, struct span manifest);
/* Moves the next rows. `after` begins empty. */
bool tables_adopt_page(struct tables *tables, struct entry_key *after);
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

/* The newest forks: our head as `key`, theirs as `bytes`, the feed as `leaf`, and the time as
 * `number`. */
struct table_rows tables_forks(struct tables *tables);
/* The most recent authors: the name as `key`, and the bytes of its retired feeds as `number`. */
struct table_rows tables_authors(struct tables *tables);

/* ---- conflicts ---- */

/* Rows have the object as `key`, the lost entry, the branch as `bucket` and the time as `number`.
 * Of one branch the highest `leaf` counts. A branch that a stored record continues is left out.
 * Returns the new ones. */
struct table_rows tables_put_conflicts(struct tables *tables, const struct table_row *rows,
                                       uint32_t n);
/* Returns those that were listed. */
struct table_rows tables_end_conflicts(struct tables *tables, const uint64_t *branches, uint32_t n);
/* At most `limit` objects, as `key`, from `from` to below `to` that have lost a value since then.
 */
struct table_rows tables_conflict_objects(struct tables *tables, struct span from, struct span to,
                                          uint64_t since_ms, uint32_t limit);
/* The object's lost entries as `bytes`, the newest first. */
struct table_rows tables_conflict_sides(struct tables *tables, struct span object,
                                        uint64_t since_ms);

/* ---- retention ---- */

struct floor_rule {
    uint64_t settled_ms;       /* what was anchored later always stays */
    uint64_t expired_ms;       /* what was anchored until then may go */
    uint64_t author_bytes_max; /* and so may the history of an author that has more */
};
/* Raises the floor of one telemetry feed to the oldest marked head that the rule lets go. The row,
 * if there is one, has the feed as `leaf`, the head as `bytes`, its edge as `key`, and the highest
 * dropped arrival as `number`. */
struct table_rows tables_raise_floor(struct tables *tables, struct floor_rule rule);
/* Deletes some records below the floor of one feed. Returns false if there are none. */
bool tables_drop_records(struct tables *tables, struct hash *ret_feed, uint64_t *ret_bytes);
/* Deletes retired feeds without records, and conflicts from before that time. */
void tables_sweep(struct tables *tables, uint64_t conflicts_before_ms);
/* Outside a transaction. Does nothing if the tables are large, or if another user owns them. */
void tables_vacuum(struct tables *tables);

/* ---- the messages of a backup, as `bytes` with their `number` ---- */

struct table_rows tables_import_page(struct tables *tables);
/* The one message that follows this number. */
struct table_rows tables_import_next(struct tables *tables, uint64_t after);
void tables_import_done(struct tables *tables, uint64_t last);

#endif
