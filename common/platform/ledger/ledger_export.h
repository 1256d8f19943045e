/*
 * ledger_export - writes what a node has of the ledger to a file, while the node works.
 */
#ifndef APM2_LEDGER_EXPORT_H
#define APM2_LEDGER_EXPORT_H

#include "common/platform/keys/genesis.h"
#include "common/platform/ledger/ledger_scan.h"

struct ledger_export {
    const char *path;
    const struct genesis *genesis;
    struct ledger_scan *scan; /* its snapshot is the export's point in time */
    const struct card *card;  /* of the node */
    const struct sign_pair *feed_key;
    bool may_replace;                                /* also a backup that has more than this one */
    void (*progress)(uint64_t height, uint64_t tip); /* NULL = none */
};

struct ledger_export_totals {
    uint64_t floor, height, time_ms, bytes;
};

/* CORRUPT: the node's own ledger is damaged; REJECTED: a better backup is there. PROGRAM_TOO_OLD.
 * Then what stands at `path` stays. */
WARN_UNUSED enum apm_err ledger_export(const struct ledger_export *plan,
                                       struct ledger_export_totals *ret_totals,
                                       struct ledger_error *ret_error);

#endif
