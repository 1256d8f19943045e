/*
 * cluster_files - reads the files that say where a cluster's nodes are on this host.
 *
 * These are a development cluster's cluster.json, the user's contexts.json, which gives names to
 * clusters, and the configuration of an installed node. Only the command writes them.
 */
#ifndef APM2_CLUSTER_FILES_H
#define APM2_CLUSTER_FILES_H

#include <jansson.h>

#include "common/platform/os/buf.h"
#include "common/pure/base/err.h"
#include "common/pure/base/limits.h"

#define CLUSTER_PATH_MAX 256u
#define CLUSTER_HOST "host"
#define CLUSTER_HOST_CONFIG "/etc/apm2/apm2.yaml"

struct error_detail;

struct cluster_node {
    char name[ID_BYTES_MAX + 1];
    char address[256];
    char dir[CLUSTER_PATH_MAX];     /* "" outside a development cluster */
    char run_dir[CLUSTER_PATH_MAX]; /* "" = it runs on another host */
    char config[CLUSTER_PATH_MAX];
    uint16_t client_port; /* 0: not known, it runs here */
};

struct cluster {
    char name[ID_BYTES_MAX + 1];
    char dir[CLUSTER_PATH_MAX];
    char net[32];
    char genesis[CLUSTER_PATH_MAX];
    char members_dir[CLUSTER_PATH_MAX]; /* has the cards of nodes elsewhere; "" = beside genesis */
    char actor_key[CLUSTER_PATH_MAX];
    char postgres_user[64]; /* "" = the user who runs it */
    uint32_t n;
    struct cluster_node nodes[VALIDATORS_MAX];
};

/* Reads cluster.json in the directory. CONFIG: it is missing or malformed. */
[[nodiscard]] enum apm_err cluster_files_read(const char *dir, struct cluster *ret_cluster,
                                              struct error_detail *ret_detail);
/* Reads the settings of a node on this host, usually CLUSTER_HOST_CONFIG. A failure is explained in
 * ret_message. */
[[nodiscard]] enum apm_err cluster_files_read_host(const char *config, struct cluster *ret_cluster,
                                                   struct buf *ret_message);

/* Where this user keeps one kind of files: `name` in the folder that the XDG variable names, or
 * else in `fallback` below the home. False: neither is set, or the path is too long. */
bool cluster_files_user_dir(const char *variable, const char *fallback, const char *name, char *out,
                            size_t capacity);
/* Where contexts.json is. Both return false for a user without a home directory. */
bool cluster_files_contexts_dir(char out[CLUSTER_PATH_MAX]);
bool cluster_files_contexts_path(char out[CLUSTER_PATH_MAX + 16]);
/* A file that is missing or empty names no clusters: *ret_file is then left as it is. */
[[nodiscard]] enum apm_err cluster_files_read_contexts(json_t **ret_file,
                                                       struct error_detail *detail);
/* Looks a name up in contexts.json. */
bool cluster_files_find(const char *name, char ret_dir[CLUSTER_PATH_MAX]);
/* Returns true if the text can only be a path, and never a name in contexts.json. */
bool cluster_files_is_path(const char *text);

#endif
