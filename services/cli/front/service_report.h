/*
 * service_report - what the commands print about the services of a node.
 */
#ifndef APM2_CLI_SERVICE_REPORT_H
#define APM2_CLI_SERVICE_REPORT_H

#include "services/cli/line/command.h"
#include "services/cli/ops/cluster/service_verb.h"

/* Runs `apm2 service start`, `stop` or `restart`, and returns its exit code. */
int service_verb_run(const struct invocation *invocation, enum service_verb verb);

/* Prints the commands of service_advice() on standard error. */
void service_advise(const struct invocation *invocation, const struct cluster *cluster,
                    const json_t *state, const char *only);

#endif
