#include "services/cli/ops/cluster/state_progress.h"

#include <stdio.h>
#include <string.h>

#include "common/platform/json/json_field.h"

struct state_progress state_progress_of(const json_t *status)
{
    const json_t *fetch = json_object_get(status, "state_fetch");
    const char *step = json_text(fetch, "step"), *trouble = json_text(fetch, "trouble");
    unsigned long long height = json_u64(fetch, "height");
    struct state_progress progress = {""};
    const size_t room = sizeof(progress.text);

    if (trouble[0] != 0)
        (void)snprintf(progress.text, room, "cannot store the state, and will try again: %s",
                       trouble);
    else if (strcmp(step, "consent") == 0)
        (void)snprintf(progress.text, room,
                       "lacks blocks that its peers have pruned: see `apm2 help sync from-state`");
    else if (strcmp(step, "seek") == 0)
        (void)snprintf(progress.text, room, "looks for a certified state");
    else if (strcmp(step, "fetch") == 0)
        (void)snprintf(progress.text, room, "fetches the state at height %llu: %llu of %llu pieces",
                       height, (unsigned long long)json_u64(fetch, "pieces_here"),
                       (unsigned long long)json_u64(fetch, "pieces"));
    else if (strcmp(step, "install") == 0)
        (void)snprintf(progress.text, room, "installs the state at height %llu", height);
    return progress;
}
