#include "common/pure/governance/electorate.h"

static bool validators_may_approve(enum event_type type)
{
    return type == EVENT_ValidatorRemoved || type == EVENT_ValidatorReinstated ||
           type == EVENT_ValidatorKeyRotated;
}

struct support electorate_count(const struct electorate *electorate, enum event_type type,
                                struct span approvals)
{
    const struct t0_set *t0 = electorate->t0;
    struct support support = {.t0 = 0};

    if (!electorate->is_about_rules) {
        support.t0 = approvals_count(approvals, t0->keys, t0->n);
        support.t0_needed = t0->threshold;
    }
    if (electorate->is_about_rules || electorate->is_rewind || validators_may_approve(type)) {
        support.validators =
            approvals_count(approvals, electorate->validators, electorate->n_validators);
        support.validators_needed = quorum_size(electorate->n_validators);
    }
    if (electorate->next != nullptr) {
        support.next = approvals_count(approvals, electorate->next->keys, electorate->next->n);
        support.next_needed = electorate->next->threshold;
    }
    return support;
}

bool electorate_read_next(const struct payload_RootSetChanged *payload, struct t0_set *ret_next)
{
    struct t0_set next = {.threshold = (uint32_t)payload->threshold};

    if (payload->keys.size % sizeof(struct key) != 0 || payload->keys.size > sizeof(next.keys))
        return false;
    next.n = (uint32_t)(payload->keys.size / sizeof(struct key));
    memcpy(next.keys, payload->keys.data, payload->keys.size);
    if (!t0_is_valid(&next))
        return false;
    *ret_next = next;
    return true;
}

bool support_suffices(const struct support *support)
{
    if (support->next < support->next_needed)
        return false;
    return (support->t0_needed > 0 && support->t0 >= support->t0_needed) ||
           (support->validators_needed > 0 && support->validators >= support->validators_needed);
}
