/*
 * merge_line - how long requests wait for one another, so that they can share one message.
 *
 * The client library merges the requests of one key into bundles, and the gateway has etcd's
 * readers share one question for the present revision. Tell the line when a request arrives, and
 * when a shared message leaves or is answered. Send what waits at merge_line_due_ms.
 *
 * Pure. Times are milliseconds of one monotonic clock.
 */
#ifndef APM2_MERGE_LINE_H
#define APM2_MERGE_LINE_H

#include <stdint.h>

/* While fewer bundles are under way, a request leaves at once: a quiet caller never waits. */
#define MERGE_UNDER_WAY 3u
#define MERGE_WAIT_MS 2u
/* The callers of a bundle with so many requests are expected to come back with further ones. */
#define MERGE_CROWD 8u
#define MERGE_CROWD_WAIT_MS 5u
#define MERGE_CROWD_WAIT_MAX_MS 12u
/* While so many merged requests are under way, new ones wait for their outcome. */
#define MERGE_BUSY 32u
#define MERGE_BUSY_WAIT_MS 50u
#define MERGE_EVENTS_MAX 100u

/* Zeroed: the key is quiet. */
struct merge_line {
    uint32_t n_waiting;   /* requests */
    uint32_t n_urgent;    /* those of them on which a lease depends */
    uint32_t n_under_way; /* bundles of such requests */
    uint32_t n_merged;    /* requests that are under way in shared bundles */
    uint32_t n_expected;  /* callers of a crowd that have not come back yet */
    uint64_t left_ms;     /* the last crowd left */
    uint64_t answered_ms; /* the last crowd was answered */
    uint64_t took_ms;     /* from its departure to its answer */
    uint64_t stirred_ms;  /* a crowd was answered, or one of it came back */
};

/* A bundle with so many requests leaves, or has its outcome. */
void merge_line_depart(struct merge_line *line, uint32_t n_requests, uint64_t now_ms);
void merge_line_answer(struct merge_line *line, uint32_t n_requests, uint64_t now_ms);
/* Notes a new request. The caller keeps the first four counts of the line. */
void merge_line_greet(struct merge_line *line, uint64_t now_ms);
/* When the request that has waited since `oldest_ms` leaves, with those behind it. The first of a
 * crowd waits for the rest: alone, it would start a block that they all have to wait for. A block
 * costs as much as a hundred events, so a busy key also waits a while for its last crowd's outcome.
 */
uint64_t merge_line_due_ms(const struct merge_line *line, uint64_t oldest_ms);

#endif
