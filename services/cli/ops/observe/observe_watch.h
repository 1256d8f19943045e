/*
 * observe_watch - follows the values that a request selects, across passing failures.
 */
#ifndef APM2_CLI_OBSERVE_WATCH_H
#define APM2_CLI_OBSERVE_WATCH_H

#include "services/cli/ops/observe/observer.h"

/* Gets the values that have changed, which may be none. False ends the watch. */
typedef bool observe_news(void *context, struct observer *observer, const json_t *values);

/* It ends after `limit` values, or with the observer's error. */
void observe_watch(struct observer *observer, uint64_t limit, observe_news *take, void *context);

#endif
