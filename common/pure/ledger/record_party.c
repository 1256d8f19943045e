#include "common/pure/ledger/record_party.h"

#include "common/pure/event/outcome.h"

bool record_is_act_of_t0(const struct records *walk, const struct record *record)
{
    return record->position > 0 &&
           walk->outcomes.codes.data[walk->n_events - 1 - record->position] == OUTCOME_APPLIED &&
           bundle_first_type(record->bundle) == EVENT_RootActsApproved;
}

static enum event_type open_event(const struct record *record, struct span *ret_payload)
{
    struct wire_event event;

    if (wire_decode_as(WIRE_event, record->event, &event) != WIRE_OK)
        return EVENT_NONE;
    *ret_payload = event.payload;
    return event_type_of(event.type);
}

struct span record_attribution(const struct records *walk, const struct record *record)
{
    const struct span none = {NULL, 0};
    struct span payload = none;

    if (!walk->has_derived || walk->derived.after != walk->n_events ||
        record->code != OUTCOME_APPLIED || open_event(record, &payload) != EVENT_LeaseIssued)
        return none;
    /* Only the ends of leases that made room for this one can stand in between. */
    struct records ahead = *walk;
    for (struct record next; records_next(&ahead, &next) && next.bundle == NULL;) {
        const enum event_type type = open_event(&next, &payload);
        if (type != EVENT_LeaseExpired)
            return type == EVENT_PartyNamed ? payload : none;
    }
    return none;
}
