#include "common/pure/governance/headcount.h"

#include "common/pure/event/approval.h"

/* The validator's place, whatever its keys are; members->n: it has none. */
static uint32_t place_of(const struct members *members, const struct member *member)
{
    uint32_t at = 0;

    while (at < members->n && !hash_eq(&members->list[at].card, &member->card))
        at++;
    return at;
}

struct headcount headcount_after(const struct members *now, uint64_t working,
                                 const struct members *next, struct span approvals)
{
    struct headcount count = {
        .changes_set = now->n != next->n, .n = next->n, .quorum = quorum_size(next->n)};

    for (uint32_t i = 0; i < next->n; i++) {
        const struct member *member = &next->list[i];
        uint32_t at = place_of(now, member);
        bool stays = members_pin(now, &member->key, &member->instance) < now->n;
        count.changes_set |= !stays;
        if (at < now->n && (working >> at & 1) != 0)
            count.n_working += stays || approvals_count(approvals, &now->list[at].key, 1) > 0;
    }
    return count;
}
