/*
 * range_requests - requests for ranges that peers have not answered yet.
 *
 * Pure. A peer has at most RANGE_REQUESTS_PER_PEER requests at a time. If an answer takes
 * several times longer than usual, it is late: the range may be requested from another peer,
 * and this peer gets no new request until it has answered or the request has expired. So a
 * slow sender delays catching up only briefly, and a slow line is not taken for misbehaviour.
 */
#ifndef APM2_RANGE_REQUESTS_H
#define APM2_RANGE_REQUESTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/pure/base/limits.h"

#define RANGE_REQUESTS_PER_PEER 3u
#define RANGE_REQUEST_LOST_MS 4000u
#define RANGE_REQUEST_LATE_MIN_MS 300u
#define RANGE_REQUEST_EXCUSED_MS 1000u

struct range_request {
    uint64_t request; /* 0: none */
    uint64_t from, to;
    uint64_t asked_ms;
    uint64_t received_bytes; /* of all answers until it was asked */
    bool is_late;
    bool is_excused; /* if it does not come, the peer is not to blame */
};

struct range_requests {
    struct range_request peers[VALIDATORS_MAX][RANGE_REQUESTS_PER_PEER];
    uint64_t usual_ms; /* of an answer, smoothed */
};

/* False while an answer is late or all places are taken. */
bool range_requests_may(const struct range_requests *requests, uint32_t peer);
/* Only when range_requests says that the peer may be asked. */
void range_requests_add(struct range_requests *requests, uint32_t peer,
                        const struct range_request *asked);
/* False: nobody asked, or its time was over. */
bool range_requests_answered(struct range_requests *requests, uint32_t peer, uint64_t request,
                             uint64_t now_ms, struct range_request *ret_request);

/* It did not leave. False: nobody asked. */
bool range_requests_take_back(struct range_requests *requests, uint32_t peer, uint64_t request,
                              struct range_request *ret_request);

enum range_request_due { RANGE_REQUEST_NOT_DUE, RANGE_REQUEST_LATE, RANGE_REQUEST_LOST };

/* A request that became late, or expired and was removed. Each is reported once. */
enum range_request_due range_requests_due(struct range_requests *requests, uint64_t now_ms,
                                          uint32_t *ret_peer, struct range_request *ret_request);
/* Excuses all open requests of this peer: the answers may have been sent while it could not reach
 * us. They also expire sooner. */
void range_requests_excuse(struct range_requests *requests, uint32_t peer);
/* Drops all open requests. */
void range_requests_drop(struct range_requests *requests);
/* UINT64_MAX: no request is open. */
uint64_t range_requests_deadline_ms(const struct range_requests *requests);

#endif
