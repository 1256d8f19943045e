/*
 * etcd_beat - when the keep-alives of a stream start their renewals.
 *
 * A block costs the validators as much as hundreds of renewals. So keep-alives wait for the next
 * beat of the wall clock, which all streams, callers and gateways share. A keep-alive waits at most
 * a sixteenth of its TTL, and not at all if its lease is near its end. Nor is a client held up that
 * opens a stream for each keep-alive, or that sends the next one as soon as it has an answer.
 *
 * Pure. Times are milliseconds of one monotonic clock, except `wall_ms`.
 */
#ifndef APM2_GATEWAY_ETCD_BEAT_H
#define APM2_GATEWAY_ETCD_BEAT_H

#include <stdint.h>

/* The shorter beat is half of it, so they coincide. etcd's Go client repeats a keep-alive that has
 * no answer after 500 ms. */
#define ETCD_BEAT_MAX_MS 400u
/* A lease that would need a shorter beat barely outlasts a failover, and has no time to spare. */
#define ETCD_BEAT_MIN_MS 200u
#define ETCD_BEATS_IN_TTL 16u

/* Zeroed: the stream is new. */
struct etcd_beat {
    uint64_t answered_ms;
    uint64_t resumed_ms; /* the first keep-alive after a pause arrived */
    bool has_answered;
    bool has_overlapped; /* a keep-alive has arrived before the last one had its answer */
};

struct etcd_beat_arrival {
    uint64_t now_ms, wall_ms;
    bool is_alone;   /* all earlier ones of the stream have their answers */
    int64_t ttl_s;   /* 0: not known */
    uint64_t age_ms; /* since the lease's last known renewal */
};

/* Notes a keep-alive, and returns when it is due. Those before it in its stream go with it. */
uint64_t etcd_beat_arrive(struct etcd_beat *beat, const struct etcd_beat_arrival *arrival);
void etcd_beat_answer(struct etcd_beat *beat, uint64_t now_ms);

#endif
