#include "services/consensus/core/vote_set.h"

#include "common/pure/base/must.h"

void vote_set_init(struct vote_set *set, uint32_t n_validators)
{
    MUST(n_validators > 0 && n_validators <= VALIDATORS_MAX);
    set->n_validators = n_validators;
    memset(set->n_kept, 0, sizeof(set->n_kept));
}

static bool ballot_same_statement(const struct ballot *a, const struct ballot *b)
{
    return hash_eq(&a->block, &b->block) && hash_eq(&a->parent, &b->parent) &&
           rank_eq(a->parent_rank, b->parent_rank);
}

const struct ballot *vote_set_find(const struct vote_set *set, uint64_t voter, struct rank rank)
{
    if (voter >= set->n_validators)
        return nullptr;
    for (uint32_t i = 0; i < set->n_kept[voter]; i++)
        if (rank_eq(set->ballots[voter][i].rank, rank))
            return &set->ballots[voter][i];
    return nullptr;
}

enum vote_verdict vote_set_add(struct vote_set *set, uint64_t voter, const struct ballot *ballot)
{
    if (voter >= set->n_validators)
        return VOTE_STRANGER;

    /* The first vote stands: replacing it would let a faulty validator count
     * towards two quorums of the same rank. */
    const struct ballot *first = vote_set_find(set, voter, ballot->rank);
    if (first != nullptr)
        return ballot_same_statement(first, ballot) ? VOTE_REPEATED : VOTE_EQUIVOCATED;

    struct ballot *kept = set->ballots[voter];
    uint32_t place = 0;
    while (place < set->n_kept[voter] && rank_cmp(kept[place].rank, ballot->rank) > 0)
        place++;
    if (place == BALLOTS_KEPT)
        return VOTE_STALE;
    if (set->n_kept[voter] < BALLOTS_KEPT)
        set->n_kept[voter]++;
    memmove(kept + place + 1, kept + place, (set->n_kept[voter] - place - 1) * sizeof(*kept));
    kept[place] = *ballot;
    return VOTE_COUNTED;
}

uint64_t vote_set_agreeing(const struct vote_set *set, const struct ballot *ballot)
{
    uint64_t agreeing = 0;

    for (uint32_t i = 0; i < set->n_validators; i++) {
        const struct ballot *said = vote_set_find(set, i, ballot->rank);
        if (said != nullptr && ballot_same_statement(said, ballot))
            agreeing |= UINT64_C(1) << i;
    }
    return agreeing;
}

/* The signers of a quorum that agrees, 0 if there is none. Exactly a quorum of them: a
 * longer certificate proves nothing more and costs every reader. */
static uint64_t quorum_for(const struct vote_set *set, const struct ballot *ballot)
{
    uint64_t agreeing = vote_set_agreeing(set, ballot);
    uint32_t wanted = quorum_size(set->n_validators);

    if ((uint32_t)__builtin_popcountll(agreeing) < wanted)
        return 0;
    uint64_t signers = 0;
    for (uint32_t taken = 0; taken < wanted; taken++) {
        uint64_t lowest = agreeing & (~agreeing + 1);
        signers |= lowest;
        agreeing ^= lowest;
    }
    return signers;
}

static void copy_sigs(const struct vote_set *set, uint64_t signers, struct rank rank,
                      struct sig *sigs)
{
    for (uint32_t i = 0; i < set->n_validators; i++)
        if (signers & (UINT64_C(1) << i))
            sigs[i] = vote_set_find(set, i, rank)->sig;
}

bool vote_set_qc(const struct vote_set *set, const struct ballot *ballot, struct qc *ret_qc)
{
    uint64_t signers = quorum_for(set, ballot);
    if (signers == 0)
        return false;

    ret_qc->rank = ballot->rank;
    ret_qc->block = ballot->block;
    ret_qc->parent = ballot->parent;
    ret_qc->parent_rank = ballot->parent_rank;
    ret_qc->signers = signers;
    copy_sigs(set, signers, ballot->rank, ret_qc->sigs);
    return true;
}

bool vote_set_cc(const struct vote_set *set, const struct ballot *ballot, struct cc *ret_cc)
{
    uint64_t signers = quorum_for(set, ballot);
    if (signers == 0)
        return false;

    ret_cc->rank = ballot->rank;
    ret_cc->block = ballot->block;
    ret_cc->signers = signers;
    copy_sigs(set, signers, ballot->rank, ret_cc->sigs);
    return true;
}
