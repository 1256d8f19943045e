/*
 * verify_note - tells a node's consensus what a check of its whole ledger has found, so that
 * status, doctor and the metrics show it.
 */
#ifndef APM2_CLI_VERIFY_NOTE_H
#define APM2_CLI_VERIFY_NOTE_H

#include "services/cli/ops/cluster/cluster.h"

/* `height`: the first bad one, or the last that was checked. A consensus that does not run is not
 * told. */
void verify_note(const struct cluster_node *node, bool is_damaged, uint64_t height);

#endif
