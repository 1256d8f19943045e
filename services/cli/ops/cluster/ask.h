/*
 * ask - a question to one of a node's services over its local socket.
 */
#ifndef APM2_CLI_ASK_H
#define APM2_CLI_ASK_H

#include <jansson.h>

#include "services/cli/ops/cluster/cluster.h"

#define ASK_UNREACHABLE_HINT                                                                       \
    "check that the nodes run and that this host reaches their client ports, or allow more time "  \
    "with --timeout"

struct question {
    const char *verb;
    const json_t *args;            /* nullptr = none */
    uint64_t timeout_ms;           /* grows with the round trip to another host */
    const char *service;           /* "schema-registry"; nullptr = "consensus" */
    const struct cluster *cluster; /* whose node it is; needed for one on another host */
};

/* One node: over its local socket, or over its client port if it runs elsewhere. ret_body: a new
 * reference. */
[[nodiscard]] enum apm_err ask_one(const struct cluster_node *node, const struct question *question,
                                   json_t **ret_body, struct command_error *ret_error);

/* The node of --node, or the first that answers. Opens the cluster itself; the
 * timeout is --timeout or 5 s. */
[[nodiscard]] enum apm_err ask(const struct target *target, const char *verb, const json_t *args,
                               json_t **ret_body, struct command_error *ret_error);

/* The same for whoever derives a change from the answer: a node that is still loading its blocks
 * knows an old state, and is waited for. No arguments. */
[[nodiscard]] enum apm_err ask_when_loaded(const struct target *target, const char *verb,
                                           json_t **ret_body, struct command_error *ret_error);

/* What a node answered: its body, consumed, or what it says is wrong. */
[[nodiscard]] enum apm_err ask_take(const char *node, enum apm_err err, json_t *body,
                                    json_t **ret_body, struct command_error *ret_error);

/* From now on the node that gave this status is asked, not the first of the cluster: that one may
 * stand still. The name is borrowed from the status. */
void ask_same_node(struct target *target, const json_t *status);

/* The same of another service than consensus. */
struct request {
    const char *service; /* "schema-registry" */
    const char *verb;
    const json_t *args; /* nullptr = none */
};
[[nodiscard]] enum apm_err ask_service(const struct target *target, const struct request *request,
                                       json_t **ret_body, struct command_error *ret_error);

/* The same for each page of a list, so that a node that stands still is waited for only once.
 * `at`: 0 for the first page; then the index of the node that answered, which is asked first. */
[[nodiscard]] enum apm_err ask_page(const struct target *target, const struct request *request,
                                    uint32_t *at, json_t **ret_body,
                                    struct command_error *ret_error);

/* After this error, is the service on its way, by what its apm2d knows? Any new process needs a
 * moment to reach its database. One that does not even listen yet counts only if the last one ended
 * without a fault, as when the validators have changed. */
bool ask_is_beginning_anew(const struct cluster_node *node, const char *service, enum apm_err err);

#endif
