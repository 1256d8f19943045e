/*
 * caller_rivals - the callers of a folder that take OIDC tokens, and which of them share tokens.
 */
#ifndef APM2_CLI_CALLER_RIVALS_H
#define APM2_CLI_CALLER_RIVALS_H

#include "services/cli/ops/gateway/caller_folder.h"

struct oidc_callers {
    struct caller_file *list[CALLERS_MAX];
    uint32_t n;
};

/* Those in force. It passes over a file that cannot be read, as the gateway does. Release the
 * result after a failure too. */
[[nodiscard]] enum apm_err oidc_callers_read(const struct caller_folder *folder,
                                             struct oidc_callers *ret_callers,
                                             struct command_error *ret_error);
void oidc_callers_release(struct oidc_callers *callers);

/* The `added_ms` of a new caller. It is later than all others, whatever the clock says. */
uint64_t caller_rivals_next_ms(const struct caller_folder *folder);

/* Notes each pair of callers that one token can match. With `name`, only the pairs with that one.
 */
void caller_rivals_note(const struct caller_folder *folder, const char *name);

#endif
