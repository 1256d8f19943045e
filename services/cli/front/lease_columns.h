/*
 * lease_columns - the last columns of `lease get` and `lease list`.
 *
 * A holder is a label that anybody can choose, so a lease's member is always shown. --party adds
 * its key.
 */
#ifndef APM2_CLI_LEASE_COLUMNS_H
#define APM2_CLI_LEASE_COLUMNS_H

#include "services/cli/line/command.h"

/* They end a list of columns. */
#define LEASE_PARTY_COLUMNS "member", "issuer"

/* How many of the `n` columns of such a list are shown. */
static inline uint32_t lease_columns_shown(const struct invocation *invocation, uint32_t n)
{
    return has_option(invocation, OPTION_party) ? n : n - 1;
}

/* The member whose key's name is shown, or nullptr. Names take another read. */
static inline const char *lease_columns_named(const struct invocation *invocation)
{
    return has_option(invocation, OPTION_party) ? "issuer" : nullptr;
}

#endif
