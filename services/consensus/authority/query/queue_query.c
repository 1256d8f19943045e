#include "services/consensus/authority/query/queue_query.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/apply/lease_end.h"
#include "services/consensus/authority/lease/lease_queue.h"
#include "services/consensus/authority/lease/place_share.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/apply/step_lapse.h"

static struct place_view view_place(const struct authority *authority, uint32_t slot)
{
    const struct place *place = &authority->queues.places[slot];
    const uint32_t payer = place_share_payer(authority, place, authority->time_ms);
    struct place_view view = {authority->queues.place_table.keys[slot], place_holder(place),
                              place->since_ms, place->is_called, .slot = slot};

    /* Validators of older versions name none, and all have to agree. */
    if (payer != SLOT_NONE && authority->rules >= RULES_PARTIES_OF_ACTS)
        view.member = member_of_capability(authority, payer);
    return view;
}

bool authority_find_place(const struct authority *authority, const struct queue_name *name,
                          const struct hash *id, struct place_view *ret_place)
{
    uint32_t slot = lease_queue_find_place(authority, authority_space(authority, name->space),
                                           name->resource, id);
    if (slot == SLOT_NONE)
        return false;

    *ret_place = view_place(authority, slot);
    return true;
}

uint32_t authority_list_places(const struct authority *authority, const struct queue_name *name,
                               struct place_view *ret_places, uint32_t max)
{
    const struct queues *queues = &authority->queues;
    uint32_t space = authority_space(authority, name->space);
    if (space == SLOT_NONE)
        return 0;
    const struct hash key = lease_key(authority, space, name->resource);
    const struct queue *queue = lease_queue_find(authority, &key);
    if (queue == nullptr)
        return 0;

    uint32_t slot = queue->first;
    for (uint32_t i = 0; i < max && slot != SLOT_NONE; i++) {
        ret_places[i] = view_place(authority, slot);
        slot = ring_next(queues->in_queue, queue->first, slot);
    }
    return queue->n;
}

uint32_t authority_changed_places(const struct authority *authority, const uint32_t **ret_slots)
{
    *ret_slots = authority->queues.changed;
    return authority->queues.n_changed;
}

/* 0: work is left over; UINT64_MAX: nobody waits. */
static uint64_t next_work_ms(const struct queues *queues)
{
    bool is_left_over = queues->first_orphan != SLOT_NONE || queues->first_due != SLOT_NONE ||
                        queues->first_called != SLOT_NONE;

    return is_left_over ? 0 : expiry_first_ms(&queues->place_expiry);
}

uint64_t authority_work_due_ms(const struct authority *authority)
{
    uint64_t lease_ms = lease_next_end_ms(authority), place_ms = next_work_ms(&authority->queues);
    uint64_t due_ms = lease_ms < place_ms ? lease_ms : place_ms;
    uint64_t paced_ms = authority->time_ms + DUE_BLOCKS_PACE_MS;

    if (lapse_next_ms(authority) < due_ms)
        due_ms = lapse_next_ms(authority);
    if (authority->first_unmarked != SLOT_NONE)
        due_ms = 0; /* revoked capabilities still keep their actors' places */
    if (authority->objects.orphans.n > 0)
        due_ms = 0;
    if (due_ms == UINT64_MAX)
        return 0;
    if (due_ms <= authority->time_ms)
        return authority->time_ms + 1;
    return due_ms > paced_ms ? due_ms : paced_ms;
}

uint64_t authority_due_ms(const struct authority *authority)
{
    return authority_next_rules(authority) >= RULES_QUEUES ? authority_work_due_ms(authority) : 0;
}
