/*
 * node_migrate - brings a database to this version's schema, and takes in a backup that waits for
 * the node.
 */
#ifndef APM2_CLI_NODE_MIGRATE_H
#define APM2_CLI_NODE_MIGRATE_H

#include "common/platform/db/migrate.h"
#include "services/cli/ops/base/target.h"
#include "services/cli/ops/ledger/ledger_arrival.h"

struct migrate_request {
    const char *conninfo; /* nullptr: the node's own database */
    void (*on_applied)(void *context, const struct migration *migration); /* may be nullptr */
};

/* Only the node's own database can have an arrival. */
[[nodiscard]] enum apm_err node_migrate(const struct target *target,
                                        const struct migrate_request *request,
                                        struct migrate_report *ret_report,
                                        struct ledger_arrival *ret_arrival,
                                        struct command_error *ret_error);

#endif
