/*
 * file_fence - the newest token that was used in a directory, and a lock for those who use it.
 *
 * The file DIR/.apm2-fence holds the token. Users of one token share the lock; a newer token has to
 * have it alone for a moment. The lock belongs to an open file, which the programs that this
 * process starts inherit. It is reliable only among the processes of one host, so the file also
 * names the host, and what the tokens were granted for as far as the environment tells.
 */
#ifndef APM2_CLI_FILE_FENCE_H
#define APM2_CLI_FILE_FENCE_H

#include "services/cli/ops/base/target.h"

/* Waits for users of older tokens. LEASE_LOST: a newer token was used. REJECTED: the fence is for
 * other leases or another host. On APM_OK the lock is held,
 * and the token is durable. */
[[nodiscard]] enum apm_err file_fence_enter(const char *dir, uint64_t token,
                                            struct command_error *ret_error);

#endif
