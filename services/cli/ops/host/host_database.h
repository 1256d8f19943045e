/*
 * host_database - the node's database on this host's PostgreSQL.
 */
#ifndef APM2_CLI_HOST_DATABASE_H
#define APM2_CLI_HOST_DATABASE_H

#include "common/platform/conf/conf.h"
#include "common/platform/conf/conf_value.h"
#include "services/cli/ops/base/error.h"

/* Role and database as the settings name them, unless they exist, and this version's schema. Only
 * root can make the first two, and only on this host; elsewhere they have to be there. */
[[nodiscard]] enum apm_err host_database_make(const struct conf *conf,
                                              struct command_error *ret_error);

#endif
