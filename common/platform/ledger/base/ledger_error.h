/*
 * ledger_error - why an operation on the stored ledger failed.
 *
 * It says what happened. What to do about it depends on the program, so the caller adds that.
 */
#ifndef APM2_LEDGER_ERROR_H
#define APM2_LEDGER_ERROR_H

#include "common/pure/base/err.h"

/* Tells failures apart that share an `enum apm_err` but have different remedies. */
enum ledger_cause {
    LEDGER_CAUSE_OTHER,
    LEDGER_CAUSE_NO_ANSWER,      /* a scan could not connect, or got no answer in time */
    LEDGER_CAUSE_READ_REFUSED,   /* the server rejected a statement of a scan */
    LEDGER_CAUSE_TABLE_DROPPED,  /* a table or view of the ledger is gone */
    LEDGER_CAUSE_REPAIR_RUNS,    /* another process is repairing this database */
    LEDGER_CAUSE_NO_NAMESPACE,   /* the namespace to verify does not exist */
    LEDGER_CAUSE_OTHER_CHAIN,    /* genesis and the database are of different clusters */
    LEDGER_CAUSE_TARGET_KEPT,    /* an export does not replace the file that is there */
    LEDGER_CAUSE_TARGET_BUSY,    /* another export is writing that file */
    LEDGER_CAUSE_ARCHIVE_FOLDER, /* the archive's folder is missing, full or closed */
    LEDGER_CAUSE_ARCHIVE_FILE,   /* a file in it is damaged, or another cluster's */
};

struct ledger_error {
    enum apm_err err;
    enum ledger_cause cause;
    char message[1024];
};

/* Fills the error, with LEDGER_CAUSE_OTHER, and returns `err`. */
enum apm_err ledger_fail(struct ledger_error *error, enum apm_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
