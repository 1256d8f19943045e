/*
 * full_table - says which limit of genesis an event has reached, or a share goes beyond.
 *
 * `limits` is a node's answer to the question `parameters`; NULL when no node gave one.
 */
#ifndef APM2_CLI_FULL_TABLE_H
#define APM2_CLI_FULL_TABLE_H

#include <jansson.h>

#include "common/pure/event/event.h"
#include "services/cli/line/say.h"

/* After STATE_FULL: replaces the error's message and hint. They stay when the answer does not tell,
 * and for changes of the validators and namespaces. */
void full_table_name(const json_t *limits, enum event_type type, struct command_error *error);
/* The same; it asks a node. */
void full_table_explain(const struct invocation *invocation, enum event_type type,
                        struct command_error *error);

/* The limit of genesis with this name if the share is above it, else 0. */
uint64_t full_table_exceeded(const json_t *limits, const char *name, uint64_t share);
/* After a grant: a note on stderr for each share that is more than the whole table. */
void full_table_warn(const struct invocation *invocation);

#endif
