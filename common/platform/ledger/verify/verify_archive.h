/*
 * verify_archive - checks that an archive holds a node's pruned blocks, from genesis to its floor.
 *
 * Each file is verified as verify_chain does, has to go on where the one before ends, and has to
 * agree with the database where the two meet. After a fault it goes on with the next file, so one
 * run names all that is wrong.
 */
#ifndef APM2_VERIFY_ARCHIVE_H
#define APM2_VERIFY_ARCHIVE_H

#include "common/platform/ledger/verify/verify_chain.h"

/* X(NAME, what it is called in JSON) */
#define ARCHIVE_FAULTS(X)                                                                          \
    X(HOLE, "hole")                                                                                \
    X(OVERLAP, "overlap")                                                                          \
    X(DAMAGED, "damaged")                                                                          \
    X(FOREIGN, "foreign")

#define ARCHIVE_FAULT_ENUM(name, text) ARCHIVE_##name,
enum archive_fault_kind { ARCHIVE_FAULTS(ARCHIVE_FAULT_ENUM) };
#undef ARCHIVE_FAULT_ENUM

struct archive_fault {
    enum archive_fault_kind kind;
    uint64_t first, last; /* the blocks concerned */
    const char *path;     /* "" for a hole */
    const char *text;
};

struct verify_archive {
    const struct genesis *genesis;
    const char *folder;
    struct ledger_scan *scan; /* of the node's database; opened before the folder is read */
    void (*progress)(uint64_t height, uint64_t tip); /* nullptr: none */
    void (*fault)(void *context, const struct archive_fault *fault);
    void *context;
};

struct archive_totals {
    uint64_t n_files, n_faults;
    uint64_t height; /* of the newest block in any file */
    uint64_t blocks, bundles, records;
};

/* APM_OK also if it found faults. Otherwise the folder or the database cannot be read, or
 * PROGRAM_TOO_OLD. */
[[nodiscard]] enum apm_err verify_archive(const struct verify_archive *plan,
                                          struct archive_totals *ret_totals,
                                          struct ledger_error *ret_error);

#endif
