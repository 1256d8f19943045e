#include "services/libapm2/engine/merge_rules.h"

#include <string.h>

#include "common/pure/event/cost.h"
#include "common/pure/event/refusal.h"

bool merge_takes_type(enum event_type type)
{
    return type == EVENT_LeaseIssued || type == EVENT_LeaseRenewed || type == EVENT_LeaseReleased ||
           type == EVENT_LeaseAwaited || type == EVENT_LeaseClaimed ||
           type == EVENT_LeaseAbandoned || event_has_edits(type) ||
           type == EVENT_LeaseRenewedWithGrace;
}

/* The other half is for the bundle's own head and signature. */
struct merge_size merge_room(struct merge_size allowed)
{
    return (struct merge_size){min_u64(allowed.n_events, MERGE_EVENTS_MAX),
                               min_u64(allowed.bytes / 2, MERGE_BYTES_MAX), allowed.cost / 2};
}

bool merge_room_take(struct merge_size *room, enum event_type type, size_t bytes)
{
    uint32_t cost = cost_of_event(type, bytes);

    if (room->n_events == 0 || bytes > room->bytes || cost > room->cost)
        return false;
    *room = (struct merge_size){room->n_events - 1, room->bytes - bytes, room->cost - cost};
    return true;
}

uint32_t merge_refused_position(const char *text)
{
    const struct refusal refusal = refusal_decode(apm_err_name(APM_ERR_REJECTED), text);

    /* All events have the same type and schema, so what is said of one holds for all. */
    if (refusal.event == REFUSAL_NO_EVENT || refusal.outcome == OUTCOME_UNKNOWN_TYPE ||
        refusal.outcome == OUTCOME_UNKNOWN_SCHEMA)
        return MERGE_ALL;
    return refusal.event;
}
