#include "services/cli/ops/lease/lease_selection.h"

#include "common/platform/os/mem.h"
#include "services/cli/ops/base/phrases.h"

constexpr unsigned SESSION_ID_DIGITS = 16;

/* libapm2 (session_lease.c) issues a session's own lease as PREFIX#ID to the holder "session". The
 * number of its members says nothing: it may be 0, and any named lease can have members too. */
static bool is_session(const json_t *lease)
{
    const char *mark = strrchr(json_text(lease, "resource"), '#');

    return strcmp(json_text(lease, "holder"), "session") == 0 && mark != nullptr &&
           strlen(mark + 1) == SESSION_ID_DIGITS &&
           strspn(mark + 1, "0123456789abcdef") == SESSION_ID_DIGITS;
}

static bool matches(const struct lease_selection *selection, const json_t *lease)
{
    const char *prefix = selection->prefix, *holder = selection->holder;

    return (prefix == nullptr ||
            strncmp(json_text(lease, "resource"), prefix, strlen(prefix)) == 0) &&
           (holder == nullptr || strcmp(json_text(lease, "holder"), holder) == 0);
}

bool lease_selection_keeps(void *context, const json_t *lease)
{
    struct lease_selection *selection = context;

    if (!matches(selection, lease))
        return false;
    bool is_hidden = selection->hides_sessions && is_session(lease);
    selection->n_hidden += is_hidden;
    return !is_hidden;
}

char *lease_selection_sort_key(const json_t *lease)
{
    return mem_strdup(json_text(lease, "resource"));
}
