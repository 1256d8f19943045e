/*
 * node_verdict - what a node's other services know while consensus or the exporter is silent.
 *
 * Consensus reaches the verdict, and learns of the other services through the exporter. These
 * functions ask only a node on this host, and each service for half a second at most.
 */
#ifndef APM2_CLI_NODE_VERDICT_H
#define APM2_CLI_NODE_VERDICT_H

#include <jansson.h>

#include "services/cli/ops/cluster/cluster.h"

/* If this answer to `status` says that the exporter is silent, adds the reasons that the exporter
 * would have passed on, and raises "health" accordingly. */
void node_verdict_complete(const struct cluster_node *node, json_t *status);

/* {"health": "unknown", "reasons": [...]}, as the exporter says, or else the other services. A new
 * reference. */
json_t *node_verdict_without_consensus(const struct cluster_node *node);

#endif
