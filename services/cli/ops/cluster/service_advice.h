/*
 * service_advice - what to type about the services that are not up.
 */
#ifndef APM2_CLI_SERVICE_ADVICE_H
#define APM2_CLI_SERVICE_ADVICE_H

#include <jansson.h>

#include "common/platform/service/cluster_files.h"
#include "common/pure/health/remedy.h"

/* Consensus found its stored blocks damaged: it ends at each start until they are repaired.
 * `last_exit`: as apm2d tells it, or a text that repeats it. */
bool service_found_damage(const char *service, const char *last_exit);

/* Consensus does not know the rules of its stored blocks. `last_exit`: likewise. */
bool service_is_too_old(const char *last_exit);

/* What to type about one that does not run, and was not stopped. */
struct command_text service_remedy(enum host_kind host, const char *service, const char *node,
                                   const char *last_exit);

struct service_advice {
    struct command_text commands[4]; /* more would be read by nobody */
    uint32_t n;
};
/* `state` is as apm2d gives it. `only` is one node's name, or nullptr for all. */
struct service_advice service_advice(const struct cluster *cluster, const json_t *state,
                                     const char *only);

#endif
