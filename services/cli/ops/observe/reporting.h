/*
 * reporting - a write as a report, which an actor or the node on this host signs.
 */
#ifndef APM2_OBSERVE_REPORTING_H
#define APM2_OBSERVE_REPORTING_H

#include "services/cli/ops/observe/observer.h"

/* Signed by the node on this host if node_write_is_asked, and otherwise or for a removal by the
 * actor. The result is a new reference, or nullptr after an error. */
json_t *reporting_send(struct observer *observer, const struct apm2_observation *item);

/* A session that signs with the actor's key and reaches all nodes. */
[[nodiscard]] enum apm_err reporting_open(struct observer *observer, const char *right,
                                          struct session **ret_session);

#endif
