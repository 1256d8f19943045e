/*
 * ledger_state - the queries of saved states: manifests, certificates and the base
 * (schemas/sql/0011_states.sql).
 *
 * Nothing here does I/O: consensus sends the queries with db_send, and commands with
 * db_console_query. Reads use the views. `fence` is as in ledger_write.h, and each write may be
 * repeated. A query borrows the bytes of its arguments.
 */
#ifndef APM2_LEDGER_STATE_H
#define APM2_LEDGER_STATE_H

#include "common/platform/db/db.h"
#include "common/pure/state/state_manifest.h"

extern const struct db_statements ledger_state_statements;

/* As stored, and not checked: decode the manifest and verify the certificate before any use. */
struct ledger_state {
    uint64_t height;
    struct span manifest;
    struct span certificate;
    struct span debts; /* empty unless it is the base */
};

/* ---- reading ---- */

/* The newest few certified states, newest first. */
struct db_query ledger_state_list(void);
/* No row: there is no base. */
struct db_query ledger_state_base(void);
/* A row of those two. */
struct ledger_state ledger_state_of(const struct db_rows *rows, uint32_t row);

struct db_query ledger_state_piece(const struct hash *id, uint32_t number);
/* Empty: it is missing. */
struct span ledger_state_piece_of(const struct db_rows *rows);

/* What table `committed` has at the height of a state. It needs no row of `block`. */
struct ledger_committed {
    struct hash block;
    struct hash state_root;
    struct span proof;
};
struct db_query ledger_state_committed(uint64_t height);
/* False: nothing is committed at that height. */
bool ledger_state_committed_of(const struct db_rows *rows, struct ledger_committed *ret_committed);

/* ---- writing ---- */

/* Adds or replaces the row of a certified state, and removes the rows below `lowest_height`. */
struct db_query ledger_state_put(uint64_t fence, const struct state_manifest *manifest,
                                 struct span certificate, uint64_t lowest_height);

/* A new base takes all its pieces, in any number of transactions, and then ledger_state_put_base.
 * The base before is whole until then. */
struct db_query ledger_state_put_piece(uint64_t fence, const struct hash *id, uint32_t number,
                                       struct span piece);
/* Changes one row, or none if a piece is missing or the fence is lost. The base counts once
 * `committed` has the manifest's block at its height. */
struct db_query ledger_state_put_base(uint64_t fence, const struct state_manifest *manifest,
                                      struct span certificate, struct span debts);
/* Removes a few pieces that are not the base's. Repeat it until it changes no row. */
struct db_query ledger_state_sweep(uint64_t fence);

#endif
