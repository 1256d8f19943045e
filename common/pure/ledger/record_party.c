#include "common/pure/ledger/record_party.h"

#include "common/pure/event/outcome.h"

static enum event_type open_event(const struct record *record, struct span *ret_payload)
{
    struct wire_event event;

    if (wire_decode_as(WIRE_event, record->event, &event) != WIRE_OK)
        return EVENT_NONE;
    *ret_payload = event.payload;
    return event_type_of(event.type);
}

/* A step has an unknown name, or a reserved one. */
static bool may_be_named(enum event_type type)
{
    return type == EVENT_NONE || type == EVENT_LeaseIssued || type == EVENT_RootActsApproved ||
           event_info(type)->status == EVENT_LATER;
}

/* Both kinds of record come before the next act, which is an event or the grant to a waiter. */
static struct attribution look_ahead(const struct records *walk, const struct record *record)
{
    struct attribution found = {.is_act_of_t0 = false};
    struct span payload = {nullptr, 0};

    if (!walk->has_derived || walk->derived.after != walk->n_events ||
        record->code != OUTCOME_APPLIED || !may_be_named(open_event(record, &payload)))
        return found;
    struct records ahead = *walk;
    for (struct record next; ahead.has_derived && ahead.derived.after == walk->n_events &&
                             records_next(&ahead, &next);) {
        const enum event_type type = open_event(&next, &payload);
        if (type == EVENT_LeaseIssued)
            break;
        if (type == EVENT_PartyNamed)
            found.party_named = payload;
        if (type == EVENT_SignerNamed)
            found.signer_named = payload;
    }
    return found;
}

/* All events of a bundle after its first are T0's or none is, so one look is enough. */
static bool opens_acts(const struct records *walk, const struct record *second)
{
    return walk->outcomes.codes.data[walk->n_events - 2] == OUTCOME_APPLIED &&
           bundle_first_type(second->bundle) == EVENT_RootActsApproved;
}

struct attribution attribution_next(struct attributing *attributing, const struct records *walk,
                                    const struct record *record)
{
    struct attribution *of_acts = &attributing->of_acts;

    if (record->position == 1)
        of_acts->is_act_of_t0 = opens_acts(walk, record);
    if (record->position > 0 && of_acts->is_act_of_t0)
        return *of_acts;
    const struct attribution found = look_ahead(walk, record);
    if (record->bundle != nullptr && record->position == 0)
        *of_acts = (struct attribution){.signer_named = found.signer_named};
    return found;
}

struct attribution attribution_find(const struct records *start, const struct record *record)
{
    struct attributing attributing = {.of_acts.is_act_of_t0 = false};
    struct attribution found = {.is_act_of_t0 = false};
    struct records walk = *start;

    for (struct record passed; walk.index <= record->index && records_next(&walk, &passed);)
        if (passed.index == record->index ||
            (passed.bundle != nullptr && passed.bundle == record->bundle && passed.position <= 1))
            found = attribution_next(&attributing, &walk, &passed);
    return found;
}

static bool decodes(enum event_type type, struct span bytes, union event_payload *ret_payload)
{
    return bytes.size > 0 && event_payload_decode(type, bytes, ret_payload).verdict == PAYLOAD_OK;
}

struct party attribution_party(const struct attribution *attribution)
{
    UNCLEARED union event_payload payload;

    if (decodes(EVENT_SignerNamed, attribution->signer_named, &payload))
        return (struct party){payload.SignerNamed.key, joint_name_of(payload.SignerNamed.member),
                              payload.SignerNamed.login, payload.SignerNamed.signers};
    if (decodes(EVENT_PartyNamed, attribution->party_named, &payload))
        return (struct party){.key = payload.PartyNamed.issuer,
                              .member = joint_name_of(payload.PartyNamed.member)};
    return (struct party){.key = attribution->is_act_of_t0 ? joint_root_key : (struct key){{0}}};
}

struct party record_party(const struct record *record, const struct attribution *attribution,
                          struct key room[PARTY_SIGNERS_MAX])
{
    const struct party party = attribution_party(attribution);

    return party_is_set(&party) || record->bundle == nullptr || record->code != OUTCOME_APPLIED
               ? party
               : party_of_approvals(record->event, room);
}
