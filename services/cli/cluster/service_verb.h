/*
 * service_verb - `apm2 service start|stop|restart`: asks apm2d, waits for the result, and
 * reports how long it took.
 *
 * apm2d is the development cluster's, or that of the node installed on this host.
 */
#ifndef APM2_CLI_SERVICE_VERB_H
#define APM2_CLI_SERVICE_VERB_H

#include <jansson.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/cluster.h"

enum service_verb { SERVICE_START, SERVICE_STOP, SERVICE_RESTART };

/* Runs the whole command; returns its exit code. */
int service_verb_run(const struct invocation *invocation, enum service_verb verb);

/* The same without a word, for another command. */
[[nodiscard]] enum apm_err service_verb_do(const struct invocation *invocation,
                                           enum service_verb verb, struct command_error *ret_error);

/* What apm2d knows of this cluster's services: a new reference, as in apm2d/control.h. */
[[nodiscard]] enum apm_err service_state(const struct cluster *cluster, json_t **ret_state,
                                         struct command_error *ret_error);

#endif
