/*
 * ledger_import - takes a ledger from a file into a node's database, if the node's own is damaged
 * or shorter.
 *
 * The file is read twice: first to see that it is whole, then into the database, where all of it is
 * verified as `ledger verify-chain` does, before anything is final. So whoever wrote it need not be
 * trusted. The signer's record and the database's safety record stay as they are.
 */
#ifndef APM2_LEDGER_IMPORT_H
#define APM2_LEDGER_IMPORT_H

#include "common/platform/keys/genesis.h"
#include "common/platform/ledger/file/ledger_file.h"
#include "common/platform/ledger/scan/ledger_scan.h"

/* The name under which a node looks for one in its data directory. */
#define LEDGER_FILE_NAME "ledger.db"
/* Beside it after an import: the commit proof of the file's last block. The import leaves the last
 * blocks to consensus, which commits them by this proof even if no other node has one. */
#define LEDGER_PROOF_NAME "ledger.proof"

struct ledger_import {
    const char *path;
    const struct genesis *genesis;
    const struct db_console_setup *database;
    uint64_t keep_height; /* ledger_repair: another node has all blocks above this one */
    bool is_dead_branch;  /* ledger_repair: all blocks go, intact as they are */
    uint64_t good_epoch;  /* with them go the proofs after this epoch; 0: none */
    bool is_below_base;   /* ledger_repair: the floor moves instead, as in ledger_lift.h */
    /* ledger_repair: asked last, when the newest block is known. An error leaves all as it was,
     * and is returned with an empty ledger_error: the caller knows the reason. */
    enum apm_err (*may_cut)(void *context, uint64_t tip);
    void *context;
};

enum ledger_import_result {
    LEDGER_IMPORTED,
    LEDGER_KEPT,    /* the node's own is at least as long, and intact */
    LEDGER_DAMAGED, /* likewise up to `height`; what comes after it is damaged, and stays */
    LEDGER_CUT,     /* likewise, and it is gone */
};

struct ledger_import_report {
    bool is_cut_short; /* CORRUPT, but perhaps somebody still writes it */
    enum ledger_import_result result;
    uint64_t height;             /* that the node has now */
    uint64_t floor;              /* likewise, if it was imported or has moved */
    struct ledger_source source; /* the file's */
    uint64_t n_refilled;         /* for a caller that also takes older blocks from it */
    size_t proof_size;
    uint8_t proof[QC_BYTES_MAX]; /* the last commit proof in the file */
};

/* CORRUPT, GENESIS: the file is refused. PROGRAM_TOO_OLD: the file or the node's own ledger follows
 * unknown rules. BUSY: the node's consensus is running. Then, and with all other errors, the
 * database has all rows that could be read before. */
[[nodiscard]] enum apm_err ledger_import(const struct ledger_import *plan,
                                         struct ledger_import_report *ret_report,
                                         struct ledger_error *ret_error);

/* Whether the file is whole, and of this cluster. It needs no database, and verifies no block. */
[[nodiscard]] enum apm_err ledger_read_through(const struct ledger_import *plan,
                                               struct ledger_error *ret_error);

/* Whether the file holds, to its last byte: nothing is changed, and consensus may run. The database
 * only lends room. */
[[nodiscard]] enum apm_err ledger_check(const struct ledger_import *plan,
                                        struct ledger_import_report *ret_report,
                                        struct ledger_error *ret_error);

/* Without a file: removes what is damaged and all blocks above it, which the node then gets from
 * the others. `may_cut` makes sure that another node has them. `path` is not used; the result is
 * KEPT or CUT. */
[[nodiscard]] enum apm_err ledger_repair(const struct ledger_import *plan,
                                         struct ledger_import_report *ret_report,
                                         struct ledger_error *ret_error);

#endif
