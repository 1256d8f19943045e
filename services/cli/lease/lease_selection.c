#include "services/cli/lease/lease_selection.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/cli/output/output_text.h"

#define SESSION_ID_DIGITS 16u

/* libapm2 (session_lease.c) issues a session's own lease as PREFIX#ID to the holder "session". The
 * number of its members says nothing: it may be 0, and any named lease can have members too. */
static bool is_session(const json_t *lease)
{
    const char *mark = strrchr(json_text(lease, "resource"), '#');

    return strcmp(json_text(lease, "holder"), "session") == 0 && mark != NULL &&
           strlen(mark + 1) == SESSION_ID_DIGITS &&
           strspn(mark + 1, "0123456789abcdef") == SESSION_ID_DIGITS;
}

static bool matches(const struct lease_selection *selection, const json_t *lease)
{
    const char *prefix = selection->prefix, *holder = selection->holder;

    return (prefix == NULL || strncmp(json_text(lease, "resource"), prefix, strlen(prefix)) == 0) &&
           (holder == NULL || strcmp(json_text(lease, "holder"), holder) == 0);
}

static int by_resource(const void *a, const void *b)
{
    return strcmp(json_text(*(json_t *const *)a, "resource"),
                  json_text(*(json_t *const *)b, "resource"));
}

json_t *lease_selection_apply(const struct lease_selection *selection, const json_t *leases,
                              size_t *ret_n_hidden)
{
    json_t **rows = mem_new(json_array_size(leases) + 1, sizeof(json_t *));
    json_t *selected = json_array();
    size_t n = 0, n_hidden = 0;

    for (size_t i = 0; i < json_array_size(leases); i++) {
        json_t *lease = json_array_get(leases, i);
        if (!matches(selection, lease))
            continue;
        if (selection->hides_sessions && is_session(lease))
            n_hidden++;
        else
            rows[n++] = lease;
    }
    qsort(rows, n, sizeof(json_t *), by_resource);
    for (size_t i = 0; i < n; i++)
        (void)json_array_append(selected, rows[i]);
    free(rows);
    *ret_n_hidden = n_hidden;
    return selected;
}
