/*
 * lease_selection - which leases `lease list` shows, and in which order.
 *
 * The command selects from the complete list, because nodes neither filter nor sort it.
 */
#ifndef APM2_CLI_LEASE_SELECTION_H
#define APM2_CLI_LEASE_SELECTION_H

#include <jansson.h>
#include <stdbool.h>

struct lease_selection {
    const char *prefix; /* of the resource; NULL = any */
    const char *holder; /* the whole name; NULL = any */
    bool hides_sessions;
};

/* A new array of the selected leases, sorted by the bytes of their resources. ret_n_hidden counts
 * the leases that match, but are left out because they are sessions' own. */
json_t *lease_selection_apply(const struct lease_selection *selection, const json_t *leases,
                              size_t *ret_n_hidden);

#endif
