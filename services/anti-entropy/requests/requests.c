#include "services/anti-entropy/requests/requests.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"

#define SERVING_MS 100u

static void append(struct request_list *list, struct request *request)
{
    request->next = NULL;
    *(list->first != NULL ? &list->last->next : &list->first) = request;
    list->last = request;
}

/* The one behind `before`, or the first. */
static struct request *take_out(struct request_list *list, struct request *before)
{
    struct request **link = before != NULL ? &before->next : &list->first, *request = *link;

    *link = request->next;
    if (list->last == request)
        list->last = before;
    return request;
}

static void answer(struct requests *requests, struct request *request)
{
    const bool is_report = request->relay.report.size > 0;

    if (is_report)
        admit_report(requests->admitter, request);
    if (is_report || queries_answer(requests->queries, request))
        request_destroy(request);
    else
        append(&requests->parked, request);
}

/* Tenants take turns, in the order of their numbers. */
static struct request *next_request(struct requests *requests)
{
    struct request *best = requests->waiting.first, *before = NULL;

    for (struct request *at = best; at->next != NULL; at = at->next) {
        if (at->next->relay.tenant - requests->last_tenant - 1 <
            best->relay.tenant - requests->last_tenant - 1) {
            before = at;
            best = at->next;
        }
    }
    requests->last_tenant = best->relay.tenant;
    return take_out(&requests->waiting, before);
}

void requests_serve(struct requests *requests)
{
    const uint64_t began_ms = clock_mono_ms();

    while (requests->waiting.first != NULL && clock_mono_ms() < began_ms + SERVING_MS)
        answer(requests, next_request(requests));
    const uint64_t served_ms = clock_mono_ms();
    if (served_ms < requests->next_pass_ms)
        return;
    struct request_list parked = requests->parked;
    for (requests->parked.first = NULL; parked.first != NULL;)
        answer(requests, take_out(&parked, NULL));
    /* Pause for as long as this pass took, so that parked requests use at most half of the thread.
     */
    const uint64_t ended_ms = clock_mono_ms(), pass_ms = ended_ms - served_ms;
    requests->next_pass_ms = ended_ms + pass_ms + REQUESTS_PARKED_MS;
}

void requests_add(struct requests *requests, const struct client_request *message)
{
    append(&requests->waiting, request_new(message));
}

void requests_release(struct requests *requests)
{
    while (requests->waiting.first != NULL)
        request_destroy(take_out(&requests->waiting, NULL));
    while (requests->parked.first != NULL)
        request_destroy(take_out(&requests->parked, NULL));
}
