/*
 * cluster - which cluster and which nodes a command is about.
 *
 * A development cluster is a directory with cluster.json, written by `apm2 dev up`,
 * which also notes it in the contexts file ($XDG_CONFIG_HOME/apm2/contexts.json):
 * {"current": "dev", "clusters": {"dev": "/var/lib/apm2-dev"}}. Looked for in this
 * order: --cluster, APM2_CLUSTER (a name there, or else a path), the
 * current context, the default directory, and this host's /etc/apm2/apm2.yaml. The name
 * "host" always means the last one.
 *
 * The path may also be that of a genesis file. Then all nodes are elsewhere, and are asked over
 * their client ports with the actor's key that --key or APM2_KEY names. For the dev
 * commands, a development cluster's own genesis file means its directory.
 *
 * Finally, it may be that of a node's settings, or of the folder that has them as apm2.yaml. That
 * node is then treated like the installed one.
 */
#ifndef APM2_CLI_CLUSTER_H
#define APM2_CLI_CLUSTER_H

#include "common/platform/service/cluster_files.h"
#include "common/pure/health/remedy.h"
#include "services/cli/ops/base/target.h"

/* The first file in the directory of a development cluster, there before cluster.json. */
#define CLUSTER_MARK "apm2-dev.lock"

/* Longest cluster directory: <dir>/n64/pgsock/.s.PGSQL.5432 is a socket path. */
#define CLUSTER_DIR_MAX 66u

/* The cluster this invocation means. NOT_FOUND with what to type. */
[[nodiscard]] enum apm_err cluster_open(const struct target *target, struct cluster *ret_cluster,
                                        struct command_error *ret_error);

/* The other nodes of the installed node's cluster, as a host without a node sees them. */
[[nodiscard]] enum apm_err cluster_others(const struct cluster *cluster, struct cluster *ret_others,
                                          struct command_error *ret_error);

/* From now on its nodes are asked as from another host. */
void cluster_leave_host(struct cluster *cluster);

/* The directory that `apm2 dev up` means: --dir, --cluster, APM2_CLUSTER or the default. */
[[nodiscard]] enum apm_err cluster_dev_dir(const struct target *target,
                                           char ret_dir[CLUSTER_PATH_MAX],
                                           struct command_error *ret_error);

/* The one that the other dev commands mean: before the default, the current context. */
[[nodiscard]] enum apm_err cluster_dev_current(const struct target *target,
                                               char ret_dir[CLUSTER_PATH_MAX],
                                               struct command_error *ret_error);

/* NOT_FOUND when the directory holds none. */
[[nodiscard]] enum apm_err cluster_read(const char *dir, struct cluster *ret_cluster,
                                        struct command_error *ret_error);
[[nodiscard]] enum apm_err cluster_write(const struct cluster *cluster,
                                         struct command_error *ret_error);

/* Notes it in the contexts file. True if commands now mean it by default. */
bool cluster_note_context(const struct cluster *cluster);

/* Takes variables such as APM2_DATA_DIR out of the environment. They say who this host's own node
 * is and where; the nodes of a development cluster have that from their files. */
void cluster_forget_host(void);

/* How the node is run, and what to type about its processes. */
enum host_kind cluster_host_of(const struct cluster_node *node);
struct command_text cluster_remedy(const struct cluster_node *node, enum remedy remedy);

/* n when there is no node of this name. */
uint32_t cluster_index_of(const struct cluster *cluster, const char *name);

/* USAGE: there is no such node; names those there are. */
enum apm_err cluster_no_node(const struct cluster *cluster, const char *name,
                             struct command_error *ret_error);

#endif
