#include "services/anti-entropy/requests/requests.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

constexpr unsigned SERVING_MS = 2;
constexpr unsigned RUNNING_MAX = 8;
/* A turn with more pauses than this is a long read. */
constexpr unsigned SHORT_TURN_PAUSES_MAX = 8;

struct tenant_requests {
    struct list_link link;
    uint64_t tenant;
    /* New requests alternate with those that are tried again. */
    struct list fresh, unfinished, woken, parked;
    uint32_t next_list;
    uint64_t woken_ms, wake_ms;
    uint64_t rests_until_ms; /* after a long read */
    bool is_running;
};

struct request_turn {
    uint32_t n_pauses;
    uint64_t others_ms; /* that other tenants' turns took in these pauses */
};

static struct request *take_first(struct list *list)
{
    return OWNER_OF(list_take(list), struct request, link);
}

static struct tenant_requests *tenant_of(const struct list_link *link)
{
    return OWNER_OF(link, struct tenant_requests, link);
}

/* A tenant without requests has not had a turn for longest, so it goes first. It cannot do so twice
 * in one round, because requests are added only between calls of requests_serve. */
void requests_add(struct requests *requests, const struct client_request *message)
{
    struct request *request = request_new(message);
    struct tenant_requests *own = tenant_of(requests->tenants.first);

    while (own != nullptr && own->tenant != request->relay.tenant)
        own = tenant_of(own->link.next);
    admit_note_tenant(requests->admitter, request->relay.tenant);
    if (own == nullptr) {
        own = mem_new(1, sizeof(*own));
        own->tenant = request->relay.tenant;
        list_prepend(&requests->tenants, &own->link);
    }
    list_append(&own->fresh, &request->link);
}

static bool is_ready(struct tenant_requests *own, uint64_t now_ms)
{
    if (own->is_running || now_ms < own->rests_until_ms)
        return false;
    if (own->woken.first == nullptr && own->parked.first != nullptr && now_ms >= own->wake_ms) {
        list_append_all(&own->woken, &own->parked);
        own->woken_ms = now_ms;
    }
    return own->fresh.first != nullptr || own->unfinished.first != nullptr ||
           own->woken.first != nullptr;
}

/* Whatever has paused for a long read, such as an anchor, cannot go on until that has ended. Its
 * tenant therefore rests for as long afterwards. */
static enum request_step attempt(struct requests *requests, struct tenant_requests *own,
                                 struct request *request)
{
    struct request_turn turn = {0, 0}, *outer = requests->turn;
    const uint64_t began_ms = clock_mono_ms();

    own->is_running = true;
    requests->n_running++;
    requests->turn = &turn;
    const enum request_step step = request->relay.report.size > 0
                                       ? admit_report(requests->admitter, request)
                                       : queries_answer(requests->queries, request);
    requests->turn = outer;
    requests->n_running--;
    own->is_running = false;
    const uint64_t ended_ms = clock_mono_ms(), took_ms = ended_ms - began_ms;
    if (outer != nullptr)
        outer->others_ms += took_ms;
    if (turn.n_pauses > SHORT_TURN_PAUSES_MAX)
        own->rests_until_ms = ended_ms + took_ms - turn.others_ms;
    return step;
}

static void take_turn(struct requests *requests, struct tenant_requests *own)
{
    struct list *const lists[] = {&own->fresh, &own->unfinished, &own->woken}, *list;

    do
        list = lists[own->next_list++ % N_ELEMENTS(lists)];
    while (list->first == nullptr);
    struct request *request = take_first(list);
    const enum request_step step = attempt(requests, own, request);
    if (step == REQUEST_ENDED)
        request_destroy(request);
    else
        list_append(step == REQUEST_PARKED ? &own->parked : &own->unfinished, &request->link);
    /* Pause for as long as the pass took, so that parked requests use at most half of the turns. */
    const uint64_t now_ms = clock_mono_ms();
    if (list == &own->woken)
        own->wake_ms = now_ms + (now_ms - own->woken_ms) + REQUESTS_PARKED_MS;
    list_append(&requests->tenants, &own->link);
}

/* Forgets the tenants without requests, and returns how many are ready. */
static uint32_t survey(struct requests *requests, struct tenant_requests **ret_first)
{
    const uint64_t now_ms = clock_mono_ms();
    uint32_t n = 0;

    requests->has_parked = false;
    for (struct tenant_requests *at = tenant_of(requests->tenants.first), *next; at != nullptr;
         at = next) {
        next = tenant_of(at->link.next);
        const bool is_due = is_ready(at, now_ms);
        const bool waits = at->parked.first != nullptr || now_ms < at->rests_until_ms;
        if (is_due && n++ == 0)
            *ret_first = at;
        requests->has_parked |= waits;
        if (!is_due && !waits && !at->is_running) {
            list_remove(&at->link);
            free(at);
        }
    }
    requests->has_ready = n > 0;
    return n;
}

/* Each tenant that is ready gets at least one turn. */
void requests_serve(struct requests *requests)
{
    const uint64_t until_ms = clock_mono_ms() + SERVING_MS;
    struct tenant_requests *first = nullptr;
    const uint32_t n_ready = survey(requests, &first);

    if (requests->turn != nullptr)
        requests->turn->n_pauses++;
    for (uint32_t n = 0; requests->n_running < RUNNING_MAX && survey(requests, &first) > 0 &&
                         (n < n_ready || clock_mono_ms() < until_ms);
         n++)
        take_turn(requests, first);
}

void requests_release(struct requests *requests)
{
    while (requests->tenants.first != nullptr) {
        struct tenant_requests *own = tenant_of(list_take(&requests->tenants));
        struct list *const lists[] = {&own->fresh, &own->unfinished, &own->woken, &own->parked};
        for (size_t i = 0; i < N_ELEMENTS(lists); i++)
            while (lists[i]->first != nullptr)
                request_destroy(take_first(lists[i]));
        free(own);
    }
}
