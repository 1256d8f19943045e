#include "services/consensus/replica/former_cards.h"

/* The oldest makes room. */
static struct card_history *find_history(struct former_cards *former, const struct card *card)
{
    for (uint32_t i = 0; i < N_ELEMENTS(former->list); i++)
        if (strcmp(former->list[i].now.id, card->id) == 0)
            return &former->list[i];
    struct card_history *history = &former->list[former->n++ % N_ELEMENTS(former->list)];
    *history = (struct card_history){.now = *card};
    return history;
}

void former_cards_update(struct former_cards *former, const struct authority *authority)
{
    uint64_t version = authority_cards_version(authority);
    struct card_view view;
    struct card card;
    uint32_t cursor = 0;

    if (former->n > 0 && former->version == version)
        return;
    former->version = version;
    while (authority_next_card(authority, &cursor, &view)) {
        if (view.is_candidate || !card_from_record(view.card, &card))
            continue;
        feed_keys_add(&former->feed_keys, card.id, &card.feed);
        struct card_history *history = find_history(former, &card);
        if (curve_key_eq(&history->now.services[CARD_CONSENSUS].curve,
                         &card.services[CARD_CONSENSUS].curve))
            continue;
        history->before = history->now;
        history->now = card;
    }
}

const struct card *former_cards_find(const struct former_cards *former, const struct card *card)
{
    for (uint32_t i = 0; i < N_ELEMENTS(former->list); i++)
        if (strcmp(former->list[i].now.id, card->id) == 0 && former->list[i].before.id[0] != 0)
            return &former->list[i].before;
    return nullptr;
}
