/*
 * caller_folder - the files of a gateway's callers.
 *
 * A caller's file is NAME.off from before its capability is granted until it is in force, and from
 * its revocation until the cluster has confirmed that. So after any interruption, `apm2 gateway
 * revoke` finds the capability.
 */
#ifndef APM2_CLI_CALLER_FOLDER_H
#define APM2_CLI_CALLER_FOLDER_H

#include "common/platform/keys/caller_file.h"
#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/target.h"

/* The folder of callers in the directory of a development cluster. */
#define DEV_CALLERS "callers"

#define GATEWAY_HOST_CONFIG "/etc/apm2-gateway/gateway.yaml"

struct caller_folder {
    const struct target *target; /* says which cluster is meant, and who signs */
    char dir[CLUSTER_PATH_MAX + 16];
};

/* `given` if it is not nullptr, or that of the development cluster, or what this host's gateway is
 * set to. */
[[nodiscard]] enum apm_err caller_folder_find(const struct target *target, const char *given,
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

/* Writes a new caller's file, which is not in force yet, and makes its key. */
[[nodiscard]] enum apm_err caller_folder_create(const struct caller_folder *folder,
                                                const struct caller_file *file, struct key *ret_key,
                                                struct command_error *error);
[[nodiscard]] enum apm_err caller_folder_turn_on(const struct caller_folder *folder,
                                                 const char *name, struct command_error *ret_error);
/* The caller may be off already. */
[[nodiscard]] enum apm_err caller_folder_turn_off(const struct caller_folder *folder,
                                                  const char *name, struct caller_file *ret_file,
                                                  struct command_error *error);
/* Deletes the file and the key of a caller that is off. */
void caller_folder_remove(const struct caller_folder *folder, const char *name);

#endif
