#include "services/consensus/authority/lease/place_share.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/capability/share_count.h"

/* From the root down. Returns how many. */
static uint32_t list_charged(const struct authority *authority, uint32_t payer,
                             uint32_t ret_slots[PLACE_CHARGES_MAX])
{
    const struct capability *capability = &authority->capabilities[payer];

    ret_slots[0] = capability->root;
    ret_slots[1] = capability->branch;
    ret_slots[2] = payer;
    return capability->depth < PLACE_CHARGES_MAX ? capability->depth + 1 : PLACE_CHARGES_MAX;
}

bool place_share_has_room(const struct authority *authority, uint32_t payer, uint32_t n_before)
{
    const struct table *table = &authority->queues.place_table;
    uint32_t slots[PLACE_CHARGES_MAX], n_free = table->capacity - table->n;
    uint32_t n = list_charged(authority, payer, slots);

    if (n_before == 0 && promise_covers(authority, payer, SHARE_OF_WAITERS))
        return n_free > 0;
    n_free = share_less(n_free, promise_reserved(authority, SHARE_OF_WAITERS) + n_before);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t n_used = authority->capabilities[slots[i]].n_waiters + n_before;
        if (n_used >= n_free)
            return false;
        n_free -= n_used;
    }
    return true;
}

void place_share_take(struct authority *authority, struct place *place, uint32_t payer)
{
    uint32_t slots[PLACE_CHARGES_MAX];

    place->n_charges = list_charged(authority, payer, slots);
    for (uint32_t i = 0; i < place->n_charges; i++) {
        struct capability *capability = &authority->capabilities[slots[i]];
        share_set_waiters(authority, slots[i], capability->n_waiters + 1);
        place->charges[i] = (struct place_charge){slots[i], capability->number};
    }
}

/* A place does not keep an ended capability, so its slot may hold another one by now. */
static bool is_still_there(const struct authority *authority, const struct place_charge *charge)
{
    return authority->capabilities[charge->slot].number == charge->number;
}

void place_share_give_back(struct authority *authority, const struct place *place)
{
    for (uint32_t i = 0; i < place->n_charges; i++) {
        struct capability *capability = &authority->capabilities[place->charges[i].slot];
        if (!is_still_there(authority, &place->charges[i]))
            continue;
        MUST(capability->n_waiters > 0);
        share_set_waiters(authority, place->charges[i].slot, capability->n_waiters - 1);
    }
}

uint32_t place_share_payer(const struct authority *authority, const struct place *place,
                           uint64_t time_ms)
{
    const struct place_charge *charge = &place->charges[place->n_charges - 1];
    bool is_live =
        is_still_there(authority, charge) && capability_is_live(authority, charge->slot, time_ms);

    return is_live ? charge->slot : SLOT_NONE;
}
