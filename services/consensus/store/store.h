/*
 * store - the node's durable memory: safety record, blocks, and the results of committed
 * blocks.
 *
 * PostgreSQL behind three connections, so that writes of the safety record never queue behind
 * other rows or reads. Nothing here blocks: the node polls store_poll's descriptors and calls
 * store_ready, and again no later than store_deadline_ms. Callbacks come from store_ready
 * only. They may start new requests, but not destroy the store.
 *
 * The node never sees an unknown result (connection lost, server restarted, disk full): the
 * store reconnects, compares the safety row with the write, and completes or repeats it.
 * While the database is away there are no completions. `failed` is final: stop, with
 * apm_err_exit(err).
 *
 * Ownership: writes are copied during the call, rows are borrowed for the callback. Limits:
 * one persist and one commit in flight (the node merges what comes meanwhile), of
 * STORE_WRITE_BYTES_MAX; STORE_READS_MAX reads.
 *
 * With a journal a write is durable there first, and the database follows: see store_persist.c.
 *
 * Durability: `persisted` and `committed` both mean flushed to disk. The committed rows could
 * be rebuilt, but abandoned blocks are deleted on their strength, so a server that crashes
 * must not take them back.
 */
#ifndef APM2_STORE_H
#define APM2_STORE_H

#include <poll.h>

#include "common/platform/ledger/query/ledger_state.h"
#include "common/pure/base/err.h"
#include "common/pure/ledger/anchor.h"
#include "common/pure/wire/wire.h"

#define STORE_FDS_MAX 4u
#define STORE_READS_MAX 64u
#define STORE_WRITE_BYTES_MAX (64u * MIB)

struct journal;
struct loop;
struct store;

struct store_config {
    const char *conninfo;
    const char *node;        /* its name: application_name is apm2-consensus/<node> */
    struct hash chain;       /* a database of another chain is refused (GENESIS) */
    uint64_t timeout_ms;     /* longest silence of the server; default 10000 */
    uint64_t seed;           /* of the reconnect jitter */
    struct journal *journal; /* nullptr: none. The store closes it. */
};

struct store_events {
    void *context;
    void (*persisted)(void *context, uint64_t token);
    void (*committed)(void *context, uint64_t height); /* the batch's last */
    /* FENCED, SCHEMA_VERSION, CONFIG, GENESIS, CORRUPT. detail is for people. */
    void (*failed)(void *context, enum apm_err err, const char *detail);
};

/* Borrows the config's strings for its life. */
struct store *store_new(const struct store_config *config, const struct store_events *events);
void store_destroy(struct store **store);

size_t store_poll(const struct store *store, struct pollfd fds[STORE_FDS_MAX]);
void store_ready(struct store *store, uint64_t now_ms);
uint64_t store_deadline_ms(const struct store *store);

/* Does the polling by itself: a hook and the descriptors in the loop, which
 * outlives the store. The three above are then not for the caller. */
void store_attach(struct store *store, struct loop *loop);

/* False: it was not to be had, or a write to it failed. Votes then wait for the database. */
bool store_has_journal(const struct store *store);
/* The same, but not merely because a write takes long: only a start opens it again. */
bool store_has_lost_journal(const struct store *store);
/* Call it in every turn of the loop. The database takes over while a journal write hangs. */
void store_watch_journal(struct store *store, uint64_t now_ms);

/* For readyz: connected, fence held, schema in range. detail says why not. */
bool store_is_up(const struct store *store);
const char *store_detail(const struct store *store);
/* See db_group_finding. */
const struct db_finding *store_finding(const struct store *store);

/* A write has failed lately because the database's disk is full, and no commit has succeeded since.
 */
bool store_is_full(const struct store *store);
/* Room was made, so earlier failures say nothing any more. */
void store_forget_full(struct store *store);
/* While it is held, the store sends no blocks and no results, so that they do not take the room
 * that pruning needs. store_run and reads go on. */
void store_hold(struct store *store, bool is_held);

/* The epoch of the fence, for writes on another connection; 0 before the first connection. */
uint64_t store_fence(const struct store *store);

/* ---- the floor (ledger_floor.h) ---- */

/* Known once the loader has been told the safety record and goes on. Height 0: nothing is pruned.
 */
