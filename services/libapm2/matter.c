#include "services/libapm2/matter.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

struct matter **matter_find(struct matter **list, uint64_t request)
{
    while (*list != NULL && (*list)->request != request)
        list = &(*list)->next;
    return list;
}

struct matter *matter_add(struct matter **list, uint32_t n_seats, uint64_t request)
{
    struct matter *matter = mem_new(1, sizeof(*matter));

    matter->request = request;
    matter->round_ms = matter->spread_ms = CLOCK_NEVER;
    matter->opinions = mem_new(n_seats, sizeof(*matter->opinions));
    matter->ask_ms = mem_new(n_seats, sizeof(*matter->ask_ms));
    matter->n_owed = mem_new(n_seats, sizeof(*matter->n_owed));
    for (uint32_t i = 0; i < n_seats; i++)
        matter->ask_ms[i] = CLOCK_NEVER;
    matter->next = *list;
    *list = matter;
    return matter;
}

void matter_end(struct matter **at)
{
    struct matter *matter = *at;

    if (matter == NULL)
        return;
    *at = matter->next;
    free(matter->bundle);
    free(matter->verb);
    free(matter->args);
    free(matter->opinions);
    free(matter->ask_ms);
    free(matter->n_owed);
    free(matter);
}
