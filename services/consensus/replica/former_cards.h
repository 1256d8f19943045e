/*
 * former_cards - the cards that validators had before their present ones.
 *
 * No I/O. A validator that was away when its key was replaced uses its old transport key until it
 * hears of the change. And observations signed with an old feed key still have to reach the nodes
 * that lack them. Limit: one former card for each of the last VALIDATORS_MAX names.
 */
#ifndef APM2_FORMER_CARDS_H
#define APM2_FORMER_CARDS_H

#include "common/platform/keys/card.h"
#include "common/pure/feed/feed.h"
#include "services/consensus/authority/authority.h"

/* All zero: empty. */
struct former_cards {
    uint64_t version; /* of the state's cards */
    uint32_t n;       /* ever */
    struct card_history {
        struct card now, before; /* no id: it had none */
    } list[VALIDATORS_MAX];
    struct feed_keys feed_keys; /* of all validators since genesis */
};

/* Call it whenever the state may have changed. */
void former_cards_update(struct former_cards *former, const struct authority *authority);
/* The card that the same validator had before; nullptr: none. */
const struct card *former_cards_find(const struct former_cards *former, const struct card *card);

#endif
