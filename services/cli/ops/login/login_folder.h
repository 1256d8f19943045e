/*
 * login_folder - the private temporary folder that holds a login's key and genesis file.
 *
 * The key is in a file, so that no secret appears in a job's log or environment.
 */
#ifndef APM2_CLI_LOGIN_FOLDER_H
#define APM2_CLI_LOGIN_FOLDER_H

#include "common/platform/keys/keyfile.h"
#include "services/cli/ops/cluster/cluster.h"

struct login_folder {
    char dir[CLUSTER_PATH_MAX - 32];
    char key[CLUSTER_PATH_MAX], genesis[CLUSTER_PATH_MAX], validators[CLUSTER_PATH_MAX];
};

/* Also removes this user's folders of logins that have ended. */
[[nodiscard]] enum apm_err login_folder_make(struct login_folder *ret_folder,
                                             struct command_error *ret_error);
/* Writes one of its files. */
[[nodiscard]] enum apm_err login_folder_write(const char *path, const char *text,
                                              struct command_error *ret_error);
[[nodiscard]] enum apm_err login_folder_keep_key(const struct login_folder *folder,
                                                 const struct sign_pair *pair, uint64_t expires_ms,
                                                 struct command_error *ret_error);
/* Notes a later end, so that other logins do not clear the folder away. False: errno says why. */
bool login_folder_set_end(const struct login_folder *folder, uint64_t expires_ms);
/* 0: the key is gone. */
uint64_t login_folder_end_ms(const struct login_folder *folder);
void login_folder_remove(const struct login_folder *folder);
/* Is this the path of an earlier login's genesis file, which has been removed since? */
bool login_folder_is_gone(const char *genesis);

#endif
