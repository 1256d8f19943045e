/*
 * store - feeds in PostgreSQL (schemas/sql/0004_feeds.sql), and committed blocks read from
 * consensus's view.
 *
 * Two connections: `writer` holds this service's fence, `reader` serves peers and the local
 * socket. Nothing blocks. One transaction of batches is in flight and others queue. After a
 * lost connection the transaction runs again, which is harmless because every statement may
 * be repeated.
 *
 * Ownership: batches belong to the store from feed_store_put until their `done`. Rows are borrowed
 * for the callback. Limits: STORE_READS_MAX reads; STORE_QUEUE_BYTES_MAX waiting, which
 * callers respect by asking feed_store_has_room.
 */
#ifndef APM2_ANTI_ENTROPY_STORE_H
#define APM2_ANTI_ENTROPY_STORE_H

#include "common/platform/ledger/query/ledger_floor.h"
#include "common/platform/ledger/query/ledger_view.h"
#include "common/platform/os/loop.h"
#include "common/pure/ledger/ledger.h"
#include "services/anti-entropy/store/batch.h"

#define STORE_READS_MAX 256u
#define STORE_QUEUE_BYTES_MAX (16u * MIB)

struct feed_store;

struct store_config {
    const char *conninfo;
    const char *node;
    struct hash chain; /* a database of another chain is refused (GENESIS) */
    uint64_t seed;
    uint64_t leap; /* random: see feed_store_knows_cursor */
    struct loop *loop;
};

struct store_events {
    void *context;
    void (*feed)(void *context, const struct stored_feed *feed); /* at the start, each */
    void (*loaded)(void *context);
    /* FENCED, SCHEMA_VERSION, CONFIG, DENIED, GENESIS, CORRUPT. Final. */
    void (*failed)(void *context, enum apm_err err, const char *detail);
};

/* Loads by itself; batches and reads only after `loaded`. Borrows the config's strings. */
struct feed_store *feed_store_new(const struct store_config *config,
                                  const struct store_events *events);
void feed_store_destroy(struct feed_store **store);
bool feed_store_is_loaded(const struct feed_store *store);
bool feed_store_is_up(const struct feed_store *store);
const char *feed_store_detail(const struct feed_store *store);
/* See db_group_finding. */
const struct db_finding *feed_store_finding(const struct feed_store *store);

/* ---- writes ---- */

bool feed_store_has_room(const struct feed_store *store);
bool feed_store_is_idle(const struct feed_store *store);
/* Takes it. A feed has one batch at most on its way, or several in their order. */
void feed_store_put(struct feed_store *store, struct batch *batch);
/* The epoch under which this process writes. */
uint64_t feed_store_fence(const struct feed_store *store);

/* ---- reads: BUSY or DB_UNREACHABLE at once, and no callback then ---- */

/* One record as a reader gets it. */
struct store_record {
    uint64_t arrival;
    struct hash feed;
    uint64_t seq;
    uint64_t held;
    uint64_t hlc;
    struct span record;
};

/* `record` for each, then `done` once with how many; DB_UNREACHABLE: ask again. */
struct store_reader {
    void *context;
    void (*record)(void *context, const struct store_record *record);
    void (*done)(void *context, enum apm_err err, uint32_t n);
};

struct store_filter {
    uint64_t after; /* arrival */
    uint64_t limit;
    uint64_t max_bytes; /* the first always comes */
    struct span space, kind, key;
};

[[nodiscard]] enum apm_err feed_store_list(struct feed_store *store,
                                           const struct store_filter *filter,
                                           const struct store_reader *reader);
[[nodiscard]] enum apm_err feed_store_get(struct feed_store *store, const struct hash *feed,
                                          uint64_t seq, const struct store_reader *reader);
/* The newest of a feed under this kind and key. */
[[nodiscard]] enum apm_err feed_store_find_newest(struct feed_store *store, const struct hash *feed,
                                                  const struct store_filter *filter,
                                                  const struct store_reader *reader);
/* The last record or report of each object, and of once: its value: zeros if there is none. */
struct store_winner {
    struct hash id;
    uint64_t place;
    uint64_t content; /* the hash64 of its payload */
};
struct store_winner_reader {
    void *context;
    /* `winners` is nullptr unless `err` is OK. */
    void (*winners)(void *context, enum apm_err err, const struct store_winner *winners,
                    uint32_t n);
};
[[nodiscard]] enum apm_err feed_store_find_winners(struct feed_store *store,
                                                   const struct wire_feed_record *records,
                                                   uint32_t n,
                                                   const struct store_winner_reader *reader);
