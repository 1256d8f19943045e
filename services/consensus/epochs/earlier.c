/* The cards that validators had before their present ones. Who was away when its own key was
 * replaced goes on with the old one until it hears of that. And what was signed with an old feed
 * key still has to reach nodes that lack it. */
#include "services/consensus/node.h"

/* The oldest makes room. */
static struct card_history *find_history(struct earlier_cards *earlier, const struct card *card)
{
    for (uint32_t i = 0; i < N_ELEMENTS(earlier->list); i++)
        if (strcmp(earlier->list[i].now.id, card->id) == 0)
            return &earlier->list[i];
    struct card_history *history = &earlier->list[earlier->n++ % N_ELEMENTS(earlier->list)];
    *history = (struct card_history){.now = *card};
    return history;
}

void earlier_look(struct node *node)
{
    const struct authority *authority = execution_authority(node->execution);
    struct earlier_cards *earlier = &node->epochs.earlier;
    uint64_t version = authority_cards_version(authority);
    struct card_view view;
    struct card card;
    uint32_t cursor = 0;

    if (earlier->n > 0 && earlier->version == version)
        return;
    earlier->version = version;
    while (authority_next_card(authority, &cursor, &view)) {
        if (view.is_candidate || !card_from_record(view.card, &card))
            continue;
        feed_keys_add(&earlier->feed_keys, card.id, &card.feed);
        struct card_history *history = find_history(earlier, &card);
        if (curve_key_eq(&history->now.services[CARD_CONSENSUS].curve,
                         &card.services[CARD_CONSENSUS].curve))
            continue;
        history->before = history->now;
        history->now = card;
    }
}

const struct card *earlier_card(const struct node *node, const struct card *card)
{
    const struct earlier_cards *earlier = &node->epochs.earlier;

    for (uint32_t i = 0; i < N_ELEMENTS(earlier->list); i++)
        if (strcmp(earlier->list[i].now.id, card->id) == 0 && earlier->list[i].before.id[0] != 0)
            return &earlier->list[i].before;
    return NULL;
}
