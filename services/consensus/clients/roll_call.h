/*
 * roll_call - changes of the validators that wait until those who stay have answered.
 *
 * A validator counts as working for some seconds after it has failed. So the node asks all of them
 * when a change arrives, and the quorum guard counts only those that answer. The question is a
 * position_query, which released versions answer too. This is only the queue: it does no I/O.
 */
#ifndef APM2_ROLL_CALL_H
#define APM2_ROLL_CALL_H

#include "services/consensus/mempool/verify_pool.h"

#define ROLL_CALLS_MAX 16u
/* The rounds of reads count from 1, and never come this far. */
#define ROLL_CALL_FIRST_ROUND (UINT64_C(1) << 62)

struct roll_call {
    struct verify_job job; /* holds a reference to its body */
    uint64_t round, epoch;
    uint64_t answered; /* a bit for each validator */
    uint64_t asked_ms;
    uint32_t n_asked;
    bool has_news;
};

/* All zero, it is empty. */
struct roll_calls {
    uint32_t n;
    uint64_t n_begun;
    struct roll_call list[ROLL_CALLS_MAX];
};

/* False: there is no room. */
bool roll_calls_add(struct roll_calls *calls, const struct verify_job *job);
void roll_calls_remove(struct roll_calls *calls, uint32_t i);
void roll_calls_hear(struct roll_calls *calls, uint32_t from,
                     const struct wire_position_answer *answer);
uint64_t roll_calls_deadline_ms(const struct roll_calls *calls);

/* True: the question is to be sent now. A call begins anew in another epoch. */
bool roll_call_must_ask(struct roll_call *call, uint64_t epoch, uint64_t now_ms);
bool roll_call_is_over(const struct roll_call *call, uint64_t round_trip_ms);

#endif
