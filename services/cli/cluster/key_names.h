/*
 * key_names - keys as people see them.
 */
#ifndef APM2_KEY_NAMES_H
#define APM2_KEY_NAMES_H

#include <jansson.h>

#include "common/pure/event/event.h"
#include "services/cli/line/command.h"

/* The names in --namespace by key in hex, as a new reference. Empty if they cannot be read. */
json_t *key_names_read(const struct invocation *invocation);

/* "Ann Lee (3fa94c0e71b2)", or the whole key if `name` is NULL. */
struct key_label {
    char text[6 * EVENT_KEY_NAME_MAX + 24];
};
struct key_label key_label(const char *key, const json_t *name);
/* Of {"key", "name"}. */
struct key_label key_label_of(const json_t *person);

#endif
