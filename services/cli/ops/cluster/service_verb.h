/*
 * service_verb - has apm2d start, stop or restart services, and waits for the result.
 *
 * apm2d is the development cluster's, or that of the node installed on this host.
 */
#ifndef APM2_CLI_SERVICE_VERB_H
#define APM2_CLI_SERVICE_VERB_H

#include <jansson.h>

#include "common/platform/service/cluster_files.h"
#include "common/platform/service/program.h"
#include "services/cli/ops/base/target.h"

enum service_verb { SERVICE_START, SERVICE_STOP, SERVICE_RESTART };

/* "up", "stopped" or "restarted" */
const char *service_verb_done(enum service_verb verb);

/* The request, and what became of each service. */
struct service_task {
    enum service_verb verb;
    struct cluster cluster;
    const char *node;
    uint64_t began_ms;
    uint64_t timeout_ms;
    uint32_t n;
    struct {
        const char *name;
        json_int_t old_pid;
        json_int_t pid;
        uint64_t elapsed_ms; /* 0: not there yet */
    } services[NODE_SERVICE_END];
};

/* On the target's node. An empty list means all its services. */
[[nodiscard]] enum apm_err service_verb_do(const struct target *target, enum service_verb verb,
                                           struct word_list services, struct service_task *ret_task,
                                           struct command_error *ret_error);

/* What apm2d knows of this cluster's services: a new reference, as in apm2d/control.h. */
[[nodiscard]] enum apm_err service_state(const struct cluster *cluster, json_t **ret_state,
                                         struct command_error *ret_error);

#endif
