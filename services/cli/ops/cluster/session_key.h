/*
 * session_key - the key with which the command speaks to nodes, its passphrase typed if need be.
 */
#ifndef APM2_CLI_SESSION_KEY_H
#define APM2_CLI_SESSION_KEY_H

#include "services/cli/ops/cluster/cluster.h"
#include "services/libapm2/apm2.h"

/* Reads the key that the cluster's `actor_key` names, from any source of ops/keys/key_source.h. */
bool session_key_read(const struct cluster *cluster, struct apm2_key **ret_key,
                      struct apm2_error_detail *ret_detail);

/* Can it be read again without asking anybody? */
bool session_key_is_kept(const struct cluster *cluster);

#endif
