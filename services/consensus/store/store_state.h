/*
 * store_state - what the store's files share; nobody else includes it.
 *
 * Three connections, so that none waits for another: store_persist.c writes on `writer`,
 * store_commit.c and store_run.c on `projector`, store_read.c and store_load.c read on `reader`.
 * store_pg.c owns the connections. The SQL for blocks is in common/platform/ledger.
 */
#ifndef APM2_STORE_STATE_H
#define APM2_STORE_STATE_H

#include "common/platform/db/db_group.h"
#include "common/platform/ledger/query/ledger_floor.h"
#include "common/platform/ledger/query/ledger_read.h"
#include "common/platform/ledger/query/ledger_view.h"
#include "common/platform/ledger/query/ledger_write.h"
#include "common/platform/os/buf.h"
#include "services/consensus/store/lot.h"
#include "services/consensus/store/store.h"

/* Indices into the table of statements in store_pg.c. */
enum store_statement {
    STORE_GET_SAFETY,
    STORE_HOLD_FENCE,
    STORE_SEE_FENCE,
    STORE_WAIT_OUT,
    STORE_CLAIM,
    STORE_SET_SAFETY,
    STORE_MEASURE,
    STORE_STATEMENTS,
};

/* ---- writes that the database lacks ---- */

/* How long a journaled write counts after the fence was last found ours, and how long the next
 * owner waits for that. */
#define FENCE_MS 3000u
/* A write to the journal that takes longer hangs. */
#define JOURNAL_HANGS_MS 1000u

/* The owner's write, and the lots on their way to the database. */
struct persist {
    struct journal *journal; /* nullptr: there is none */
    bool is_journal_lost;    /* it takes no more */
    bool is_journal_hung;
    uint64_t journal_ms; /* when its write under way began; 0: there is none */
    bool is_active;
    uint64_t token;
    uint64_t n_writes;   /* numbers them */
    bool needs_database; /* the active one */
    bool is_journaled;   /* ditto */
    struct lot lots[2];  /* one is filled while the other is on its way */
    uint32_t filling;    /* which */
    uint64_t settled;    /* the database has all writes up to this number */
    uint64_t wanted;     /* somebody waits until it has this one */
    uint64_t sent_ms;    /* the transaction under way */
    uint64_t fence_ms;   /* when the last one that found the fence ours was sent */
    struct hash id;      /* journal_identity; zero: there is none */
    bool is_claiming;    /* the next transaction writes it into the fence's row */
    /* What the server said so far in this transaction. */
    bool is_fence_held;
    bool is_record_set;
    bool is_refused; /* by the guard: the row is ours, or we are fenced */
};

/* ---- the projection in flight ---- */

struct commit {
    bool is_active;
    bool is_sent; /* on the projector as it is connected now */
    uint64_t first_height;
    uint64_t last_height;
    uint64_t after;     /* the write that brings its blocks into the database */
    bool is_fence_held; /* what the server said so far in this transaction */
    uint64_t n_stored;
    bool may_repeat;    /* the batch has a bundle or a height that was committed before */
    bool is_index_calm; /* on this connection, the last bundles that were put had no rows yet */
    struct ledger_batch batch;
};

/* ---- the statement of store_run in flight ---- */

struct side_write {
    store_ran *done; /* nullptr: there is none */
    void *context;
    enum apm_err err;
    uint64_t n_changed;
};

/* ---- the epoch's proof in flight ---- */

struct epoch_write {
    bool is_active;
    uint64_t after, epoch;
    struct buf proof;
};

/* ---- reads ---- */

struct read_slot {
    bool is_active;
    const struct store *store;
    uint64_t from_height; /* of a range; else 0 */
    /* Of a record that is looked for; else the name is empty. */
    char space[ID_BYTES_MAX + 1];
    uint64_t seq;
    struct store_reader reader;
    struct store_finder finder;
    struct store_heads_reader heads;
    db_done *done; /* of store_ask */
    void *context;
};

enum load_phase {
    LOAD_NONE,
    /* on the writer */
    LOAD_CHAIN,
    LOAD_JOURNAL, /* what it has goes to the database */
    LOAD_SAFETY,
    /* on the reader */
    LOAD_EPOCHS,
    LOAD_TIP,
    LOAD_BASE,
    LOAD_STATES,
    LOAD_CHOICE,
    LOAD_COMMITTED,
    LOAD_UNCOMMITTED,
    LOAD_DONE,
};

struct load {
    enum load_phase phase;
    struct store_loader loader;
    uint64_t next_epoch;  /* EPOCHS */
    uint64_t next_height; /* COMMITTED */
    struct rank after;    /* UNCOMMITTED: the last one told */
    struct hash after_id;
};

struct store {
    struct store_config config;
    struct store_events events;
    struct loop *loop; /* that watches the journal, or nullptr */

    struct db_group group;
    struct db *writer;
    struct db *projector;
    struct db *reader;

    struct persist persist;
    struct commit commit;
    struct side_write side;
    struct epoch_write epoch;
    struct read_slot reads[STORE_READS_MAX];
    struct load load;
    struct anchor floor;
    uint64_t floor_since_ms;
    /* The marks (db.h) of the safety record and of the ledger. */
    uint64_t least_counter, least_height;
    struct store_size size;
    uint64_t full_until_ms;
    bool is_held;
    bool is_lot_held; /* the writer would have sent one */
};

/* The connections came up; what waits for them goes on. */
void persist_resume(struct store *store);
/* Sends to the database what it lacks up to that write. */
void persist_want(struct store *store, uint64_t number);
/* The journal's descriptor is readable. */
void persist_on_journal(struct store *store);
/* Sends a part of what the journal has. False: the database has all of it. */
bool persist_replay(struct store *store);
/* Writes down whose journal goes with the fence now. */
void persist_claim(struct store *store);
void commit_resume(struct store *store);
void load_resume(struct store *store);
void epoch_resume(struct store *store);

void persist_init(struct store *store);
void persist_release(struct store *store);

#endif
