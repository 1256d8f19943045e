/*
 * caller_standing - whether a caller of the folder can still work.
 *
 * The cluster is asked with the caller's own key, because a gateway's host may have no other.
 */
#ifndef APM2_CLI_CALLER_STANDING_H
#define APM2_CLI_CALLER_STANDING_H

#include "services/cli/ops/gateway/caller_folder.h"

/* As capability_row, for one of the caller's grants. It waits two seconds, or as --timeout says. */
json_t *caller_standing_row(const struct caller_folder *folder, const struct caller_file *file,
                            uint32_t index, struct command_error *ret_error);

/* "refused" for its rule, "active", "expired", "ended" or "unconfirmed". Once the cluster has not
 * answered, `*is_silent` is set, and it is not asked again. */
const char *caller_standing_of(const struct caller_folder *folder, const struct caller_file *file,
                               bool *is_silent);

#endif
