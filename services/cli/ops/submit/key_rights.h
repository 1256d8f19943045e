/*
 * key_rights - ends everything that one key may do, in every namespace.
 *
 * A vote rests on a capability, and a login descends from one, so these end too. A key that has
 * been rotated is followed to its successor.
 */
#ifndef APM2_CLI_KEY_RIGHTS_H
#define APM2_CLI_KEY_RIGHTS_H

#include "services/cli/ops/submit/submit_event.h"

struct key_holdings {
    struct key key;       /* the one that holds them now */
    bool releases_leases; /* the revocations also end the leases */
    json_t *revocable;    /* an array of {"namespace", "id"}; its user releases it */
};

/* Those that the session's key can see. `space` is searched even if it cannot list namespaces. */
[[nodiscard]] enum apm_err key_rights_find(const struct submitter *submitter, const char *space,
                                           struct key_holdings *holdings,
                                           struct command_error *ret_error);

/* Revokes them, with --release-leases if given, and leaves in the array those that it has ended.
 * REJECTED: the key still holds a capability, which the error's causes name if they can. */
[[nodiscard]] enum apm_err key_rights_end(const struct submitter *submitter,
                                          struct key_holdings *holdings,
                                          struct command_error *ret_error);

/* Did a revocation find the capability ended or gone? */
bool key_rights_were_ended(const struct batch *batch);

#endif
