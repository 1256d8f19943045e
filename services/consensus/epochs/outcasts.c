/* Former validators that a recovery has left out. One may turn up again with its old keys and its
 * old ledger. It cannot reach the new validators, whose keys and addresses it does not know, so
 * they look for it at its old address and tell it. */
#include "services/consensus/epochs/epochs.h"

#include "common/platform/os/clock.h"

/* By then its address may belong to somebody else. */
constexpr uint64_t SEARCH_MS = 30 * UINT64_C(86400000);
/* Longer than it takes to visit them all. */
constexpr unsigned QUORUM_MEMORY_MS = 60000;

static bool is_outcast(const struct epochs *epochs, const struct card *card)
{
    const struct membership *members = epochs->roster->members;

    for (uint32_t i = 0; i < members->n; i++)
        if (members->cards[i].id[0] != 0 &&
            (card_has_keys_of(card, &members->cards[i]) || card_is_at(card, &members->cards[i])))
            return false;
    return card->id[0] != 0 && !card_has_keys_of(card, &epochs->roster->card);
}

const struct card *outcasts_next(const struct epochs *epochs, uint32_t *cursor)
{
    const struct former_cards *former = replica_former_cards(epochs->replica);
    const struct kept_proof *recovery = recovery_last(epochs);
    uint32_t n = VALIDATORS_MAX + epochs->n_kept_cards;

    if (!recovery_has_begun(epochs) || epochs->roster->self >= epochs->roster->members->n ||
        driver_now_ms(epochs->driver) > recovery->expires_at_ms + SEARCH_MS)
        return nullptr;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t at = *cursor % n;
        const struct card *card =
            at < VALIDATORS_MAX ? &former->list[at].now : &epochs->kept_cards[at - VALIDATORS_MAX];
        *cursor = at + 1;
        if (is_outcast(epochs, card))
            return card;
    }
    return nullptr;
}

bool outcasts_have_quorum(const struct epochs *epochs)
{
    return epochs->outcasts_worked_ms != 0 &&
           clock_mono_ms() < epochs->outcasts_worked_ms + QUORUM_MEMORY_MS;
}
