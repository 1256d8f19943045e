#include "services/consensus/clients/waiters.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

struct waiters {
    uint32_t max;
    uint32_t n_used; /* of all: the rest was never taken */
    uint32_t n_taken;
    uint32_t free; /* head of a list, SLOT_NONE = empty */
    struct waiter *all;
    struct slot_index index; /* of each bundle the first waiter */
};

struct waiters *waiters_new(uint32_t max, const struct slot_seed *seed)
{
    struct waiters *waiters = mem_new(1, sizeof(*waiters));

    waiters->max = max;
    waiters->free = SLOT_NONE;
    waiters->all = mem_new(max, sizeof(*waiters->all));
    const struct slot_index_config index = {
        .seed = *seed,
        .slots_max = max,
        .links = mem_new(slot_index_links(max), sizeof(uint32_t)),
        .keys = &waiters->all[0].bundle,
        .stride = sizeof(*waiters->all),
        .key_size = sizeof(struct hash),
    };
    slot_index_init(&waiters->index, &index);
    return waiters;
}

void waiters_destroy(struct waiters **waiters)
{
    if (*waiters == nullptr)
        return;
    free((*waiters)->all);
    free((*waiters)->index.config.links);
    free(*waiters);
    *waiters = nullptr;
}

struct waiter *waiters_take(struct waiters *waiters)
{
    uint32_t index = waiters->free;

    if (index != SLOT_NONE)
        waiters->free = waiters->all[index].next;
    else if (waiters->n_used < waiters->max)
        index = waiters->n_used++;
    else
        return nullptr;
    waiters->n_taken++;
    waiters->all[index] = (struct waiter){.next = SLOT_NONE};
    return &waiters->all[index];
}

void waiters_give_back(struct waiters *waiters, struct waiter *waiter)
{
    MUST(waiters->n_taken > 0);
    waiters->n_taken--;
    waiter->next = waiters->free;
    waiters->free = waiters_index(waiters, waiter);
}

uint32_t waiters_index(const struct waiters *waiters, const struct waiter *waiter)
{
    return (uint32_t)(waiter - waiters->all);
}

struct waiter *waiters_at(struct waiters *waiters, uint32_t index)
{
    MUST(index < waiters->n_used);
    return &waiters->all[index];
}

void waiters_hang(struct waiters *waiters, struct waiter *waiter, const struct hash *bundle)
{
    uint32_t first = slot_index_find(&waiters->index, bundle);

    waiter->bundle = *bundle;
    if (first == SLOT_NONE) {
        slot_index_insert(&waiters->index, waiters_index(waiters, waiter));
        return;
    }
    waiter->next = waiters->all[first].next;
    waiters->all[first].next = waiters_index(waiters, waiter);
}

bool waiters_hang_again(struct waiters *waiters, struct waiter *waiter, const struct hash *bundle)
{
    bool has_room = waiters->n_taken <= waiters->max / 2;

    if (has_room)
        waiters_hang(waiters, waiter, bundle);
    else
        waiters_give_back(waiters, waiter);
    return has_room;
}

bool waiters_claim(struct waiters *waiters, const struct hash *bundle, struct waiter *ret_waiter)
{
    uint32_t first = slot_index_find(&waiters->index, bundle);
    if (first == SLOT_NONE)
        return false;

    struct waiter *waiter = &waiters->all[first];
    if (waiter->next == SLOT_NONE) {
        slot_index_remove(&waiters->index, first);
    } else {
        waiter = &waiters->all[waiter->next];
        waiters->all[first].next = waiter->next;
    }
    *ret_waiter = *waiter;
    waiters_give_back(waiters, waiter);
    return true;
}

uint32_t waiters_count(const struct waiters *waiters)
{
    return waiters->n_taken;
}
