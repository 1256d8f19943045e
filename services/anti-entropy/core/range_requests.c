#include "services/anti-entropy/core/range_requests.h"

#include <string.h>

#include "common/pure/base/must.h"

#define LATE_TIMES 4u
#define SMOOTHING 8u
#define USUAL_STEP_MIN_MS 100u

static uint64_t lost_ms(const struct range_request *asked)
{
    return asked->asked_ms + (asked->is_excused ? RANGE_REQUEST_EXCUSED_MS : RANGE_REQUEST_LOST_MS);
}

static uint64_t due_ms(const struct range_requests *requests, const struct range_request *asked)
{
    uint64_t late_ms = requests->usual_ms * LATE_TIMES;

    if (late_ms < RANGE_REQUEST_LATE_MIN_MS)
        late_ms = RANGE_REQUEST_LATE_MIN_MS;
    late_ms += asked->asked_ms;
    return asked->is_late || late_ms > lost_ms(asked) ? lost_ms(asked) : late_ms;
}

bool range_requests_may(const struct range_requests *requests, uint32_t peer)
{
    bool has_room = false;

    for (uint32_t i = 0; i < RANGE_REQUESTS_PER_PEER; i++) {
        if (requests->peers[peer][i].is_late)
            return false;
        has_room |= requests->peers[peer][i].request == 0;
    }
    return has_room;
}

void range_requests_add(struct range_requests *requests, uint32_t peer,
                        const struct range_request *asked)
{
    MUST(asked->request != 0 && range_requests_may(requests, peer));
    for (uint32_t i = 0; i < RANGE_REQUESTS_PER_PEER; i++) {
        if (requests->peers[peer][i].request == 0) {
            requests->peers[peer][i] = *asked;
            return;
        }
    }
}

/* A moving average, so that one slow answer changes it little. */
static void learn(struct range_requests *requests, uint64_t took_ms)
{
    uint64_t most_ms = requests->usual_ms * 2 + USUAL_STEP_MIN_MS;

    if (took_ms > most_ms)
        took_ms = most_ms;
    requests->usual_ms = (requests->usual_ms * (SMOOTHING - 1) + took_ms) / SMOOTHING;
}

bool range_requests_take_back(struct range_requests *requests, uint32_t peer, uint64_t request,
                              struct range_request *ret_request)
{
    for (uint32_t i = 0; i < RANGE_REQUESTS_PER_PEER; i++) {
        struct range_request *asked = &requests->peers[peer][i];
        if (asked->request == 0 || asked->request != request)
            continue;
        *ret_request = *asked;
        *asked = (struct range_request){.request = 0};
        return true;
    }
    return false;
}

bool range_requests_answered(struct range_requests *requests, uint32_t peer, uint64_t request,
                             uint64_t now_ms, struct range_request *ret_request)
{
    if (!range_requests_take_back(requests, peer, request, ret_request))
        return false;
    learn(requests, now_ms - ret_request->asked_ms);
    return true;
}

enum range_request_due range_requests_due(struct range_requests *requests, uint64_t now_ms,
                                          uint32_t *ret_peer, struct range_request *ret_request)
{
    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++) {
        for (uint32_t i = 0; i < RANGE_REQUESTS_PER_PEER; i++) {
            struct range_request *asked = &requests->peers[peer][i];
            if (asked->request == 0 || now_ms < due_ms(requests, asked))
                continue;
            *ret_peer = peer;
            *ret_request = *asked;
            if (now_ms < lost_ms(asked)) {
                asked->is_late = true;
                return RANGE_REQUEST_LATE;
            }
            *asked = (struct range_request){.request = 0};
            return RANGE_REQUEST_LOST;
        }
    }
    return RANGE_REQUEST_NOT_DUE;
}

void range_requests_excuse(struct range_requests *requests, uint32_t peer)
{
    for (uint32_t i = 0; i < RANGE_REQUESTS_PER_PEER; i++)
        requests->peers[peer][i].is_excused = true;
}

void range_requests_drop(struct range_requests *requests)
{
    memset(requests->peers, 0, sizeof(requests->peers));
}

uint64_t range_requests_deadline_ms(const struct range_requests *requests)
{
    uint64_t first = UINT64_MAX;

    for (uint32_t peer = 0; peer < VALIDATORS_MAX; peer++) {
        for (uint32_t i = 0; i < RANGE_REQUESTS_PER_PEER; i++) {
            const struct range_request *asked = &requests->peers[peer][i];
            uint64_t due = asked->request != 0 ? due_ms(requests, asked) : UINT64_MAX;
            first = due < first ? due : first;
        }
    }
    return first;
}
