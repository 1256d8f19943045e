/*
 * cache - one layer of the stored state as an entry_map, with reads and writes in batches.
 */
#ifndef APM2_ANTI_ENTROPY_CACHE_H
#define APM2_ANTI_ENTROPY_CACHE_H

#include "common/platform/os/buf.h"
#include "common/pure/observe/merge.h"
#include "services/anti-entropy/store/tables.h"

struct cache_cell;

/* The owner sets the first four members, and zeroes the rest. */
struct cache {
    struct tables *tables;
    enum layer layer;
    void (*changed)(void *context, struct span key); /* for values; once between two flushes */
    void *context;

    /* Called once, before the next read of the database, so that it can name more keys. */
    void (*read_ahead)(void *reader);
    void *reader;
    bool is_quiet;   /* `changed` is not called */
    uint64_t n_rows; /* of the layer, as far as they are flushed */
    bool touched[ENTRY_BUCKETS];
    /* Rows were read that do not match their leaves. */
    bool is_damaged;
    bool damaged_base[ENTRY_BUCKETS];

    struct cache_cell **chains, *dirty, *expected, *last_found;
    uint8_t seed[16];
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
/* No entry that was handed out is in use any more. Flushes and forgets if the cache is large. */
void cache_trim(struct cache *cache);
/* Also what was not flushed. */
void cache_forget(struct cache *cache);

/* Appends a message or record. */
void buf_wire(struct buf *buf, enum wire_id id, const void *message);

#endif
