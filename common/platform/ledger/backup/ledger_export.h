/*
 * ledger_export - writes what a node has of the ledger to a file, while the node works.
 */
#ifndef APM2_LEDGER_EXPORT_H
#define APM2_LEDGER_EXPORT_H

#include <limits.h>

#include "common/platform/keys/genesis.h"
#include "common/platform/ledger/scan/ledger_scan.h"
#include "common/pure/ledger/backup_fate.h"

struct ledger_export {
    const char *path;
    const struct genesis *genesis;
    struct ledger_scan *scan; /* its snapshot is the export's point in time */
    const struct card *card;  /* of the node */
    const struct sign_pair *feed_key;
    bool may_replace; /* also a backup that has more than this one */
    /* The cluster's height when the export began, or UINT64_MAX if it is not known. */
    uint64_t cluster_height;
    bool may_be_stale;      /* it may end below that height */
    const char *owned_by;   /* a path whose owner gets a file that root writes */
    const char *archive;    /* the node's, or "" */
    bool is_floor_unwanted; /* as in backup_fate.h */
    void (*progress)(uint64_t height, uint64_t tip); /* nullptr = none */
};

struct ledger_export_totals {
    uint64_t floor, height, time_ms, bytes;
    bool is_current; /* otherwise `time_ms` is that of its last block */

    /* The backup that was there before. */
    enum backup_fate fate;
    uint64_t old_floor, old_height;
    char kept_as[PATH_MAX + 48]; /* or "" */
};

/* CORRUPT: the node's own ledger is damaged; REJECTED: a better backup is there.
 * NOT_CURRENT: the node lacks blocks, or cannot tell. PROGRAM_TOO_OLD.
 * Then what stands at `path` stays. */
[[nodiscard]] enum apm_err ledger_export(const struct ledger_export *plan,
                                         struct ledger_export_totals *ret_totals,
                                         struct ledger_error *ret_error);

#endif
