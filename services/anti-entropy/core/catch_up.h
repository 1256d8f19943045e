/*
 * catch_up - when anti-entropy fetches blocks for this node's consensus, and what it offers to it.
 *
 * Pure. From time to time consensus is asked for its height. While the gap is wide (planner.h),
 * `fetch` requests ranges from all peers at once. They are checked (range_check.h) and offered to
 * consensus in order, one at a time; its reply is the credit for the next.
 *
 * The caller sets the time of `fetch`, sends its requests, and keeps the range of each ready slot.
 */
#ifndef APM2_ANTI_ENTROPY_CATCH_UP_H
#define APM2_ANTI_ENTROPY_CATCH_UP_H

#include "common/pure/cert/cert.h"
#include "common/pure/fetch/block_fetch.h"

/* Between two beats. Consensus takes a longer silence for our absence (planner.c). */
#define CATCH_UP_REST_MS 1000u

/* Begins as zeros, with `set` given and `fetch` initialised. */
struct catch_up {
    const struct validator_set *set; /* borrowed */
    struct block_fetch fetch;
    bool is_held;      /* consensus fetches by itself, so no range is asked for */
    bool is_blocked;   /* consensus could not use the last offer, and has not moved since */
    bool is_asking;    /* consensus has not replied yet */
    uint64_t question; /* the number of the last question */
    uint64_t asked_ms;
    uint64_t poll_ms;           /* when the next question is due */
    struct range_slot *offered; /* with the last question; nullptr: it only asks for the height */
    uint64_t committed;
    uint64_t bytes; /* of the run */
    struct catch_up_last {
        uint64_t blocks, bytes, took_ms;
    } last;
};

/* What the caller has to do about a range or a reply. */
struct catch_up_news {
    const struct range_slot *kept; /* keep the range for this slot, unless it is nullptr */
    bool has_begun_or_ended;
    enum strike_reason reason; /* unless it is STRIKE_NONE, `peer` got a strike for `what` */
    uint32_t peer;
    const char *what;
};

struct catch_up_news catch_up_take_range(struct catch_up *run, uint32_t from,
                                         const struct wire_range *range);

/* May peers be asked for more? Near the tip, only what is under way is awaited. */
bool catch_up_may_ask(const struct catch_up *run);
/* True: consensus should wait for the ranges that are arriving, instead of fetching them too. */
bool catch_up_is_receiving(const struct catch_up *run, const struct inflow *inflow);

/* True: send consensus the question, with the range that is offered. */
bool catch_up_ask(struct catch_up *run);
/* The question did not leave. */
void catch_up_unasked(struct catch_up *run);

struct catch_up_reply {
    uint64_t request;
    bool is_busy;    /* it had no time for the range, or wants none: ask or offer again */
    bool is_refused; /* it found a lie in it */
    uint64_t committed, tip;
    uint64_t beat_ms; /* the next question, if the chain is at rest; 0: the usual time */
};

struct catch_up_news catch_up_take_reply(struct catch_up *run, const struct catch_up_reply *reply);

/* When a question or a request is due next. */
uint64_t catch_up_deadline_ms(const struct catch_up *run);

#endif
