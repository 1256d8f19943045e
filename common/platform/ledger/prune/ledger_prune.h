/*
 * ledger_prune - drops old blocks while consensus runs.
 *
 * ledger_raise.c decides how far, has the blocks archived, and commits the new floor. It deletes
 * nothing. The caller then tells its readers of the floor, and ledger_sweep.c deletes the rows
 * below it. Both may be interrupted at any moment, and go on from what the database and the archive
 * hold when they are called again.
 *
 * They block, so consensus runs them on a thread, with a connection of their own.
 */
#ifndef APM2_LEDGER_PRUNE_H
#define APM2_LEDGER_PRUNE_H

#include <stdatomic.h>

#include "common/platform/keys/genesis.h"
#include "common/platform/ledger/file/archive_list.h"
#include "common/platform/ledger/scan/ledger_measure.h"
#include "common/pure/ledger/anchor.h"
#include "common/pure/ledger/prune_goal.h"

/* X(NAME, what it is called in JSON and in the progress line) */
#define PRUNE_STEPS(X)                                                                             \
    X(MEASURING, "measuring")                                                                      \
    X(ARCHIVING, "archiving")                                                                      \
    X(VERIFYING, "verifying")                                                                      \
    X(REFILLING, "fetching missing blocks")                                                        \
    X(DELETING, "deleting")                                                                        \
    X(VACUUMING, "vacuuming")                                                                      \
    X(COMPACTING, "compacting")

#define PRUNE_STEP_ENUM(name, text) PRUNE_##name,
enum prune_step { PRUNE_STEPS(PRUNE_STEP_ENUM) };
#undef PRUNE_STEP_ENUM

/* Shared with the caller's thread. */
struct prune_progress {
    _Atomic enum prune_step step;
    _Atomic uint64_t height, goal; /* goal 0: this step has no measure */
    atomic_bool is_cancelled;      /* set by the caller: the work ends with CLOSED */
};

struct ledger_prune {
    const struct genesis *genesis;
    struct db_console *console;
    uint64_t fence;      /* as in ledger_write.h */
    const char *archive; /* a folder; "": none */
    struct prune_progress *progress;
};

/* ---- ledger_raise.c ---- */

/* All of it is valid after a failure, too, as far as the work came. */
struct ledger_raised {
    struct anchor floor;       /* as committed */
    struct prune_goal goal;    /* due and above `base_height`: a newer base is needed */
    uint64_t base_height;      /* 0: there is none */
    uint32_t n_files;          /* that were added to the archive */
    bool is_archived;          /* the archive has a file for every block up to the floor */
    struct archive_file hole;  /* otherwise the newest blocks that it lacks, if it can be read */
    struct ledger_extent kept; /* carried from call to call, so that no block is measured twice */
};

/* Sets only the floor. CORRUPT: its row is damaged, or gone although `raised` has a floor. */
[[nodiscard]] enum apm_err ledger_raise_read_floor(const struct ledger_prune *plan,
                                                   struct ledger_raised *raised,
                                                   struct ledger_error *ret_error);
/* The floor never passes the base. */
[[nodiscard]] enum apm_err ledger_raise(const struct ledger_prune *plan,
                                        const struct prune_rule *rule, struct ledger_raised *raised,
                                        struct ledger_error *ret_error);

/* ---- ledger_sweep.c ---- */

/* PostgreSQL reuses the room of deleted rows, but hardly ever returns it. Compacting does, and
 * makes the node's writes wait while the tables are written anew. */
enum prune_compaction {
    COMPACT_NEVER,
    COMPACT_IF_QUICK, /* if little stays, and it frees much */
    COMPACT_ALWAYS,
};

struct ledger_swept {
    uint64_t n_blocks, bytes;                     /* deleted */
    uint64_t file_bytes_before, file_bytes_after; /* as ledger_measure_files */
    bool is_compacted;
};

/* `floor`: one that is committed, and that all readers in this process know. */
[[nodiscard]] enum apm_err ledger_sweep(const struct ledger_prune *plan, const struct anchor *floor,
                                        enum prune_compaction compaction,
                                        struct ledger_swept *ret_swept,
                                        struct ledger_error *ret_error);

#endif
