/*
 * event_command - commands that write one event, and print what became of it.
 */
#ifndef APM2_CLI_EVENT_COMMAND_H
#define APM2_CLI_EVENT_COMMAND_H

#include "services/cli/line/say.h"
#include "services/cli/ops/submit/submit_event.h"

/* Each returns the exit code. */

int submit_report_event(const struct invocation *invocation, const char *type,
                        const struct submitter *submitter, const struct batch *batch);

/* Consumes the payload. */
int submit_one_event(const struct invocation *invocation, const char *type, json_t *payload);

#endif
