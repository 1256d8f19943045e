#include "services/consensus/authority/apply/step_lapse.h"

#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/object/object_change.h"
#include "services/consensus/authority/apply/rewind.h"
#include "services/consensus/authority/apply/step_vote.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/type/type.h"
#include "services/consensus/authority/object/typed.h"

static void record(struct authority *authority, struct derived *derived, uint32_t slot)
{
    typed_commit(authority, slot);
    typed_derive(authority, derived, slot, EVENT_ObjectLapsed, true);
}

/* Returns the object's new revision. */
static uint64_t touch(struct authority *authority, const struct derived *derived, uint32_t slot,
                      bool leaves_lease)
{
    const uint64_t revision =
        object_revision(authority, derived->next_number[authority->objects.all[slot].space]);
    const uint16_t yes = vote_counting(authority, slot);

    object_touch(authority, slot, revision, leaves_lease);
    typed_at(authority, slot)->yes = yes;
    return revision;
}

static void move_to(struct authority *authority, struct derived *derived, uint32_t slot,
                    uint32_t state)
{
    struct typed *typed = typed_at(authority, slot);
    const uint64_t revision = touch(authority, derived, slot, true);

    typed_enter(authority, typed, state, 0);
    vote_begin_request(typed, revision);
    record(authority, derived, slot);
}

void lapse_votes(struct authority *authority, struct derived *derived, uint32_t slot)
{
    struct typed *typed = typed_at(authority, slot);

    if (typed->yes == 0 || vote_counting(authority, slot) == typed->yes)
        return;
    (void)touch(authority, derived, slot, false);
    vote_reopen(authority, typed);
    record(authority, derived, slot);
}

void lapse_take(struct authority *authority, struct derived *derived, uint32_t slot)
{
    const struct typed *typed = typed_at(authority, slot);
    const struct definition *definition = typed_definition(typed);
    uint32_t state = typed_state(typed), next = definition_state(definition, state).lapse_to;
    bool ends_vote = definition_takes_votes(definition, state);
    UNCLEARED struct decision decision;

    if (ends_vote) {
        struct tally tally = vote_tally(authority, slot);
        tally.result = VOTE_EXPIRED;
        decision_take(authority, slot, &tally, &decision);
    }
    if (next == DEFINITION_NONE)
        object_expire(authority, derived, slot);
    else
        move_to(authority, derived, slot, next);
    if (ends_vote)
        decision_derive(authority, derived, &decision);
}

bool lapse_is_due(const struct authority *authority, uint32_t slot)
{
    const struct hash *lease_id = &authority->objects.all[slot].lease_id;
    uint64_t lapses_ms = typed_at(authority, slot)->lapses_ms;

    if (lapses_ms != 0 && lapses_ms <= authority->time_ms)
        return true;
    if (hash_is_zero(lease_id))
        return false;
    uint32_t lease = lease_find_id(authority, lease_id);
    return lease == SLOT_NONE ||
           lease_is_over(authority, &authority->leases[lease], authority->time_ms);
}

uint32_t lapse_sweep(struct authority *authority, struct derived *derived, uint32_t max)
{
    uint32_t slot, n = 0;

    for (; n < max && expiry_due(&authority->types->lapses, authority->time_ms, &slot); n++)
        lapse_take(authority, derived, slot);
    return n;
}

uint64_t lapse_next_ms(const struct authority *authority)
{
    return expiry_first_ms(&authority->types->lapses);
}

/* A state that was entered in what is now the future keeps its duration. One that was overdue stays
 * overdue, or an expired approval would come back. The revision stays, since no record tells of
 * this change. */
void lapse_rewind(struct authority *authority, uint32_t slot, uint64_t from_ms)
{
    struct typed *typed = typed_at(authority, slot);
    uint64_t latest_ms = authority->time_ms + REWIND_MARGIN_MS;
    bool was_overdue = typed->lapses_ms <= from_ms;

    if (typed->lapses_ms <= authority->time_ms || (!was_overdue && typed->entered_ms <= latest_ms))
        return;
    typed->lapses_ms =
        was_overdue ? authority->time_ms : latest_ms + (typed->lapses_ms - typed->entered_ms);
    typed->entered_ms = was_overdue ? authority->time_ms : latest_ms;
    typed_commit(authority, slot);
}
