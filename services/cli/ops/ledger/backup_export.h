/*
 * backup_export - writes the ledger of a node on this host to a backup, verified and signed.
 */
#ifndef APM2_CLI_BACKUP_EXPORT_H
#define APM2_CLI_BACKUP_EXPORT_H

#include "common/platform/ledger/backup/ledger_export.h"
#include "services/cli/ops/base/target.h"

/* A node that is behind the cluster is refused, unless the target accepts stale answers. */
[[nodiscard]] enum apm_err backup_export(const struct target *target, const char *path,
                                         bool may_replace, struct ledger_export_totals *ret_totals,
                                         struct command_error *ret_error);

#endif
