/*
 * commit_log - committed blocks that are not in the database yet. committer.h moves them on.
 *
 * A ring of blocks that wait for execution, and the executed rows that the store has not
 * taken yet. Owns the bytes of both and a reference to each body. Limits: COMMIT_LOG_MAX of
 * each.
 */
#ifndef APM2_COMMIT_LOG_H
#define APM2_COMMIT_LOG_H

#include "services/consensus/core/core.h"
#include "services/consensus/mempool/body.h"
#include "services/consensus/replica/replica.h"
#include "services/consensus/store/store.h"

#define COMMIT_LOG_MAX 1024u
/* Beyond this many blocks or bytes, the node accepts only answers to its own requests from
 * peers. Some ranges below it, so that a node that catches up fetches the next ones while these are
 * written; and some below the limit, for those that are under way. */
#define COMMIT_LOG_BUSY 512u
#define COMMIT_LOG_BUSY_BYTES (32u * MIB)
/* DURABILITY 9: how far a block that gets our vote may stand above the last commit in the database.
 * The rest of the core's window is for the blocks that commit it after a start. */
#define UNRECORDED_BLOCKS_MAX (CHAIN_WINDOW - 4u)

/* Executed rows handed to the store at a time. While it is busy they are collected here. */
#define ROWS_BATCH 512u
#define ROWS_BATCH_BYTES (1u * MIB) /* of outcomes; the rows up to the next proof may have more */

struct commit_entry {
    struct hash id;
    struct wire_header header;
    uint64_t height;
    uint8_t *proposal;
    size_t proposal_size;
    struct span ids;
    uint32_t n_bundles;
    struct body **bodies; /* n_bundles of them; nullptr where still missing */
    uint32_t n_missing;
    bool is_stored;
    bool is_storing; /* in the write in flight */
    uint8_t *proof;  /* commit_proof record, nullptr = committed as an ancestor */
    size_t proof_size;
    uint64_t committed_ms;
};

/* Finds a bundle's place among the ids of a block. False: the block does not have it. */
static inline bool block_ids_find(struct span ids, const struct hash *bundle, size_t *ret_index)
{
    const struct hash *list = (const struct hash *)ids.data;

    for (size_t i = 0; i < ids.size / sizeof(*list); i++) {
        if (hash_eq(&list[i], bundle)) {
            *ret_index = i;
            return true;
        }
    }
    return false;
}

/* The rows of an executed block for the store (executed_row.c). */
struct executed_row {
    struct store_commit_row row;
    struct span codes;     /* one for each event */
    uint64_t *revisions;   /* likewise; owned */
    uint32_t *first_codes; /* where each bundle's codes begin, and the last ones end; owned */
    uint8_t *bytes;        /* what the spans point into, owned */
    uint8_t *anchor;       /* likewise; mostly nullptr */
};

void executed_row_init(struct executed_row *row, const struct commit_entry *entry,
                       const struct bundle_view *bundles, const struct executed *executed);
/* The row gets an anchor with the ledger's heads after its block. */
void executed_row_add_anchor(struct executed_row *row, const struct ledger *ledger);
/* The outcome has no leases, and borrows its codes from the row. False: the block does not have
 * the bundle. */
bool executed_row_outcome(const struct executed_row *row, const struct hash *bundle,
                          struct wire_outcome *ret_outcome);
void executed_row_release(struct executed_row *row);

struct commit_running {
    struct commit_entry entry;
    struct bundle_view *views;     /* nullptr: no block is being executed */
    const struct applied *applied; /* once its last part is done */
    uint64_t bytes;
    uint64_t spent_us;
};

/* See kept_outcomes.h. The rows have consecutive heights. */
struct kept_rows {
    struct kept_row *by_height[2048];
    uint64_t next_height, bytes;
    uint32_t n;
};

struct commit_log {
    struct commit_running running;
    struct commit_entry *entries; /* ring of COMMIT_LOG_MAX */
    uint32_t first, n;
    uint64_t bytes;            /* of what waits: proposals and bodies */
    struct executed_row *rows; /* COMMIT_LOG_MAX, oldest first */
    uint32_t n_rows, n_rows_sent;
    uint64_t executed_bytes;  /* of all proposals and bodies since the start */
    uint64_t recorded_height; /* of the newest row that the database has confirmed */
    struct kept_rows kept;
};

void commit_log_init(struct commit_log *log);
/* All zero is fine too. */
void commit_log_release(struct commit_log *log);

/* Nothing waits, is being executed or has rows that the store lacks. */
static inline bool commit_log_is_empty(const struct commit_log *log)
{
    return log->n == 0 && log->running.views == nullptr && log->n_rows == 0;
}

/* The i-th that waits, oldest first. */
static inline struct commit_entry *commit_log_at(const struct commit_log *log, uint32_t i)
{
    return &log->entries[(log->first + i) % COMMIT_LOG_MAX];
}

/* Execution waits for bundles of the oldest block. */
static inline bool commit_log_lacks_bodies(const struct commit_log *log)
{
    return log->n > 0 && commit_log_at(log, 0)->n_missing > 0;
}

static inline bool commit_log_is_busy(const struct commit_log *log)
{
    return log->n >= COMMIT_LOG_BUSY || log->bytes >= COMMIT_LOG_BUSY_BYTES;
}

static inline bool commit_log_allows_vote(const struct commit_log *log, uint64_t height)
{
    return height <= log->recorded_height + UNRECORDED_BLOCKS_MAX;
}

/* Of the newest executed blocks: their rows wait for a later one that has their proof. */
static inline uint32_t commit_log_n_unproven(const struct commit_log *log)
{
    uint32_t n = 0;

    while (n < log->n_rows && log->rows[log->n_rows - 1 - n].row.proof.size == 0)
        n++;
    return n;
}

/* How many of the executed rows go to the store next. They end with a proof, so that whoever reads
 * the ledger can check all of it. Only the root of an epoch may have none to wait for. */
static inline uint32_t commit_log_rows_due(const struct commit_log *log)
{
    uint64_t bytes = 0;
    uint32_t n = 0, n_proven = 0;

    while (n < log->n_rows && n < ROWS_BATCH && (n_proven == 0 || bytes < ROWS_BATCH_BYTES)) {
        const struct store_commit_row *row = &log->rows[n++].row;
        bytes += row->outcomes.size;
        n_proven = row->proof.size > 0 ? n : n_proven;
    }
    bool is_more_to_come = log->n > 0 || log->running.views != nullptr;
    return n_proven > 0 || (is_more_to_come && n < ROWS_BATCH) ? n_proven : n;
}

void commit_entry_release(struct commit_entry *entry);
/* Of its proposal and of the bodies that are here. */
uint64_t commit_entry_bytes(const struct commit_entry *entry);
/* nullptr: no such block waits. */
struct commit_entry *commit_log_find(const struct commit_log *log, uint64_t height);
struct commit_entry *commit_log_find_id(const struct commit_log *log, const struct hash *id);
/* Is the bundle in the block that is being executed, or in one of the next `n_blocks`? */
bool commit_log_will_execute(const struct commit_log *log, const struct hash *bundle,
                             uint32_t n_blocks);
/* Of outcomes that wait for the database. */
uint64_t commit_log_rows_bytes(const struct commit_log *log);
/* Of blocks that wait to be executed, and of outcomes that wait for the database. */
uint64_t commit_log_unwritten_bytes(const struct commit_log *log);

/* The oldest block is complete and durable, or its execution has begun. */
bool commit_log_can_execute(const struct commit_log *log);

#endif