const struct anchor *store_floor(const struct store *store);
/* When this process learned of the present floor, on the monotonic clock. */
uint64_t store_floor_since_ms(const struct store *store);
/* The database has committed this floor. Rows below it may be deleted only after this call. */
void store_set_floor(struct store *store, const struct anchor *floor);

/* ---- size ---- */

/* Asks the database for its size, which store_size has a little later. False: it is away. */
bool store_measure(struct store *store);
struct store_size {
    uint64_t n_answers, bytes;
};
struct store_size store_size(const struct store *store);

/* ---- blocks ---- */

/* A block as received. To write: bundles.items, or bundles.raw as decoded. Read
 * back: bundles.raw; walk with blobs_next. */
struct store_block {
    struct hash id;
    struct rank rank;
    uint64_t height;
    struct hash parent;
    struct span proposal; /* the proposal message's bytes */
    struct blobs bundles; /* whole bundle records in the proposal's order */
};

/* A committed block, as stored. */
struct store_committed {
    struct store_block block;
    struct span proof;    /* commit_proof record; empty: committed as an ancestor */
    struct span outcomes; /* as given to store_commit */
    struct hash state_root;
    struct hash authority_root;
    struct hash ledger_root;
    uint64_t time_ms;
};

/* ---- start ---- */

struct store_safety {
    uint64_t counter; /* 0 and an empty record: nothing was ever written */
    struct hash instance;
    struct span record;
};

/* What the owner needs next to choose and load a saved state. */
struct store_step {
    enum store_step_kind {
        STORE_STEP_COMMITTED, /* the row of table `committed` at `height` */
        STORE_STEP_PIECE,     /* piece `number` of `state` */
        STORE_STEP_REPLAY,    /* it has chosen: the blocks above `height` */
        STORE_STEP_STOP,      /* it has given up, and is told nothing more */
    } kind;
    uint64_t height;
    struct hash state;
    uint32_t number;
};

/* After a lost connection `step` is asked again without an answer in between. */
struct store_chooser {
    void (*tip)(void *context, uint64_t height);
    /* The base first. One that cannot be read comes as an empty row. */
    void (*state)(void *context, const struct ledger_state *row, bool is_base);
    struct store_step (*step)(void *context);
    void (*committed)(void *context,
                      const struct ledger_committed *row); /* nullptr: there is none */
    void (*piece)(void *context, struct span piece);       /* empty: missing or unreadable */
};

/* What the node learns at its start, in this order. The proofs of epochs come by epoch. The
 * committed blocks come oldest first, from above the chosen state, a few MiB at a time, and the
 * loop runs in between. Then come the blocks above the tip, by rank. Any callback may be nullptr.
 */
struct store_loader {
    void *context;
    void (*safety)(void *context, const struct store_safety *safety);
    void (*epoch)(void *context, uint64_t epoch, struct span proof);
    const struct store_chooser *chooser; /* nullptr: the blocks come from height 1 */
    void (*committed)(void *context, const struct store_committed *row);
    void (*uncommitted)(void *context, const struct store_block *block);
    void (*loaded)(void *context);
};

/* Once, before any write. Waits for the database, begins again where it was when
 * the connection breaks. */
void store_load(struct store *store, const struct store_loader *loader);

/* ---- writes ---- */

struct store_write {
    uint64_t counter; /* of the record; above the stored one, or FENCED */
    struct hash instance;
    struct span record; /* encoded; empty = only blocks (an observer, catch-up) */
    const struct store_block *blocks;
    uint32_t n_blocks;   /* at most RANGE_BLOCKS_MAX; known ones are skipped */
    bool needs_database; /* the journal alone is not enough */
};

/* False while one is in flight, and while too much waits for the database. */
bool store_can_persist(const struct store *store);
void store_persist(struct store *store, const struct store_write *write, uint64_t token);

/* Why an epoch may begin: an epoch_proof record. One at a time; it is repeated until it is stored,
 * and nobody waits for it. Proofs between the epoch `after` and this one are removed: a recovery
 * has cut their history. */
bool store_can_put_epoch(const struct store *store);
void store_put_epoch(struct store *store, uint64_t after, uint64_t epoch, struct span proof);

