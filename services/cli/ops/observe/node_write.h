/*
 * node_write - what surrounds a write without a key, whose author is the node on this host.
 *
 * The node answers as soon as it has the record itself, and the others fetch it. So the command
 * asks the node how many have done so.
 */
#ifndef APM2_OBSERVE_NODE_WRITE_H
#define APM2_OBSERVE_NODE_WRITE_H

#include "services/cli/ops/observe/observer.h"

/* True if the command is on a node's host, and is given no key to sign with. */
bool node_write_is_asked(const struct observer *observer);
/* Before the write: waits until the node's clock has passed every removal of the id. */
void node_write_await_removals(struct observer *observer);
/* After the write by `observer->node`: waits until enough nodes store the record, and sets "nodes"
 * in `result`, which has its "feed" and "seq". Otherwise the error is UNDECIDED. */
[[nodiscard]] enum apm_err node_write_await_copies(struct observer *observer, json_t *result);

/* All of that for one value. The result has "feed", "seq" and "nodes"; it is nullptr after an
 * error. */
json_t *node_write_put(struct observer *observer, json_t *json);

#endif
