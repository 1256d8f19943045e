/* The cards that came beside a recovery. The ledger does not hold them, so each node keeps them in
 * a file beside its key: as long as it can sign, it then knows where the others are. A node without
 * that file learns them from the validators that visit it. */
#include "services/consensus/epochs/epochs.h"

#include <limits.h>
#include <stdlib.h>

#include "common/platform/json/canonical_json.h"
#include "common/platform/json/json_input.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

/* The oldest makes room. */
#define KEPT_CARDS_MAX (4u * VALIDATORS_MAX)
#define FILE_BYTES_MAX (1u * MIB)

static bool name_file(const struct epochs *epochs, char path[PATH_MAX])
{
    return keygen_sibling(conf_str(epochs->env->conf, SETTING_key_file), "peers.json", path,
                          PATH_MAX);
}

/* Returns whether the card was new, or the move of a kept one. */
static bool take(struct epochs *epochs, const struct card *card)
{
    const struct member member = member_of_card(card);

    for (uint32_t i = 0; i < epochs->n_kept_cards; i++) {
        struct card *kept = &epochs->kept_cards[i];
        if (!card_is_of_member(kept, &member))
            continue;
        bool is_move = card_is_move_of(card, kept);
        if (is_move)
            *kept = *card;
        return is_move;
    }
    if (epochs->n_kept_cards == KEPT_CARDS_MAX)
        memmove(epochs->kept_cards, epochs->kept_cards + 1, --epochs->n_kept_cards * sizeof(*card));
    epochs->kept_cards = mem_resize(epochs->kept_cards, (epochs->n_kept_cards + 1) * sizeof(*card));
    epochs->kept_cards[epochs->n_kept_cards++] = *card;
    return true;
}

void kept_cards_load(struct epochs *epochs)
{
    struct error_detail detail = {""};
    char path[PATH_MAX];
    json_t *cards = nullptr;
    struct card card;

    enum apm_err err = name_file(epochs, path)
                           ? json_input_file(path, FILE_BYTES_MAX, 0, &cards, &detail)
                           : APM_ERR_NOT_FOUND;
    for (size_t i = 0; i < json_array_size(cards); i++) {
        if (card_from_json(json_array_get(cards, i), &card, &detail) == APM_OK &&
            card_verify(&card))
            (void)take(epochs, &card);
        else
            err = APM_ERR_CORRUPT;
    }
    json_decref(cards);
    if (err != APM_OK && err != APM_ERR_NOT_FOUND)
        LOG_WARN("kept_cards_not_read", F_ERR(err), F_STR("path", path),
                 F_STR("meaning", "the other validators bring their cards again"));
}

static void save(const struct epochs *epochs)
{
    struct error_detail detail = {""};
    char path[PATH_MAX];
    json_t *cards = json_array();

    for (uint32_t i = 0; i < epochs->n_kept_cards; i++)
        json_array_append_new(cards, card_to_json(&epochs->kept_cards[i]));
    enum apm_err err =
        name_file(epochs, path) ? json_replace_file(path, cards, 0644, &detail) : APM_ERR_TOO_LARGE;
    if (err != APM_OK)
        LOG_ERROR("kept_cards_not_written", F_ERR(err), F_STR("detail", detail.text));
    json_decref(cards);
}

void kept_cards_put(struct epochs *epochs, const struct card *card)
{
    if (take(epochs, card))
        save(epochs);
}

const struct card *kept_cards_find(const struct epochs *epochs, const struct member *member)
{
    for (uint32_t i = 0; i < epochs->n_kept_cards; i++)
        if (card_is_of_member(&epochs->kept_cards[i], member))
            return &epochs->kept_cards[i];
    return nullptr;
}
