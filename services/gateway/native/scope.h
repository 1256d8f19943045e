/*
 * scope - keeps events of the ledger from a caller whose prefix does not cover them.
 *
 * The cluster lets a key read its whole namespace, so this is up to the gateway. Events are JSON as
 * event_json_of gives it.
 */
#ifndef APM2_NATIVE_SCOPE_H
#define APM2_NATIVE_SCOPE_H

#include <jansson.h>
#include <stdbool.h>

/* The event names resources or objects, and all of them begin with the prefix. */
bool scope_covers_event(const char *prefix, const json_t *event);

/* Removes the changes of other objects from an ObjectsChanged. */
void scope_trim_event(const char *prefix, json_t *event);

#endif
