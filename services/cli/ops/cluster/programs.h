/*
 * programs - where apm2d and PostgreSQL's programs are.
 *
 * Ours lie where common/platform/service/program.h looks for them.
 * PostgreSQL's: APM2_POSTGRES_BIN, then /usr/lib/postgresql/N/bin, then PATH. N is the newest for a
 * new cluster. An existing one keeps its version, because no other opens its databases.
 */
#ifndef APM2_CLI_PROGRAMS_H
#define APM2_CLI_PROGRAMS_H

#include "common/platform/service/program.h"
#include "services/cli/ops/cluster/cluster.h"

#define POSTGRES_VERSION_MIN 15

struct programs {
    char apm2d[PROGRAM_PATH_MAX];
    char postgres[CLUSTER_PATH_MAX];
    char initdb[CLUSTER_PATH_MAX];
};

/* `existing` is nullptr for a new cluster. */
[[nodiscard]] enum apm_err programs_find(const struct cluster *existing,
                                         struct programs *ret_programs,
                                         struct command_error *ret_error);

#define PROGRAMS_INSTALL_HINT                                                                      \
    "install the package apm2, which has the services; in a clone, run scripts/build"

/* Does this host have more than the command? */
bool programs_are_installed(void);
/* CONFIG if a server's file or folder is missing because this host has only the command. */
[[nodiscard]] enum apm_err programs_check_path(const char *path, struct command_error *ret_error);

#endif
