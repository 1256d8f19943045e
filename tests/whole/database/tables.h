/*
 * tables - the rows of a simulated database, and how to undo their changes.
 *
 * A cell holds a value in PostgreSQL's binary format, so that numbers sort like their bytes. A cell
 * without data is NULL. Cells are never changed or freed.
 */
#ifndef APM2_WHOLE_TABLES_H
#define APM2_WHOLE_TABLES_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

#define CELLS_MAX 17u

/* X(NAME, table, columns of the key, columns). A table without a key has at most one row. */
#define SQL_TABLES(X)                                                                              \
    X(FENCE, "fence WHERE service = 'apm2-consensus'", 0, "epoch, journal")                        \
    X(CHAIN, "chain", 0, "chain")                                                                  \
    X(SAFETY, "safety", 0, "counter, instance, record")                                            \
    X(BLOCK, "block", 1,                                                                           \
      "id, epoch, term, seq, height, parent, proposal, n_bundles, bundles, n_bytes")               \
    X(COMMITTED, "committed", 1,                                                                   \
      "height, block, proof, outcomes, state_root, authority_root, ledger_root, time_ms")          \
    X(SEGMENT, "segment", 2, "height, namespace, first_seq, n_records, chain, tree_root")          \
    X(BUNDLE, "bundle_index", 1, "bundle, height, position")                                       \
    X(NAMES, "name_index", 2, "height, bucket, first_height, block, postings")                     \
    X(EPOCH, "epoch_proof", 1, "epoch, proof")                                                     \
    X(STATE, "state", 1, "height, block, state, manifest, certificate")                            \
    X(BASE, "state_base", 0, "height, block, state, manifest, certificate, debts")                 \
    X(PIECE, "state_piece", 2, "state, number, bytes")                                             \
    X(ANCHOR, "ledger_anchor", 1, "height, anchor")                                                \
    X(RESERVE, "disk_reserve HAVING count(*) > 0", 0, "count(*)")                                  \
    X(FLOOR, "ledger_floor", 0, "height, anchor")                                                  \
    X(FEED_FENCE, "fence WHERE service = 'apm2-anti-entropy'", 0, "epoch, journal")                \
    X(FEED, "feed", 1,                                                                             \
      "feed, namespace, author, incarnation, size, root, frontier, head, hlc_max, bytes, floor, "  \
      "fork_at, standing")                                                                         \
    X(RECORD, "feed_record", 2,                                                                    \
      "feed, seq, namespace, kind, key, hlc, hash, record, held, arrival, object, place, "         \
      "replaces, content, name")                                                                   \
    X(HEAD, "feed_head", 2, "feed, size, root, head, frontier, anchored_ms")                       \
    X(ENTRY, "feed_state", 2, "key, layer, bucket, leaf, entry")                                   \
    X(NOTE, "feed_note", 1, "name, number, bytes")                                                 \
    X(CONFLICT, "feed_conflict", 1, "int8send(branch), object, lost_ms, entry")                    \
    X(FORK, "feed_fork", 1, "feed, found_ms, ours, theirs")

#define SQL_TABLE_ENUM(name, table, n_key, columns) T_##name,
enum sql_table { SQL_TABLES(SQL_TABLE_ENUM) T_END };

/* The columns of block, committed, segment, name_index, and the two tables of states. */
enum {
    B_ID,
    B_EPOCH,
    B_TERM,
    B_SEQ,
    B_HEIGHT,
    B_PARENT,
    B_PROPOSAL,
    B_N_BUNDLES,
    B_BUNDLES,
    B_N_BYTES
};
enum {
    C_HEIGHT,
    C_BLOCK,
    C_PROOF,
    C_OUTCOMES,
    C_STATE_ROOT,
    C_AUTHORITY_ROOT,
    C_LEDGER_ROOT,
    C_TIME
};
enum { G_HEIGHT, G_SPACE, G_FIRST, G_N_RECORDS, G_CHAIN, G_TREE_ROOT };
enum { I_HEIGHT, I_BUCKET, I_FIRST, I_BLOCK, I_POSTINGS };
enum { S_HEIGHT, S_BLOCK, S_STATE, S_MANIFEST, S_CERTIFICATE, S_DEBTS };

