#include "services/consensus/authority/lease/lease_party.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/member.h"

void lease_party_record(const struct act *act, const struct lease *lease)
{
    if (act->authority->rules < RULES_PARTIES ||
        (lease->claim_ttl_ms == 0 && !member_space_is_joint(act->authority, act->space)))
        return;
    const struct joint_name member = member_of_capability(act->authority, lease->payer);
    UNCLEARED union event_payload payload;

    payload.PartyNamed = (struct payload_PartyNamed){.lease_id = lease->id,
                                                     .token = lease->token,
                                                     .issuer = lease->issuer,
                                                     .member = joint_name_span(&member)};
    authority_derive(act->authority, act->derived, act->space, EVENT_PartyNamed, &payload);
}
