#include "services/libapm2/confirm/proof_pick.h"

struct group {
    uint64_t peers;
    uint32_t n;
    struct claim_signature signatures[VALIDATORS_MAX];
};

static bool may_join(const struct proof *first, const struct proof *other)
{
    uint64_t from_ms = first->signatures[0].time_ms;

    return other != nullptr && other->epoch == first->epoch &&
           other->signatures[0].time_ms >= from_ms &&
           other->signatures[0].time_ms <= from_ms + PROOF_PICK_SPREAD_MAX_MS &&
           claim_eq(&other->claim, &first->claim);
}

static bool is_stronger(struct claim_times a, struct claim_times b)
{
    if (a.expires_ms != b.expires_ms)
        return a.expires_ms > b.expires_ms;
    return a.latest_ms - a.earliest_ms < b.latest_ms - b.earliest_ms;
}

/* Adds the peer among `candidates` that weakens the group least. False: there is none. */
static bool grow(struct group *group, const struct proof_vote *votes, uint64_t candidates)
{
    struct claim_times best = {0};
    uint32_t chosen = VALIDATORS_MAX;

    for (candidates &= ~group->peers; candidates != 0; candidates &= candidates - 1) {
        uint32_t peer = (uint32_t)__builtin_ctzll(candidates);
        group->signatures[group->n] = votes[peer].proof->signatures[0];
        const struct claim_times times = claim_times_of(group->signatures, group->n + 1);
        if (chosen == VALIDATORS_MAX || is_stronger(times, best)) {
            chosen = peer;
            best = times;
        }
    }
    if (chosen == VALIDATORS_MAX)
        return false;
    group->signatures[group->n++] = votes[chosen].proof->signatures[0];
    group->peers |= UINT64_C(1) << chosen;
    return true;
}

/* The best group in which the peer `first` has the earliest time. False: too few agree with it. */
static bool gather(const struct proof_vote *votes, uint32_t n, uint32_t first, struct group *group)
{
    uint64_t candidates = 0;

    for (uint32_t i = 0; i < n; i++)
        candidates |= (uint64_t)may_join(votes[first].proof, votes[i].proof) << i;
    group->peers = UINT64_C(1) << first;
    group->signatures[0] = votes[first].proof->signatures[0];
    group->n = 1;
    while (group->n < votes[first].n_needed)
        if (!grow(group, votes, candidates))
            return false;
    return true;
}

static bool is_close(const struct group *group, struct claim_times times)
{
    for (uint32_t i = 0; i < group->n; i++)
        if (group->signatures[i].expires_ms != times.expires_ms)
            return false;
    return times.latest_ms - times.earliest_ms <= PROOF_PICK_CLOSE_MS;
}

struct proof_pick proof_pick(const struct proof_vote *votes, uint32_t n)
{
    struct proof_pick pick = {.peers = 0};
    struct claim_times best = {0};
    struct group group;

    for (uint32_t first = 0; first < n; first++) {
        if (votes[first].proof == nullptr || !gather(votes, n, first, &group))
            continue;
        const struct claim_times times = claim_times_of(group.signatures, group.n);
        if (pick.peers == 0 || is_stronger(times, best)) {
            pick = (struct proof_pick){group.peers, is_close(&group, times)};
            best = times;
        }
    }
    return pick;
}