/* The columns of feed, feed_record, feed_head, feed_state, feed_note and feed_conflict. */
enum {
    FEED_ID,
    FEED_SPACE,
    FEED_AUTHOR,
    FEED_INCARNATION,
    FEED_SIZE,
    FEED_ROOT,
    FEED_FRONTIER,
    FEED_HEAD,
    FEED_HLC,
    FEED_BYTES,
    FEED_FLOOR,
    FEED_FORK_AT,
    FEED_STANDING
};
enum {
    R_FEED,
    R_SEQ,
    R_SPACE,
    R_KIND,
    R_KEY,
    R_HLC,
    R_HASH,
    R_RECORD,
    R_HELD,
    R_ARRIVAL,
    R_OBJECT,
    R_PLACE,
    R_REPLACES,
    R_CONTENT,
    R_NAME,
    R_END
};
enum { H_FEED, H_SIZE, H_ROOT, H_HEAD, H_FRONTIER, H_ANCHORED };
enum { E_KEY, E_LAYER, E_BUCKET, E_LEAF, E_BYTES };
enum { N_NAME, N_NUMBER, N_BYTES };
enum { K_BRANCH, K_OBJECT, K_LOST, K_ENTRY };
/* The values of feed_state.layer. */
enum { LIVE_LAYER = 1, DRAFT_LAYER, ANCHORED_LAYER };

struct tuple {
    uint32_t n;
    struct span at[CELLS_MAX];
};

#define TUPLE(...)                                                                                 \
    (&(struct tuple){sizeof((struct span[]){__VA_ARGS__}) / sizeof(struct span), {__VA_ARGS__}})
#define NULL_CELL span_of(nullptr, 0)
#define TEXT_CELL(literal) span_of(literal, sizeof(literal) - 1)

struct tables {
    struct tuples {
        uint32_t n;
        const struct tuple **list; /* in the order of their keys */
    } of[T_END];
    struct undo *undo;  /* of the open transaction; NULL: it has written nothing */
    uint64_t n_changes; /* of rows, ever */
};

/* The table may not change meanwhile. */
#define EACH_ROW(row, tuples)                                                                      \
    for (const struct tuple *const *row = (tuples).list; row != (tuples).list + (tuples).n; row++)

struct span cell_of(uint64_t number);
struct span cell_copy(struct span bytes);
uint64_t cell_number(struct span cell);
/* By their first `n` cells. */
int cells_cmp(const struct span *a, const struct span *b, uint32_t n);
/* For an array parameter. Start with *cursor = 0; returns false after the last element. */
bool cell_next(struct span array, size_t *cursor, struct span *ret_element);

/* As the migrations leave them. */
struct tables *tables_new(void);
/* `key` has as many cells as the table's key. NULL: there is no such row. */
const struct tuple *tables_find(const struct tables *tables, enum sql_table table,
                                const struct span *key);
/* The place of the first row whose key is not below this one. */
uint32_t tables_place(const struct tables *tables, enum sql_table table, const struct span *key);
/* For feed_record and feed_head: a feed's rows with numbers from `first` to `last`. The list is
 * valid until the table changes. */
struct tuples tables_range(const struct tables *tables, enum sql_table table, struct span feed,
                           uint64_t first, uint64_t last);
/* Adds a copy of the row, or replaces the one with its key. */
void tables_store(struct tables *tables, enum sql_table table, const struct tuple *row);
void tables_delete(struct tables *tables, enum sql_table table, const struct tuple *row);
void tables_keep(struct tables *tables);
/* Makes one list of two, so that they are committed or rolled back together. */
struct undo *tables_join_undo(struct undo *newer, struct undo *older);
/* Back to an earlier value of `undo`. */
void tables_roll_back(struct tables *tables, const struct undo *savepoint);

/* The first number in the table's last row, such as the newest height. 0 if it is empty. */
uint64_t tables_last(const struct tables *tables, enum sql_table table);

#endif
