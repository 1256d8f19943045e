/*
 * lease_selection - which leases `lease list` shows, and in which order.
 *
 * The command selects from the complete list, because nodes neither filter nor sort it.
 */
#ifndef APM2_CLI_LEASE_SELECTION_H
#define APM2_CLI_LEASE_SELECTION_H

#include <jansson.h>

struct lease_selection {
    const char *prefix; /* of the resource; nullptr = any */
    const char *holder; /* the whole name; nullptr = any */
    bool hides_sessions;
    size_t n_hidden; /* leases that match, but were left out because they are sessions' own */
};

/* For struct object_list; the context is the selection. Leases are sorted by the bytes of their
 * resources. */
bool lease_selection_keeps(void *context, const json_t *lease);
char *lease_selection_sort_key(const json_t *lease);

#endif
