/*
 * contexts - the names this user has for clusters, and which is meant by default.
 */
#ifndef APM2_CLI_CONTEXTS_H
#define APM2_CLI_CONTEXTS_H

#include "services/cli/ops/cluster/cluster.h"

/* For messages. */
const char *contexts_path(void);

/* NOT_FOUND with the cause if the file exists but cannot be read. Such a file names no clusters,
 * and is never overwritten. */
[[nodiscard]] enum apm_err contexts_check(struct command_error *ret_error);

/* Notes the name for a cluster that is about to be made in `dir`. False: it is another living
 * cluster's. True, too, where no contexts file can be written. */
bool contexts_claim(const char *name, const char *dir);

bool contexts_current(char ret_dir[CLUSTER_PATH_MAX]);

/* Adds it, unless the name is another cluster's. It becomes the current one if asked to, and if
 * there is none or that one is gone. Failing to is no error: a directory still names the cluster.
 * True if it is the current one now. */
bool contexts_note(const char *name, const char *dir, bool make_current);

#endif
