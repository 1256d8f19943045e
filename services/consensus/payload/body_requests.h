/*
 * body_requests - which of the bodies that were offered were asked for lately, and from whom.
 *
 * Pure. Several validators may offer the same body, and f of them may never send it. So f + 1 are
 * asked, and more only after a time that doubles. A few thousand of the newest are remembered; a
 * forgotten one may be asked for once too often.
 */
#ifndef APM2_BODY_REQUESTS_H
#define APM2_BODY_REQUESTS_H

#include "common/pure/base/ids.h"

#define BODY_REQUESTS_MAX 8192u
#define BODY_REQUEST_AGAIN_MS 200u
#define BODY_REQUEST_DOUBLINGS 4u

struct body_request {
    struct hash id;
    uint64_t begun_ms; /* of this round; 0: free */
    uint64_t asked;    /* in it, a bit each */
    uint32_t n;        /* rounds before */
};

struct body_requests {
    struct body_request requests[BODY_REQUESTS_MAX]; /* by the first bits of the id */
};

struct offerer {
    uint32_t validator;
    uint32_t n_validators;
};

/* May the offerer be asked for it now? Then that is noted. */
bool body_requests_take(struct body_requests *requests, const struct hash *id,
                        const struct offerer *offerer, uint64_t now_ms);

#endif
