/*
 * login_folder - the private temporary folder that holds a login's key and genesis file.
 *
 * The key is in a file, so that no secret appears in a job's log or environment.
 */
#ifndef APM2_CLI_LOGIN_FOLDER_H
#define APM2_CLI_LOGIN_FOLDER_H

#include "common/platform/keys/keyfile.h"
#include "services/cli/cluster/cluster.h"

struct login_folder {
    char dir[CLUSTER_PATH_MAX - 32];
    char key[CLUSTER_PATH_MAX], genesis[CLUSTER_PATH_MAX], validators[CLUSTER_PATH_MAX];
};

/* Also removes this user's folders of logins that have ended. */
WARN_UNUSED enum apm_err login_folder_make(struct login_folder *ret_folder,
                                           struct command_error *ret_error);
/* Writes one of its files. */
WARN_UNUSED enum apm_err login_folder_write(const char *path, const char *text,
                                            struct command_error *ret_error);
WARN_UNUSED enum apm_err login_folder_keep_key(const struct login_folder *folder,
                                               const struct sign_pair *pair, uint64_t expires_ms,
                                               struct command_error *ret_error);
void login_folder_remove(const struct login_folder *folder);

#endif
