#include "services/libapm2/matter.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

#define SHOW_MS 2u

struct matter *matter_find(const struct matters *matters, uint64_t request)
{
    struct number_entry *entry = number_map_find(&matters->by_request, request);

    return entry != NULL ? OWNER_OF(entry, struct matter, request) : NULL;
}

struct matter *matter_add(struct matters *matters, uint32_t n_seats, uint64_t request)
{
    struct matter *matter = mem_new(1, sizeof(*matter));

    matter->request.number = request;
    matter->age_rank = ++matters->last_rank;
    matter->round_ms = matter->spread_ms = CLOCK_NEVER;
    matter->n_seats = n_seats;
    matter->opinions = mem_new(n_seats, sizeof(*matter->opinions));
    matter->ask_ms = mem_new(n_seats, sizeof(*matter->ask_ms));
    matter->n_owed = mem_new(n_seats, sizeof(*matter->n_owed));
    for (uint32_t i = 0; i < n_seats; i++)
        matter->ask_ms[i] = CLOCK_NEVER;
    list_append(&matters->all, &matter->link);
    number_map_add(&matters->by_request, &matter->request);
    return matter;
}

void matter_end(struct matters *matters, struct matter *matter)
{
    if (matter == NULL)
        return;
    list_remove(&matter->link);
    number_map_remove(&matters->by_request, &matter->request);
    agenda_set(&matters->agenda, &matter->alarm, CLOCK_NEVER);
    free(matter->bundle);
    free(matter->refusals);
    free(matter->opinions);
    free(matter->ask_ms);
    free(matter->n_owed);
    free(matter);
}

void matters_end_all(struct matters *matters)
{
    for (struct list_link *link = matters->all.first, *next; link != NULL; link = next) {
        next = link->next;
        matter_end(matters, OWNER_OF(link, struct matter, link));
    }
    number_map_release(&matters->by_request);
    agenda_release(&matters->agenda);
}

void matter_spread(struct matter *matter, uint32_t n_asked)
{
    if (matter->is_spread)
        return;
    matter->is_spread = true;
    for (uint32_t i = 1; i < n_asked; i++)
        if ((matter->shown >> i & 1) == 0)
            matter->ask_ms[i] = 0;
}

void matter_show_early(struct matter *matter, uint32_t n_asked)
{
    for (uint32_t i = 1; i < n_asked; i++)
        matter->ask_ms[i] = clock_mono_ms() + SHOW_MS;
}

void matter_hear_early(struct matter *matter, uint32_t seat, const struct apm2_reply *reply)
{
    if (reply->kind == APM2_OUTCOME && reply->height != 0)
        matter->opinions[seat] = opinion_of_outcome(reply);
    if (reply->kind != APM2_ACCEPTED)
        matter->shown &= ~(UINT64_C(1) << seat);
}

void matter_schedule(struct matters *matters, struct matter *matter)
{
    uint64_t due_ms = matter->round_ms;

    if (!matter->is_spread && matter->spread_ms < due_ms)
        due_ms = matter->spread_ms;
    for (uint32_t i = 0; i < matter->n_seats; i++)
        if (matter->ask_ms[i] < due_ms)
            due_ms = matter->ask_ms[i];
    agenda_set(&matters->agenda, &matter->alarm, due_ms);
}

struct matter *matter_take_due(struct matters *matters, uint64_t now_ms)
{
    struct alarm *alarm = agenda_take(&matters->agenda, now_ms);

    return alarm != NULL ? OWNER_OF(alarm, struct matter, alarm) : NULL;
}
