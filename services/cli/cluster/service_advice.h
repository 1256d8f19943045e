/*
 * service_advice - what to type about the services that are not up.
 */
#ifndef APM2_CLI_SERVICE_ADVICE_H
#define APM2_CLI_SERVICE_ADVICE_H

#include <jansson.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/cluster.h"

/* Consensus found its stored blocks damaged: it ends at each start until they are repaired.
 * `last_exit`: as apm2d tells it, or a text that repeats it. */
bool service_found_damage(const char *service, const char *last_exit);

/* Consensus does not know the rules of its stored blocks. `last_exit`: likewise. */
bool service_is_too_old(const char *last_exit);

/* What to type about one that does not run, and was not stopped. */
struct command_text service_remedy(enum host_kind host, const char *service, const char *node,
                                   const char *last_exit);

/* On stderr, below the table. `state` as apm2d gives it; only: one node's name, or nullptr. */
void service_advise(const struct invocation *invocation, const struct cluster *cluster,
                    const json_t *state, const char *only);

#endif
