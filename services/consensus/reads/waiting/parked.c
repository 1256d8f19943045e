#include "services/consensus/reads/waiting/parked.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/expiry.h"
#include "common/pure/base/ring.h"

/* Actors that share a cell are counted together. The default limits allow no more groups. */
constexpr unsigned CELLS = 16384;
constexpr unsigned PLACES_PER_STEP = 16384;

struct heap {
    struct expiry order;
    struct expiry_entry entries[PARKED_MAX];
    uint32_t positions[PARKED_MAX];
};

struct parked {
    struct {
        void *question;
        uint32_t group_cell, actor_cell;
        uint32_t place; /* SLOT_NONE: it is in `by_height` */
    } slots[PARKED_MAX];
    uint32_t n, n_touched;
    uint32_t free_slots[PARKED_MAX]; /* n_touched - n of them */
    uint32_t of_group[CELLS], of_actor[CELLS];
    uint8_t seed[crypto_shorthash_KEYBYTES];

    struct heap by_deadline, by_height;
    struct hash ties[PARKED_MAX]; /* all zero: the order among equals does not matter */
    struct ring_link links[PARKED_MAX];
    uint32_t *first_of_place; /* grows with the highest place that was watched */
    uint32_t n_places;
};

static void start_heap(struct heap *heap, const struct hash *ties)
{
    heap->order = (struct expiry){.heap = heap->entries, .places = heap->positions, .keys = ties};
}

struct parked *parked_new(void)
{
    struct parked *parked = mem_new(1, sizeof(*parked));

    randombytes_buf(parked->seed, sizeof(parked->seed));
    start_heap(&parked->by_deadline, parked->ties);
    start_heap(&parked->by_height, parked->ties);
    return parked;
}

void parked_destroy(struct parked **parked)
{
    if (*parked != nullptr)
        free((*parked)->first_of_place);
    free(*parked);
    *parked = nullptr;
}

static uint32_t cell_of(const struct parked *parked, const struct key *actor)
{
    uint64_t hash;

    (void)crypto_shorthash((uint8_t *)&hash, actor->b, sizeof(actor->b), parked->seed);
    return (uint32_t)(hash % CELLS);
}

uint32_t parked_add(struct parked *parked, const struct parking *parking)
{
    uint32_t group = parking->group % CELLS, actor = cell_of(parked, &parking->actor);

    if (parked->of_actor[actor] + parked->of_group[group] >= PARKED_MAX - parked->n)
        return SLOT_NONE;
    uint32_t n_free = parked->n_touched - parked->n;
    uint32_t slot = n_free > 0 ? parked->free_slots[n_free - 1] : parked->n_touched++;
    parked->n++;
    parked->of_group[group]++;
    parked->of_actor[actor]++;
    parked->slots[slot].question = parking->question;
    parked->slots[slot].group_cell = group;
    parked->slots[slot].actor_cell = actor;
    parked->slots[slot].place = SLOT_NONE;
    expiry_set(&parked->by_deadline.order, slot, parking->until_ms);
    expiry_set(&parked->by_height.order, slot, parking->height);
    return slot;
}

static void stop_waiting(struct parked *parked, uint32_t slot)
{
    uint32_t place = parked->slots[slot].place;

    if (place != SLOT_NONE)
        ring_remove(parked->links, &parked->first_of_place[place], slot);
    parked->slots[slot].place = SLOT_NONE;
    expiry_remove(&parked->by_height.order, slot);
}

static void reach_place(struct parked *parked, uint32_t place)
{
    uint32_t n = place + PLACES_PER_STEP;

    if (place < parked->n_places)
        return;
    parked->first_of_place = mem_resize(parked->first_of_place, n * sizeof(uint32_t));
    while (parked->n_places < n)
        parked->first_of_place[parked->n_places++] = SLOT_NONE;
}

void parked_watch(struct parked *parked, uint32_t slot, uint32_t place)
{
    reach_place(parked, place);
    stop_waiting(parked, slot);
    parked->slots[slot].place = place;
    ring_append(parked->links, &parked->first_of_place[place], slot);
}

void *parked_question(const struct parked *parked, uint32_t slot)
{
    return parked->slots[slot].question;
}

void parked_remove(struct parked *parked, uint32_t slot)
{
    stop_waiting(parked, slot);
    expiry_remove(&parked->by_deadline.order, slot);
    parked->of_group[parked->slots[slot].group_cell]--;
    parked->of_actor[parked->slots[slot].actor_cell]--;
    parked->free_slots[parked->n_touched - parked->n] = slot;
    parked->n--;
}

void parked_wake(struct parked *parked, uint32_t place)
{
    while (place < parked->n_places && parked->first_of_place[place] != SLOT_NONE) {
        uint32_t slot = parked->first_of_place[place];
        stop_waiting(parked, slot);
        expiry_set(&parked->by_height.order, slot, 0);
    }
}

static uint32_t find_up_to(const struct heap *heap, uint64_t value)
{
    uint32_t slot;

    return expiry_due(&heap->order, value, &slot) ? slot : SLOT_NONE;
}

uint32_t parked_find_ready(const struct parked *parked, uint64_t height)
{
    return find_up_to(&parked->by_height, height);
}

uint32_t parked_find_late(const struct parked *parked, uint64_t now_ms)
{
    return find_up_to(&parked->by_deadline, now_ms);
}

uint64_t parked_deadline_ms(const struct parked *parked)
{
    return expiry_first_ms(&parked->by_deadline.order);
}