/* Every record up to this arrival is durable. */
uint64_t feed_store_arrived(const struct feed_store *store);
/* Records of telemetry up to this arrival may have been dropped or skipped. */
uint64_t feed_store_dropped(const struct feed_store *store);
void feed_store_note_dropped(struct feed_store *store, uint64_t arrival);
/* Arrivals leap at random with each start. A cursor from before a restore, or of another node, is
 * therefore the arrival of no record. False: feed_store_find_arrival has to tell. */
bool feed_store_knows_cursor(const struct feed_store *store, uint64_t cursor);
[[nodiscard]] enum apm_err feed_store_find_arrival(struct feed_store *store, uint64_t arrival,
                                                   const struct store_reader *reader);

/* Records from `from_seq` on, to the furthest head that max_bytes allow, or the next one.
 * `chunk` comes once: OK with records and head, NOT_FOUND, or DB_UNREACHABLE. */
struct store_chunk {
    uint64_t from_seq;
    uint64_t to_seq;
    struct span records;
    struct span head;
};
struct store_chunk_reader {
    void *context;
    void (*chunk)(void *context, enum apm_err err, const struct store_chunk *chunk);
    /* For an audit, otherwise NULL: why such a record is held. Then `chunk` gets CORRUPT if a
     * column beside a record is not what follows from the record. */
    enum feed_held (*held)(void *context, const struct wire_feed_record *record);
};
[[nodiscard]] enum apm_err feed_store_read_chunk(struct feed_store *store, const struct hash *feed,
                                                 uint64_t from_seq,
                                                 const struct store_chunk_reader *reader);

/* ---- committed blocks (block_v1) ---- */

struct store_block_reader {
    void *context;
    void (*block)(void *context, const struct ledger_view_block *block);
    void (*done)(void *context, enum apm_err err);
};
struct store_range {
    uint64_t from_height;
    uint64_t max_blocks;
    uint64_t max_bytes; /* the first always comes */
};
[[nodiscard]] enum apm_err feed_store_read_range(struct feed_store *store,
                                                 const struct store_range *range,
                                                 const struct store_block_reader *reader);

/* ---- the ledger (ledger_view.h) ---- */

/* One of them is called, once; its second argument is nullptr unless `err` is OK. */
struct store_ledger_reader {
    void *context;
    void (*points)(void *context, enum apm_err err, const struct ledger_view_points *points);
    void (*proven)(void *context, enum apm_err err, const struct ledger_view_proven *proven);
    void (*heads)(void *context, enum apm_err err, const struct ledger_view_heads *heads);
    void (*records)(void *context, enum apm_err err, const struct ledger_view_records *records);
    void (*bodies)(void *context, enum apm_err err, const struct ledger_view_bodies *bodies);
    void (*floor)(void *context, enum apm_err err, const uint64_t *height);
};
/* The height up to which the ledger is pruned. */
[[nodiscard]] enum apm_err feed_store_read_floor(struct feed_store *store,
                                                 const struct store_ledger_reader *reader);
/* As a ledger_query asks: 1..LEDGER_POINTS_MAX points. */
[[nodiscard]] enum apm_err feed_store_read_points(struct feed_store *store,
                                                  const struct wire_ledger_query *query,
                                                  const struct store_ledger_reader *reader);
[[nodiscard]] enum apm_err feed_store_read_proven(struct feed_store *store, uint64_t height,
                                                  const struct store_ledger_reader *reader);
/* Of all namespaces of `names`, after this height. The names are borrowed until the callback. */
[[nodiscard]] enum apm_err feed_store_read_heads(struct feed_store *store,
                                                 const struct ledger *names, uint64_t height,
                                                 const struct store_ledger_reader *reader);
[[nodiscard]] enum apm_err feed_store_read_block_records(struct feed_store *store,
                                                         struct span space, uint64_t height,
                                                         const struct store_ledger_reader *reader);
/* Are the blocks up to this height stored? */
[[nodiscard]] enum apm_err feed_store_read_bodies(struct feed_store *store, uint64_t height,
                                                  const struct store_ledger_reader *reader);

#endif