/* The records one block added to a namespace. */
struct store_segment {
    struct span space;
    uint64_t first_seq;
    uint64_t n_records;
    struct hash chain;     /* after the last of them */
    struct hash tree_root; /* ditto */
};

struct store_commit_row {
    uint64_t height;
    struct hash block; /* persisted before */
    struct span proof; /* empty = committed as an ancestor */
    struct span outcomes;
    struct hash state_root;
    struct hash authority_root;
    struct hash ledger_root;
    uint64_t time_ms;
    const struct store_segment *segments;
    uint32_t n_segments;
    struct span bundles; /* ids in order, 32 bytes each */
    struct span anchor;  /* an anchor record; mostly empty */
};

/* Executed heights, ascending and dense. Blocks that lost at those heights are
 * deleted with it. Repeating rows that stand already is harmless. */
bool store_can_commit(const struct store *store);
void store_commit(struct store *store, const struct store_commit_row *rows, uint32_t n_rows);

/* One writing statement that the store has prepared, between the transactions of store_commit. It
 * has to be short, and to check the fence itself. `done` is called once: OK means durable. After an
 * error the outcome is unknown, and the store has to connect again, so wait before a repetition. */
typedef void store_ran(void *context, enum apm_err err, uint64_t n_changed);
bool store_can_run(const struct store *store);
void store_run(struct store *store, struct db_query query, store_ran *done, void *context);

/* ---- reads ---- */

/* `row` for each, ascending; then `done` once. Found nothing: done with NOT_FOUND.
 * DB_UNREACHABLE: connection lost meanwhile, ask again. PRUNED: the range begins at or below the
 * floor, and no row is told. */
struct store_reader {
    void *context;
    void (*row)(void *context, const struct store_committed *row);
    void (*done)(void *context, enum apm_err err);
};

struct store_range {
    uint64_t from_height;
    uint32_t max_blocks; /* at most RANGE_BLOCKS_MAX */
    size_t max_bytes;    /* of proposals and bundles; the first block always comes */
    bool is_outline;     /* without bundles and outcomes */
};

/* BUSY, DB_UNREACHABLE or PRUNED at once: no callback follows. */
[[nodiscard]] enum apm_err store_read_range(struct store *store, const struct store_range *range,
                                            const struct store_reader *reader);
/* A stored block by id, committed or not; proof and roots are empty if not. */
[[nodiscard]] enum apm_err store_read_block(struct store *store, const struct hash *id,
                                            const struct store_reader *reader);

/* Any other reading statement that the store has prepared. Fails at once as store_read_range. */
[[nodiscard]] enum apm_err store_ask(struct store *store, struct db_query query, db_done *done,
                                     void *context);

/* A block among the rows of a query of ledger_read.h. Borrows from them. */
void store_row(const struct db_rows *rows, uint32_t row, struct store_committed *ret_row);

/* What the database has not got yet is found at once: the block's proposal, empty if it is not
 * among that. Borrows until the store's next turn. */
struct span store_new_proposal(const struct store *store, const struct hash *id);

/* Where the namespaces of `names` stand after a stored height. `names` must not change until
 * `done`, which gets nullptr on failure. */
struct ledger;
struct ledger_view_heads;
struct store_heads_reader {
    void *context;
    const struct ledger *names;
    void (*done)(void *context, enum apm_err err, const struct ledger_view_heads *heads);
};
[[nodiscard]] enum apm_err store_read_heads(struct store *store, uint64_t height,
                                            const struct store_heads_reader *reader);

struct store_finder {
    void *context;
    /* NOT_FOUND: not in a committed and executed block of this node. index: the bundle's place in
     * the block, or the record's place among the block's records of its namespace. PRUNED: the
     * record lies below the floor. A bundle that lies there is NOT_FOUND. */
    void (*found)(void *context, enum apm_err err, uint64_t height, uint64_t index);
};

[[nodiscard]] enum apm_err store_find_bundle(struct store *store, const struct hash *bundle,
                                             const struct store_finder *finder);
[[nodiscard]] enum apm_err store_find_record(struct store *store, struct span space, uint64_t seq,
                                             const struct store_finder *finder);

#endif
