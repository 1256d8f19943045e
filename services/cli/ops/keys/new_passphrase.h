/*
 * new_passphrase - whether new keys get a passphrase, and which.
 */
#ifndef APM2_CLI_NEW_PASSPHRASE_H
#define APM2_CLI_NEW_PASSPHRASE_H

#include "common/platform/keys/passphrase.h"
#include "services/cli/ops/base/error.h"

/* What the user has asked for. It may be neither. */
struct key_protection {
    bool encrypts, is_plain;
};

/* What new keys get if it is neither. */
enum key_default { KEY_DEFAULT_PLAIN, KEY_DEFAULT_GIVEN_PASSPHRASE };

/* It is one that is given, or with `encrypts` one that is typed twice. *ret_passphrase is nullptr
 * if the keys stay plain. */
[[nodiscard]] enum apm_err new_passphrase_choose(struct key_protection wanted,
                                                 enum key_default otherwise,
                                                 struct passphrase *room,
                                                 const struct passphrase **ret_passphrase,
                                                 struct command_error *ret_error);

#endif
