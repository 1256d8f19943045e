/*
 * observe_history - the records that the node on this host stores, as they have arrived.
 */
#ifndef APM2_CLI_OBSERVE_HISTORY_H
#define APM2_CLI_OBSERVE_HISTORY_H

#include <jansson.h>

#include "common/pure/wire/wire.h"
#include "services/cli/ops/base/target.h"

struct history_sink {
    void *context;
    void (*take)(void *context, json_t *row); /* consumes it */
    bool (*wait)(void *context); /* at the end, and false stops; nullptr: it does not follow */
};

/* Moves `list->after` on. With `wants_reports`, the rows are the items of actors' reports. */
[[nodiscard]] enum apm_err observe_history(const struct target *target,
                                           struct wire_observe_list *list, bool wants_reports,
                                           const struct history_sink *sink,
                                           struct command_error *ret_error);

/* One record, as a new reference. */
[[nodiscard]] enum apm_err observe_history_get(const struct target *target,
                                               const struct wire_observe_get *get,
                                               json_t **ret_record,
                                               struct command_error *ret_error);

#endif
