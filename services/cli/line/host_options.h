/*
 * host_options - the options that set a host up, and the questions for those that are missing.
 */
#ifndef APM2_CLI_HOST_OPTIONS_H
#define APM2_CLI_HOST_OPTIONS_H

#include "services/cli/line/command.h"
#include "services/cli/ops/host/host_setup.h"

struct host_request host_options_read(const struct invocation *invocation);

#endif
