#include "common/pure/event/party.h"

#include "common/pure/event/approval.h"

static_assert(PARTY_SIGNERS_MAX == APPROVALS_MAX, "a party has room for all approvals");

struct party party_of_approvals(struct span event, struct key room[PARTY_SIGNERS_MAX])
{
    struct party party = {.key = {{0}}};
    UNCLEARED union event_payload payload;
    struct wire_event record;

    if (wire_decode_as(WIRE_event, event, &record) != WIRE_OK)
        return party;
    const enum event_type type = event_type_of(record.type);
    if (type == EVENT_NONE || !approval_is_needed(type) ||
        event_payload_decode(type, record.payload, &payload).verdict != PAYLOAD_OK)
        return party;
    const struct span approvals = *approvals_of(type, &payload);
    const size_t n = approvals.size / APPROVAL_BYTES;
    for (size_t i = 0; i < n; i++)
        memcpy(room[i].b, approvals.data + i * APPROVAL_BYTES, sizeof(room[i].b));
    party.signers = span_of(room, n * sizeof(*room));
    if (type == EVENT_RootActsApproved)
        party.key = joint_root_key;
    return party;
}

struct party party_of_tenure(const struct key *key, const struct key_tenure *tenure,
                             uint64_t height)
{
    struct party party = {.key = *key};

    if (height <= tenure->member_after)
        return party;
    party.member = tenure->member;
    if (height > tenure->login_after)
        party.login = tenure->login;
    return party;
}
