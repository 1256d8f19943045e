/*
 * cache - one layer of the stored state as an entry_map, with reads and writes in batches.
 *
 * In the live layer, the key that is only RANGE_POSITION counts the other rows, so that a lost one
 * is noticed. Each flush brings this census up to date.
 */
#ifndef APM2_ANTI_ENTROPY_CACHE_H
#define APM2_ANTI_ENTROPY_CACHE_H

#include "common/platform/os/buf.h"
#include "common/platform/os/hash_table.h"
#include "common/pure/observe/merge.h"
#include "services/anti-entropy/store/tables.h"
#include "services/anti-entropy/merged/prefix_index.h"

struct cache_cell;

/* The owner sets the first group of members, and zeroes the rest. */
struct cache {
    struct tables *tables;
    enum layer layer;
    bool uses_rules_5;                               /* as in struct merge */
    void (*changed)(void *context, struct span key); /* for values; once in a slice */
    void *context;
    void (*pause)(void *pauser); /* between the pages of a scan or a walk; may be nullptr */
    void *pauser;

    /* Called once, before the next read of the database, so that it can name more keys. */
    void (*read_ahead)(void *reader);
    void *reader;
    int64_t *budget; /* of the slice under way, which pays for each query; nullptr: there is none */
    int32_t n_search_pages; /* read in this slice; lower it to allow more */
    bool is_quiet;          /* `changed` is not called */
    uint32_t n_dirty;       /* cells that the next flush writes */
    uint64_t n_rows;        /* of the layer, as far as they are flushed */
    bool touched[ENTRY_BUCKETS];
    /* Rows were read that do not match their leaves. */
    bool is_damaged;
    bool damaged_base[ENTRY_BUCKETS];

    struct hash_table cells;
    struct cache_cell *dirty, *expected, *last_found;
    struct prefix_index *index;
    bool has_unwritten_match; /* a dirty cell may be what a search looks for */
    size_t n_bytes;
    struct buf replaced; /* pointers to bytes that callers may still hold */
};

struct entry_map cache_map(struct cache *cache);
bool cache_get(void *cache, struct span key, struct wire_state_entry *ret_entry);
void cache_put(void *cache, struct span key, const struct wire_state_entry *entry);
/* Visits stored entries until `visit` returns false. */
typedef bool cache_visit(void *context, const struct table_row *row,
                         const struct wire_state_entry *entry);
void cache_scan(struct cache *cache, struct span from, struct span to, cache_visit *visit,
                void *context);
void cache_flush(struct cache *cache);
/* Ends a slice: no entry that was handed out is in use any more. Flushes and forgets if the cache
 * is large. */
void cache_trim(struct cache *cache);
/* Also what was not flushed. */
void cache_forget(struct cache *cache);

/* Appends a message or record. */
void buf_wire(struct buf *buf, enum wire_id id, const void *message);

#endif
