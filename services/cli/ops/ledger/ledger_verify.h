/*
 * ledger_verify - checks a node's stored ledger, with its archive, or a backup.
 */
#ifndef APM2_CLI_LEDGER_VERIFY_H
#define APM2_CLI_LEDGER_VERIFY_H

#include "common/platform/ledger/backup/ledger_import.h"
#include "common/platform/ledger/verify/verify_archive.h"
#include "services/cli/ops/base/target.h"

/* The target's namespace, if it has one, limits which records are checked. */
struct verify_request {
    const char *from_db; /* a connection string; nullptr: the node's own database */
    const char *archive; /* a folder to check as well; may be nullptr */
    bool is_only_new;    /* begins where this user's last check has ended */
};

/* All zero: no archive was checked. */
struct archive_report {
    json_t *faults; /* {"kind", "first_height", "last_height", "file", "message"} */
    struct archive_totals totals;
};

struct verified {
    char node[ID_BYTES_MAX + 1];
    struct verify_totals totals;
    struct verify_finding finding; /* with CORRUPT, if it names a table */
    struct archive_report archive; /* the caller releases its faults, which are no failure */
    uint64_t floor;
    uint64_t executed; /* the height of the node's consensus, or 0 if it is not known */
};

/* It tells the node's consensus what it has found, so that status, doctor and the metrics show it.
 */
[[nodiscard]] enum apm_err ledger_verify(const struct target *target,
                                         const struct verify_request *request,
                                         struct verified *ret_verified,
                                         struct command_error *ret_error);

[[nodiscard]] enum apm_err ledger_verify_backup(const struct target *target, const char *path,
                                                struct ledger_import_report *ret_found,
                                                struct command_error *ret_error);

/* Tells the listener how far a walk through the blocks is. */
void ledger_verify_progress(uint64_t height, uint64_t tip);

#endif
