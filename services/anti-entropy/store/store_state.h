/*
 * store_state - what the store's files share; nobody else includes it.
 *
 * store_pg.c holds the statements, the connections and the load; store_write.c writes on
 * `writer`, store_read.c and store_ledger.c read on `reader`.
 */
#ifndef APM2_ANTI_ENTROPY_STORE_STATE_H
#define APM2_ANTI_ENTROPY_STORE_STATE_H

#include "common/platform/db/db_group.h"
#include "services/anti-entropy/store/store.h"

enum store_statement {
    STORE_GET_FEEDS,
    STORE_GET_ARRIVED,
    STORE_HOLD_FENCE,
    STORE_PUT_FEED,
    STORE_PUT_RECORDS,
    STORE_PUT_HEAD,
    STORE_MARK_FORK,
    STORE_MEND_RECORDS,
    STORE_CUT_FEED,
    STORE_RESET_FEED,
    STORE_RETIRE,
    STORE_NOTE_GAP,
    STORE_FIND_ARRIVAL,
    STORE_LIST,
    STORE_GET,
    STORE_FIND_NEWEST,
    STORE_GET_WINNERS,
    STORE_GET_CHUNK,
    STORE_AUDIT_CHUNK,
    STORE_STATEMENTS,
};
extern const struct db_statement feed_store_statements[STORE_STATEMENTS];

/* Any read under way; which callback it has says its statement. */
struct read_slot {
    bool is_active;
    struct store_reader reader;
    struct store_chunk_reader chunk;
    struct store_block_reader blocks;
    struct store_ledger_reader ledger;
    struct store_winner_reader winners;
    uint64_t from_seq;
    const struct ledger *names;
};

struct feed_store {
    struct store_config config;
    struct store_events events;
    bool is_loading;
    bool is_loaded;

    struct db_group group;
    struct db *writer;
    struct db *reader;

    struct list queue; /* of batches, oldest first; the first n_sent of them are in flight */
    uint32_t n_sent;
    size_t queue_bytes;
    uint64_t next_arrival;  /* of the next batch */
    uint64_t least_arrival; /* the mark (db.h); 0 after a change that may lower it */
    uint64_t arrived;       /* all up to here are durable */
    bool is_fence_held;     /* what the server said in this transaction */
    uint64_t first_arrival; /* of this process */
    uint64_t dropped;
    struct db_array seqs, kinds, keys, hlcs, hashes, records, helds, arrivals; /* scratch */
    struct db_array objects, places, replaces, contents, names;

    struct read_slot reads[STORE_READS_MAX];
};

/* The columns of schemas/sql/0007_conflicts.sql. 0 stands for NULL. */
struct store_marks {
    uint64_t object, place, replaces, content, name;
};
struct store_marks feed_store_marks_of(const struct wire_feed_record *record, struct span bytes);

/* Sends a read, or says why not. `wanted` becomes the slot, which is the context of `done`. */
[[nodiscard]] enum apm_err feed_store_start_read(struct feed_store *store,
                                                 const struct read_slot *wanted,
                                                 struct db_query query, db_done *done);
/* What was wanted. The slot is free then, so that the callbacks may ask for more. */
struct read_slot feed_store_end_read(void *context);

/* The writer came up, or something was added: sends what waits. */
void write_resume(struct feed_store *store);
void write_init(struct feed_store *store);
void write_release(struct feed_store *store);

#endif
