/*
 * inflow - which peers are sending large frames to this node, and whether another would be faster.
 *
 * Pure. On a narrow line a frame takes a minute, so no fixed time can tell whether an answer is
 * lost. The node therefore looks at the bytes that have arrived so far, and waits while a peer is
 * *sending*: while its unfinished frame grows.
 *
 * A liar could use that to stall the node by trickling. A sender is *outpaced* when, for two
 * seconds, everything that arrives is less than a third of what an idle peer has shown that it can
 * deliver. A full line outpaces nobody, however unevenly the senders share it, because asking
 * another peer would gain nothing. If no other peer has a transfer to show its rate with, one is
 * asked for a second's worth of padding: the *line test*.
 *
 * Times are monotonic milliseconds. Sets of peers have a bit for each place among the validators.
 */
#ifndef APM2_INFLOW_H
#define APM2_INFLOW_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

/* While a peer is sending, the user looks at least this often. */
#define INFLOW_LOOK_MS 200u
/* A look of this age is good enough for a decision. */
#define INFLOW_FRESH_MS 10u
#define INFLOW_TEST_BYTES_MAX (1u * MIB)

/* What the connections of one peer show. */
struct inflow_sample {
    uint64_t arrived_bytes;    /* ever */
    uint64_t unfinished_bytes; /* of those, in frames that have not been taken yet */
};

struct inflow_peer {
    uint64_t arrived_bytes;
    uint64_t bytes_per_s; /* in the last window, which is about a second long */
    uint64_t outpaced_ms; /* when it last was; 0: never */

    uint64_t window_bytes;          /* arrived_bytes when the window began */
    uint64_t moved_bytes, moved_ms; /* the size of its unfinished frames, and since when */
    uint64_t began_ms, seen_ms;     /* it has been sending without a pause between these times */
    uint64_t shown_per_s, shown_ms; /* the rate that it has shown lately, and when */
};

/* Begins as zeros. */
struct inflow {
    uint64_t looked_ms;
    uint64_t sending;
    uint64_t delivering;  /* of those, the ones that have not been outpaced since they began */
    uint64_t bytes_per_s; /* of all peers, in the last window */
    struct inflow_peer peers[VALIDATORS_MAX];

    uint64_t window_ms;
    uint32_t n_slow_windows;
    struct inflow_test {
        bool is_due;
        uint32_t peer;
        uint64_t asked_ms;
        uint64_t beside_per_s; /* what arrived from all peers before it */
        uint64_t pause_ms;     /* until the next one, unless that rate falls */
    } test;
};

void inflow_look(struct inflow *inflow, const struct inflow_sample *samples, uint32_t n,
                 uint64_t now_ms);
/* When the next look is due; UINT64_MAX: nobody is sending. */
uint64_t inflow_deadline_ms(const struct inflow *inflow);
/* The peers that were outpaced within the last minute. They are asked only if no other can be. */
uint64_t inflow_left(const struct inflow *inflow);

/* How many bytes of padding to ask *ret_peer for, which is one of `able`. 0: no test is due. */
uint64_t inflow_begin_test(struct inflow *inflow, uint64_t able, uint32_t *ret_peer);
/* The padding has arrived from that peer. `rtt_ms` is the part of its time that was distance. */
void inflow_end_test(struct inflow *inflow, uint64_t n_bytes, uint64_t rtt_ms, uint64_t now_ms);

#endif
