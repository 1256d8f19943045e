/*
 * watcher_client - talks to apm2d: <dir>/apm2d.sock, where `dir` is a development
 * cluster's directory or the run directory of the node installed on this host.
 */
#ifndef APM2_CLI_WATCHER_CLIENT_H
#define APM2_CLI_WATCHER_CLIENT_H

#include <jansson.h>

#include "services/cli/ops/cluster/cluster.h"
#include "services/cli/ops/cluster/programs.h"

bool watcher_is_running(const char *dir);

/* Verbs as in services/apm2d/control.h; `names` may be empty. ret_state (may be nullptr)
 * is the state after it: a new reference. UNREACHABLE: no watcher. */
[[nodiscard]] enum apm_err watcher_ask(const char *dir, const char *verb, struct word_list names,
                                       json_t **ret_state, struct command_error *ret_error);

/* The same with args as control.h has them, and without advice what to type. */
[[nodiscard]] enum apm_err watcher_request(const char *dir, const char *verb, const json_t *args,
                                           json_t **ret_state, struct command_error *ret_error);

/* In such a state, one service of a node; nullptr: none of these names. */
const json_t *watcher_service(const json_t *state, const char *node, const char *service);

/* Starts apm2d in the background, its log in <dir>/apm2d.log. Returns once it answers. */
[[nodiscard]] enum apm_err watcher_launch(const struct cluster *cluster,
                                          const struct programs *programs,
                                          struct command_error *ret_error);

#endif
