/*
 * archive_report - the part of `apm2 ledger verify-chain` that --archive adds.
 */
#ifndef APM2_CLI_ARCHIVE_REPORT_H
#define APM2_CLI_ARCHIVE_REPORT_H

#include <jansson.h>

#include "common/platform/ledger/verify/verify_archive.h"
#include "services/cli/line/say.h"

/* All zero: no archive was checked. */
struct archive_report {
    json_t *faults; /* {"kind", "first_height", "last_height", "file", "message"} */
    struct archive_totals totals;
};

/* As verify_archive; the plan's `fault` is set here. */
[[nodiscard]] enum apm_err archive_report_make(struct verify_archive *plan,
                                               struct archive_report *ret_report,
                                               struct ledger_error *ret_error);
json_t *archive_report_json(const struct archive_report *report);
void archive_report_print(const struct archive_report *report);
void archive_report_release(struct archive_report *report);

#endif
