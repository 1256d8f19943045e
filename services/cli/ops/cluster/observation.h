/*
 * observation - the local socket of apm2-anti-entropy, and its records for people and
 * programs.
 */
#ifndef APM2_CLI_OBSERVATION_H
#define APM2_CLI_OBSERVATION_H

#include <jansson.h>

#include "common/platform/os/buf.h"
#include "common/platform/service/observation_json.h"
#include "services/cli/ops/cluster/cluster.h"

/* Sends the message to --node or the first node that listens, and waits for the first message
 * of id `reply`. ret_frame is the caller's. */
struct observation_question {
    enum wire_id id;
    const void *message;
    enum wire_id reply;
    char *ret_node; /* room for the name of the node that answered; nullptr: not wanted */
};
[[nodiscard]] enum apm_err observation_ask(const struct target *target,
                                           const struct observation_question *question,
                                           struct buf *ret_frame, struct command_error *ret_error);

/* Which record it became. It is written once, also if the service restarts meanwhile.
 * `ret_node` is as in a question. */
[[nodiscard]] enum apm_err observation_put(const struct target *target,
                                           const struct wire_observe_put *put,
                                           struct observation_place *ret_place, char *ret_node,
                                           struct command_error *ret_error);

/* What the service said in its reply's `error` and `detail`. */
[[nodiscard]] enum apm_err observation_error(struct span error, struct span detail,
                                             struct command_error *ret_error);

/* Appends what the list asks for to the array, as observation_to_json gives it. list->after and
 * list->limit move on. */
[[nodiscard]] enum apm_err observation_list(const struct target *target,
                                            struct wire_observe_list *list, json_t *all,
                                            struct command_error *ret_error);

/* The same, one by one. `bytes` is the record as its author signed it; both borrow for the call. */
struct observation_visitor {
    void *context;
    void (*visit)(void *context, const struct observation_record *observed, struct span bytes);
    /* After the newest one: true, to wait for more. nullptr: that is the end. */
    bool (*wait)(void *context);
    uint64_t *dropped; /* at first 0. With it, records that were dropped unseen are an error */
};
[[nodiscard]] enum apm_err observation_each(const struct target *target,
                                            struct wire_observe_list *list,
                                            const struct observation_visitor *visitor,
                                            struct command_error *ret_error);

/* The body of an `answer` or an `observe_answer`, as a new reference. nullptr: an error. */
json_t *observation_ask_json(const struct target *target,
                             const struct observation_question *question,
                             struct command_error *ret_error);
/* The same for the query `observations`. Takes `args`. */
json_t *observation_query(const struct target *target, json_t *args, char *ret_node,
                          struct command_error *ret_error);

#endif
