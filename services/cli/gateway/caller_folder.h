/*
 * caller_folder - adds callers to a gateway's folder and removes them, with their capabilities.
 *
 * A caller's file is NAME.off from before its capability is granted until it is in force, and from
 * its revocation until the cluster has confirmed that. So after any interruption, `apm2 gateway
 * revoke` finds the capability.
 */
#ifndef APM2_CLI_CALLER_FOLDER_H
#define APM2_CLI_CALLER_FOLDER_H

#include "common/platform/keys/caller_file.h"
#include "common/platform/service/cluster_files.h"
#include "services/cli/line/command.h"

#define GATEWAY_HOST_CONFIG "/etc/apm2-gateway/gateway.yaml"

struct caller_folder {
    const struct invocation *invocation; /* says which cluster is meant, and who signs */
    char dir[CLUSTER_PATH_MAX + 16];
};

/* --callers, or that of the development cluster, or what this host's gateway is set to. */
[[nodiscard]] enum apm_err caller_folder_find(const struct invocation *invocation,
                                              struct caller_folder *ret_folder,
                                              struct command_error *ret_error);

/* USAGE: no caller can have this name. */
[[nodiscard]] enum apm_err caller_check_name(const char *name, struct command_error *ret_error);

bool caller_folder_has(const struct caller_folder *folder, const char *name, const char *ending);

/* NOT_FOUND with what to type. */
[[nodiscard]] enum apm_err caller_folder_read(const struct caller_folder *folder, const char *name,
                                              const char *ending, struct caller_file *ret_file,
                                              struct command_error *ret_error);
struct apm2_key;
[[nodiscard]] enum apm_err caller_folder_read_key(const struct caller_folder *folder,
                                                  const char *name, struct apm2_key **ret_key,
                                                  struct command_error *ret_error);
/* In place of the file of a caller that is in force. */
[[nodiscard]] enum apm_err caller_folder_replace(const struct caller_folder *folder,
                                                 const struct caller_file *file,
                                                 struct command_error *ret_error);

/* `file` is complete except for the ids of its capabilities. `terms` has what their payloads have
 * in common: the parent, the expiry and the quotas. Reports a failure, and returns the exit code.
 */
int caller_folder_add(const struct caller_folder *folder, struct caller_file *file,
                      const json_t *terms);
/* Likewise, for the payload of a CapabilityAmended, which it consumes. The folder stays as it is.
 */
int caller_folder_amend(const struct caller_folder *folder, const struct caller_file *file,
                        json_t *amendment);
/* Likewise, for a new capability of the prefix with this index. `grant` lacks only its id, and the
 * file has room for another former capability. */
int caller_folder_renew(const struct caller_folder *folder, struct caller_file *file,
                        uint32_t index, json_t *grant);
/* Likewise. It also ends whatever else the caller's key was granted, such as a policy's vote. */
int caller_folder_revoke(const struct caller_folder *folder, const char *name);

/* Asks the cluster what the caller's capabilities have inherited, and notes in its file their
 * prefixes, and when the first of them expires. */
[[nodiscard]] enum apm_err caller_folder_learn(const struct caller_folder *folder,
                                               struct caller_file *file,
                                               struct command_error *ret_error);

#endif
