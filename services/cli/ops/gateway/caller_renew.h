/*
 * caller_renew - prolongs a caller by amending its capabilities.
 *
 * Where that is not possible, its key gets a new capability on the terms of the old one.
 */
#ifndef APM2_CLI_CALLER_RENEW_H
#define APM2_CLI_CALLER_RENEW_H

#include "services/cli/ops/base/error.h"
#include "services/cli/ops/gateway/caller_folder.h"

struct caller_renewal {
    const json_t *terms; /* the new "ttl_ms", "leases_max" or "actors_max" */
    const char *parent;  /* nullptr: it stays */
};

/* Nothing changes unless all capabilities are found. `ret_n_renewed` counts the caller's prefixes
 * that are done, also after a failure. */
[[nodiscard]] enum apm_err caller_renew(const struct caller_folder *folder,
                                        const struct caller_renewal *request,
                                        struct caller_file *file, uint32_t *ret_n_renewed,
                                        struct command_error *ret_error);

#endif
