#include "services/consensus/clients/roll_call.h"

constexpr unsigned RESEND_MS = 100;
/* Less than a client waits before it also tries another node, which might admit the change later.
 */
constexpr unsigned PATIENCE_MS = 1000;

bool roll_calls_add(struct roll_calls *calls, const struct verify_job *job)
{
    if (calls->n == ROLL_CALLS_MAX)
        return false;
    calls->list[calls->n++] =
        (struct roll_call){.job = *job, .round = ROLL_CALL_FIRST_ROUND + calls->n_begun++};
    (void)body_ref(job->body);
    return true;
}

void roll_calls_remove(struct roll_calls *calls, uint32_t i)
{
    body_unref(&calls->list[i].job.body);
    memmove(&calls->list[i], &calls->list[i + 1], (--calls->n - i) * sizeof(calls->list[0]));
}

void roll_calls_hear(struct roll_calls *calls, uint32_t from,
                     const struct wire_position_answer *answer)
{
    for (uint32_t i = 0; i < calls->n; i++) {
        struct roll_call *call = &calls->list[i];
        if (call->round != answer->round || call->epoch != answer->epoch)
            continue;
        call->has_news |= (call->answered >> from & 1) == 0;
        call->answered |= UINT64_C(1) << from;
    }
}

uint64_t roll_calls_deadline_ms(const struct roll_calls *calls)
{
    uint64_t due_ms = UINT64_MAX;

    for (uint32_t i = 0; i < calls->n; i++)
        if (calls->list[i].asked_ms + RESEND_MS < due_ms)
            due_ms = calls->list[i].asked_ms + RESEND_MS;
    return due_ms;
}

bool roll_call_must_ask(struct roll_call *call, uint64_t epoch, uint64_t now_ms)
{
    if (call->epoch != epoch)
        call->answered = call->n_asked = 0;
    else if (now_ms < call->asked_ms + RESEND_MS)
        return false;
    call->epoch = epoch;
    call->asked_ms = now_ms;
    call->n_asked++;
    call->has_news = true;
    return true;
}

/* Questions are counted, so that a stall of this node is not taken for the others' silence. */
bool roll_call_is_over(const struct roll_call *call, uint64_t round_trip_ms)
{
    return (uint64_t)call->n_asked * RESEND_MS > PATIENCE_MS + 2 * round_trip_ms;
}
