/*
 * observe_command - what the observe commands share: their options, their tables and their JSON.
 */
#ifndef APM2_CLI_OBSERVE_COMMAND_H
#define APM2_CLI_OBSERVE_COMMAND_H

#include "services/cli/ops/observe/observer.h"
#include "services/cli/output/output_text.h"

enum observe_way {
    OBSERVE_AS_CLIENT,
    OBSERVE_EITHER,      /* as a client if observer_is_client() */
    OBSERVE_UNCONNECTED, /* the id is then that of --id, since the argument of a write is its value
                          */
};

/* Opens the observer with the options. Finish it also after an error. */
[[nodiscard]] enum apm_err observer_start(const struct invocation *invocation,
                                          enum apm2_observe_what what, enum observe_way way,
                                          struct observer *ret_observer);
/* Closes it, prints its error, and returns the exit code. */
int observer_finish(const struct invocation *invocation, struct observer *observer);

/* Sends the item as a report, and prints the result. */
void observer_report(const struct invocation *invocation, struct observer *observer,
                     const struct apm2_observation *item);

/* Prints all pages as they come: as one JSON object with the list `member`, or with `print`. */
typedef void page_printer(struct observer *observer, struct table *table, const json_t *items);
void observer_print_all(const struct invocation *invocation, struct observer *observer,
                        const char *member, page_printer *print);

/* The table is zeroed before the first page. */
void observer_print_values(struct observer *observer, struct table *table, const json_t *values);
void observer_print_nodes(uint64_t n_nodes);
/* One item of the list that opens a JSON object, or with nullptr the list's end. */
void observer_stream(const char *member, const json_t *item, uint64_t n_before);
void observer_print_json(const json_t *json);

/* A node's name, or a key's name and first digits. */
struct key_label observer_author(struct observer *observer, const json_t *item);
struct key_label observer_key(struct observer *observer, const char *author);
bool observer_has_name(struct observer *observer, const char *author);

#endif
