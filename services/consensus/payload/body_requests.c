#include "services/consensus/payload/body_requests.h"

bool body_requests_take(struct body_requests *requests, const struct hash *id,
                        const struct offerer *offerer, uint64_t now_ms)
{
    uint32_t word;
    memcpy(&word, id->b, sizeof(word)); /* a hash: as good as random */
    struct body_request *request = &requests->requests[word % BODY_REQUESTS_MAX];
    uint64_t bit = UINT64_C(1) << offerer->validator;
    uint32_t n_liars = (offerer->n_validators - 1) / 3;

    if (request->begun_ms == 0 || !hash_eq(&request->id, id))
        *request = (struct body_request){.id = *id, .begun_ms = now_ms};
    else if (now_ms >= request->begun_ms + ((uint64_t)BODY_REQUEST_AGAIN_MS << request->n))
        *request = (struct body_request){
            .id = *id, .begun_ms = now_ms, .n = request->n + (request->n < BODY_REQUEST_DOUBLINGS)};
    if ((request->asked & bit) != 0 || (uint32_t)__builtin_popcountll(request->asked) > n_liars)
        return false;
    request->asked |= bit;
    return true;
}
