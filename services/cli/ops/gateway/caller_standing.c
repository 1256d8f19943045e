#include "services/cli/ops/gateway/caller_standing.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/capability_row.h"

constexpr unsigned PATIENCE_MS = 2000;

json_t *caller_standing_row(const struct caller_folder *folder, const struct caller_file *file,
                            uint32_t index, struct command_error *ret_error)
{
    const struct target *given = folder->target;
    char *path = caller_path(folder->dir, file->name, CALLER_KEY);
    const struct target as_caller = {.cluster = given->cluster,
                                     .key = path,
                                     .has_timeout = true,
                                     .timeout_ms = target_timeout(given, PATIENCE_MS),
                                     .is_quiet = true};
    json_t *row =
        capability_row(&as_caller, file->space, file->grants.list[index].capability, ret_error);

    free(path);
    return row;
}

const char *caller_standing_of(const struct caller_folder *folder, const struct caller_file *file,
                               bool *is_silent)
{
    bool is_live = false, has_expired = file->ends_ms != 0 && file->ends_ms <= clock_wall_ms();

    if (rule_admits_strangers(&file->oidc, file->is_voter, &(struct rule_risk){0}))
        return "refused";
    for (uint32_t i = 0; i < file->grants.n && !is_live && !*is_silent; i++) {
        struct command_error error = {0};
        json_t *row = caller_standing_row(folder, file, i, &error);
        is_live = strcmp(json_text(row, "state"), "live") == 0;
        has_expired |= strcmp(json_text(row, "state"), "expired") == 0;
        /* Validators tell nothing to a key that has no capability left. */
        *is_silent = error.err != APM_OK && error.err != APM_ERR_DENIED;
        json_decref(row);
    }
    if (is_live)
        return "active";
    if (has_expired)
        return "expired";
    return *is_silent ? "unconfirmed" : "ended";
}
