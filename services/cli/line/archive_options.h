/*
 * archive_options - reads --archive with a BUNDLE or --seq, and finds what they name.
 */
#ifndef APM2_CLI_ARCHIVE_OPTIONS_H
#define APM2_CLI_ARCHIVE_OPTIONS_H

#include "services/cli/line/command.h"
#include "services/cli/ops/ledger/archive_record.h"

[[nodiscard]] enum apm_err archive_options_find(const struct invocation *invocation,
                                                struct archive_record *ret_record,
                                                struct command_error *ret_error);

#endif
