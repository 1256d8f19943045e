/* Signatures that T0 takes back. */
#include "common/pure/base/hash.h"
#include "common/pure/event/approval.h"
#include "tests/oracle/model/attempt.h"

struct hash model_t0_digest(const struct model *model)
{
    const uint8_t threshold = (uint8_t)model->parameters.t0_threshold;
    const struct span parts[] = {span_of(&threshold, 1), model->parameters.t0_keys};

    return hash_tagged("apm2/root-set/1", parts, 2);
}

uint64_t model_marked_time(const struct hash *t0, uint64_t unit_ms, uint64_t time_ms)
{
    const uint64_t start_ms = time_ms / unit_ms * unit_ms;
    const uint64_t numbers[] = {__builtin_bswap64(unit_ms), __builtin_bswap64(start_ms)};
    const struct span parts[] = {hash_span(t0), span_of(numbers, sizeof(numbers))};
    const struct hash digest = hash_tagged("apm2/t0-binding/1", parts, 2);
    uint64_t first;

    memcpy(&first, digest.b, sizeof(first));
    return start_ms + __builtin_bswap64(first) % unit_ms;
}

bool model_is_bound_to_former_t0(const struct model *model, uint64_t expires_ms)
{
    EACH (set, model->former_t0) {
        const uint64_t replaced_ms = set->at_ms + model->rewound_ms;
        if (expires_ms <= replaced_ms + 30 * DAY_MS &&
            model_marked_time(&set->id, 60000, expires_ms) == expires_ms)
            return true;
        if (expires_ms <= replaced_ms + DAY_MS / 24 &&
            model_marked_time(&set->id, 1000, expires_ms) == expires_ms)
            return true;
    }
    return false;
}

static bool lasts(const struct model *model, const struct model_taken_back *voided)
{
    return model->time_ms < voided->at_ms + model->rewound_ms + 30 * DAY_MS;
}

bool model_is_void(const struct model *model, const struct hash *proposal)
{
    EACH (voided, model->voids)
        if (hash_eq(&voided->id, proposal) && lasts(model, voided))
            return true;
    return false;
}

enum outcome model_void(struct attempt *attempt)
{
    const struct hash *proposal = &attempt->payload.ProposalVoided.proposal;
    struct model *model = attempt->model;
    uint32_t n = 0;

    REQUIRE(model_check_approval(attempt, BY_T0));
    if (model_is_void(model, proposal))
        return OUTCOME_VOID_REPEATED;
    EACH (voided, model->voids)
        if (lasts(model, voided))
            model->voids.at[n++] = *voided;
    model->voids.n = n;
    *APPEND(model->voids) = (struct model_taken_back){*proposal, model->time_ms};
    return OUTCOME_APPLIED;
}
