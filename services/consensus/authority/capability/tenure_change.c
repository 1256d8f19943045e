#include "services/consensus/authority/capability/tenure_change.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/lookup/tenure.h"
#include "services/consensus/authority/state/validator_set.h"

static uint64_t present_height(const struct authority *authority)
{
    return authority->validators->height + 1;
}

void tenure_note_move(struct authority *authority, uint32_t slot)
{
    struct capability *all = authority->capabilities;

    /* This is noted in every namespace, because any of them can become joint later. */
    if (authority->rules < RULES_PARTIES_OF_ACTS)
        return;
    const struct capability *login = login_find(authority, all[slot].space, &all[slot].subject_key);
    if (login != &all[slot] && capability_is_login(&all[slot])) /* a further part of it */
        return;
    if (login != nullptr && (login != &all[slot] || login->next_of_subject != SLOT_NONE))
        all[login - all].shares_key = true;
}

void tenure_note_holder(struct authority *authority, uint32_t slot)
{
    struct capability *capability = &authority->capabilities[slot];

    if (authority->rules < RULES_PARTIES_OF_ACTS || capability->depth == 0)
        return;
    const struct joint_name member = member_of_capability(authority, slot);
    capability->joined_height = present_height(authority);
    tenure_note_move(authority, slot);
    if (capability_is_login(capability) || !joint_name_is_set(&member))
        return;
    const uint64_t earlier =
        tenure_start(authority, capability->subject, capability->space, &member, slot);
    if (earlier < capability->joined_height)
        capability->joined_height = earlier;
}

void tenure_note_member(struct authority *authority, uint32_t slot)
{
    if (authority->rules >= RULES_PARTIES_OF_ACTS)
        authority->capabilities[slot].assigned_height = present_height(authority);
}

void tenure_begin(struct authority *authority)
{
    struct capability *all = authority->capabilities;

    for (uint32_t root = authority->first_root; root != SLOT_NONE; root = all[root].next_sibling)
        for (uint32_t at = all[root].first_child; at != SLOT_NONE; at = all[at].next_sibling)
            all[at].assigned_height = authority->validators->height;
}
