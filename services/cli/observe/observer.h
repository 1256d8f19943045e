/*
 * observer - what the observe commands share: their session, their reads and their tables.
 */
#ifndef APM2_OBSERVE_OBSERVER_H
#define APM2_OBSERVE_OBSERVER_H

#include <jansson.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/cluster/session.h"
#include "services/libapm2/apm2_observe.h"
#include "services/cli/output/output_text.h"

/* True if the nodes are elsewhere, or an option asks for what only a client can do. */
bool observer_is_client(const struct invocation *invocation);

struct observer {
    const struct invocation *invocation;
    struct session *session;         /* not open: anti-entropy on this host is asked directly */
    struct apm2_observe_query query; /* from the options */
    bool wants_versions;             /* without a session */
    char *after;
    char node[ID_BYTES_MAX + 1];
    struct key_namer namer;
    struct command_error error;
};

/* Close it also after an error. */
[[nodiscard]] enum apm_err observer_open(const struct invocation *invocation,
                                         enum apm2_observe_what what, bool as_client,
                                         struct observer *ret_observer);
/* Returns the exit code. */
int observer_close(struct observer *observer);
/* The next page as a new reference, or nullptr after an error. After the last one, `after` is
 * nullptr. */
json_t *observer_read(struct observer *observer);
/* The same for APM2_OBSERVE_GET. An id without a value is an error. */
json_t *observer_read_id(struct observer *observer);
/* Prints all pages as they come: as one JSON object with the list `member`, or with `print`. */
typedef void page_printer(struct observer *observer, struct table *table, const json_t *items);
void observer_print_all(struct observer *observer, const char *member, page_printer *print);

/* The table is zeroed before the first page. */
void observer_print_values(struct observer *observer, struct table *table, const json_t *values);
void observer_print_nodes(uint64_t n_nodes);
/* One item of the list that opens a JSON object, or with nullptr the list's end. */
void observer_stream(const char *member, const json_t *item, uint64_t n_before);
void observer_print_json(const json_t *json);
/* One line, without control characters. Free it. */
char *observer_text(const json_t *value);
/* A node's name, or a key's name and first digits. */
struct key_label observer_author(struct observer *observer, const json_t *item);
struct key_label observer_key(struct observer *observer, const char *author);
bool observer_has_name(struct observer *observer, const char *author);

#endif
