#include "services/cli/ops/cluster/observed_state.h"

#include "common/pure/feed/feed.h"

static void take(void *context, const struct observation_record *observed, struct span bytes)
{
    struct observed_state *state = context;

    state->n_records++;
    state->n_held +=
        !record_merge_add(state->merge, &observed->record, bytes, observed->held != FEED_NOT_HELD);
}

enum apm_err observed_state_read(const struct target *target, struct wire_observe_list *list,
                                 struct observed_state *state, struct command_error *ret_error)
{
    const struct observation_visitor visitor = {.context = state, .visit = take};

    return observation_each(target, list, &visitor, ret_error);
}
