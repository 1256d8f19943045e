/*
 * observe_usage - reads all pages of a node's usage, adds up each key's rows, and sorts them.
 */
#ifndef APM2_CLI_OBSERVE_USAGE_H
#define APM2_CLI_OBSERVE_USAGE_H

#include "services/cli/ops/observe/observer.h"

struct observe_usage {
    json_t *rows;    /* the largest groups first */
    json_t *rotated; /* has `true` under each first key that has a successor among the rows */
};

/* Release both members also after an error. */
[[nodiscard]] enum apm_err observe_usage_read(struct observer *observer,
                                              struct observe_usage *ret_usage);

bool usage_is_successor(const json_t *row);
/* Of the row's tenant. A key without one is a group of its own. */
uint64_t usage_group_bytes(const json_t *row);

#endif
