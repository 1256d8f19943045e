#include "services/libapm2/confirm/tally.h"

#include "common/pure/read/vouched.h"

static uint64_t tally_told(const struct tally *tally)
{
    uint64_t peers = 0;

    for (uint32_t i = 0; i < tally->n_peers; i++)
        if (tally->digests[i].has_answered)
            peers |= peer_bit(i);
    return peers;
}

static uint64_t tally_supporters(const struct tally *tally, const struct hash *fact)
{
    uint64_t peers = 0;

    for (uint32_t i = 0; i < tally->n_peers; i++)
        if (tally->digests[i].has_answered && hash_eq(&tally->digests[i].fact, fact))
            peers |= peer_bit(i);
    return peers;
}

bool tally_is_split(const struct tally *tally)
{
    uint64_t told = tally_told(tally);

    return told != 0 && tally_supporters(tally, &tally->digests[peer_set_first(told)].fact) != told;
}

uint64_t tally_without_content(const struct tally *tally)
{
    uint64_t peers = 0;

    for (uint32_t i = 0; i < tally->n_peers; i++)
        if (tally->digests[i].lacks_content)
            peers |= peer_bit(i);
    return peers;
}

static bool is_vouched_content(const struct tally *tally, const struct answer_digest *answer)
{
    return answer->has_answered && !answer->lacks_content &&
           peer_set_count(tally_supporters(tally, &answer->fact)) >= tally->n_needed;
}

bool tally_has_content(const struct tally *tally)
{
    for (uint32_t i = 0; i < tally->n_peers; i++)
        if (!tally->digests[i].is_failure && is_vouched_content(tally, &tally->digests[i]))
            return true;
    return false;
}

static bool have_equal_details(const struct tally *tally, uint64_t peers)
{
    for (uint64_t left = peers; left != 0; left &= left - 1) {
        const struct hash *all = &tally->digests[peer_set_first(left)].all;
        uint32_t n_equal = 0;
        for (uint64_t others = left; others != 0; others &= others - 1)
            n_equal += hash_eq(&tally->digests[peer_set_first(others)].all, all);
        if (n_equal >= tally->n_needed)
            return true;
    }
    return false;
}

/* Otherwise a liar and one validator with a broken database could make a read fail. */
static bool may_others_answer(const struct tally *tally, uint32_t n_reachable)
{
    uint32_t n_failed = 0;

    for (uint32_t i = 0; i < tally->n_peers; i++)
        n_failed += tally->digests[i].has_answered && tally->digests[i].is_failure;
    return tally->n_needed > 1 && n_reachable - n_failed >= tally->n_needed;
}

uint64_t tally_settle(const struct tally *tally)
{
    uint32_t n_reachable = tally->n_peers - peer_set_count(tally->absent & ~tally_told(tally));
    uint32_t n_median = 2 * tally->n_needed - 1;

    for (uint32_t i = 0; i < tally->n_peers; i++) {
        const struct answer_digest *answer = &tally->digests[i];
        if (!is_vouched_content(tally, answer))
            continue;
        uint64_t peers = tally_supporters(tally, &answer->fact);
        if (tally->is_overdue)
            return peers;
        if (answer->is_failure && may_others_answer(tally, n_reachable))
            continue;
        if (peer_set_count(peers) >= n_median || n_reachable < n_median ||
            have_equal_details(tally, peers))
            return peers;
    }
    return 0;
}

static bool is_due_to_clocks(const struct answer_digest *one, const struct answer_digest *other)
{
    return (one->is_near_end && !other->is_present) || (other->is_near_end && !one->is_present);
}

uint64_t tally_dissenters(const struct tally *round, const struct answer_digest *agreed)
{
    uint64_t supporters = tally_supporters(round, &agreed->fact), peers = 0;

    if (agreed->proves_nothing || peer_set_count(supporters) < round->n_needed)
        return 0;
    for (uint64_t left = tally_told(round) & ~supporters; left != 0; left &= left - 1) {
        const struct answer_digest *dissent = &round->digests[peer_set_first(left)];
        bool is_excused = dissent->proves_nothing;
        for (uint64_t others = supporters; others != 0; others &= others - 1)
            is_excused |= is_due_to_clocks(dissent, &round->digests[peer_set_first(others)]);
        if (!is_excused)
            peers |= peer_bit(peer_set_first(left));
    }
    return peers;
}

static uint64_t vouched_height(const struct tally *round, const struct hash *fact,
                               enum row_role role)
{
    uint64_t heights[VALIDATORS_MAX];
    uint32_t n = 0;

    for (uint64_t left = tally_supporters(round, fact); left != 0; left &= left - 1)
        heights[n++] = round->digests[peer_set_first(left)].height;
    return vouched_number(role, heights, n, round->n_needed);
}

/* Either the agreed fact held throughout, and the suspect denied it in the middle round. Or the
 * suspect's own claim would have held throughout, and the others denied it. */
uint64_t tally_convict(const struct tally *first, const struct tally *last,
                       const struct answer_digest *agreed, uint64_t suspects)
{
    uint64_t guilty = 0;

    if (suspects == 0 || agreed->is_present)
        return suspects;
    uint64_t height = vouched_height(first, &agreed->fact, ROLE_LOWER);
    if (height != 0 && height >= vouched_height(last, &agreed->fact, ROLE_UPPER))
        return suspects;
    for (uint64_t left = suspects; left != 0; left &= left - 1) {
        const struct answer_digest *claim = &first->digests[peer_set_first(left)];
        if (claim->is_present && hash_eq(&claim->fact, &last->digests[peer_set_first(left)].fact))
            guilty |= peer_bit(peer_set_first(left));
    }
    return guilty;
}
