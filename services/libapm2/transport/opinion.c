/* Hashes the replies about a bundle, so that panel.c can compare them between nodes. */
#include "services/libapm2/transport/opinion.h"

#include <stdio.h>

#include "common/pure/base/hash.h"
#include "services/libapm2/transport/client.h"

struct opinion opinion_of_outcome(const struct apm2_reply *reply)
{
    uint64_t numbers[] = {reply->height, reply->index};
    const struct span parts[] = {
        span_of(reply->bundle, sizeof(reply->bundle)), span_of(reply->block, sizeof(reply->block)),
        span_of(numbers, sizeof(numbers)), span_of(reply->codes, reply->n_codes)};
    struct opinion opinion = {.has_answered = true};
    struct span lease;
    size_t cursor = 0;

    opinion.fact = hash_tagged("apm2/outcome/1", parts, N_ELEMENTS(parts));
    opinion.all = opinion.fact;
    while (reply->leases != nullptr && blobs_next(&reply->leases->list, &cursor, &lease)) {
        const struct span more[] = {span_of(opinion.all.b, sizeof(opinion.all.b)), lease};
        opinion.all = hash_tagged("apm2/outcome/1", more, N_ELEMENTS(more));
    }
    return opinion;
}

struct hash opinion_of_refusal(const struct apm2_reply *reply)
{
    const struct span parts[] = {span_of(reply->error, strlen(reply->error) + 1),
                                 span_of(reply->detail, strlen(reply->detail))};
    bool has_expired = reply->kind == APM2_OUTCOME ||
                       refusal_decode(reply->error, reply->detail).outcome == OUTCOME_EXPIRED;

    /* An expiry hashes no parts, so all expiries are equal. */
    return hash_tagged("apm2/refusal/1", parts, has_expired ? 0 : N_ELEMENTS(parts));
}

uint32_t opinion_of_cause(const struct apm2_reply *reply)
{
    const struct refusal refusal = refusal_decode(reply->error, reply->detail);
    const enum outcome outcome = reply->kind == APM2_OUTCOME ? OUTCOME_EXPIRED : refusal.outcome;

    /* OUTCOME_APPLIED means that the refusal names no outcome code. Outcome codes are numbered
     * after the values of enum apm_err, so that the two sets cannot collide. */
    return outcome != OUTCOME_APPLIED ? APM_ERR_END + (uint32_t)outcome : (uint32_t)refusal.err;
}
