#include "services/consensus/roster/roster.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/os/mem.h"
#include "common/platform/signature/sig_check.h"

constexpr unsigned NAMES_SHOWN = 6;

static uint32_t find_self(const struct roster *roster, const struct membership *members)
{
    uint32_t i = 0;

    while (i < members->n && !key_eq(&members->cards[i].key, &roster->card.key))
        i++;
    return i < members->n ? i : SELF_AS_GUEST;
}

static bool read_own_card(struct roster *roster, const char *key_file,
                          struct error_detail *ret_detail)
{
    struct card *card = &roster->card;
    char path[1100];

    if (!keygen_sibling(key_file, "card.json", path, sizeof(path)) ||
        card_read(path, card, ret_detail) != APM_OK || !key_eq(&card->key, &roster->key)) {
        (void)explain(ret_detail, APM_ERR_CONFIG,
                      "%s: no validator in genesis has this key, and no card lies beside it",
                      key_file);
        return false;
    }
    return true;
}

/* As this node knew them last, so that it lets everybody in from the beginning. */
static void read_members(struct roster *roster, const char *run_dir)
{
    struct membership_view *view = mem_new(1, sizeof(*view));

    membership_follow(run_dir, roster->genesis, view);
    roster->members = mem_new(1, sizeof(*roster->members));
    *roster->members = view->members;
    free(view);
}

/* A move, or the same keys with another safety record. */
static bool supersedes(const struct card *card, const struct card *first)
{
    return card_is_move_of(card, first) ||
           (card_has_keys_of(card, first) && !hash_eq(&card->instance, &first->instance));
}

static void pin_keys(const struct membership *members)
{
    struct key keys[VALIDATORS_MAX] = {0};

    for (uint32_t i = 0; i < members->n; i++)
        keys[i] = members->cards[i].key;
    sig_check_pin(keys, members->n);
}

bool roster_open(struct roster *roster, const struct roster_config *config,
                 struct error_detail *ret_detail)
{
    const struct genesis *genesis = config->genesis;
    uint32_t at = genesis_index_of(genesis, &config->key);

    roster->genesis = genesis;
    roster->key = config->key;
    read_members(roster, config->run_dir);
    bool has_card = read_own_card(roster, config->key_file, ret_detail);
    if (at < genesis->n_validators) {
        if (!has_card || !supersedes(&roster->card, &genesis->cards[at]))
            roster->card = genesis->cards[at];
    } else if (!has_card) {
        return false;
    }
    roster->self = find_self(roster, roster->members);
    roster->members->cards[roster->self] = roster->card;
    pin_keys(roster->members);
    return true;
}

void roster_close(struct roster *roster)
{
    free(roster->members);
    roster->members = nullptr;
}

void roster_replace(struct roster *roster, const struct membership *members)
{
    *roster->members = *members;
    roster->self = find_self(roster, members);
    if (roster->self >= members->n)
        roster->members->cards[roster->self] = roster->card;
    pin_keys(members);
}

void roster_begin_epoch(struct roster *roster, uint64_t now_ms)
{
    roster->entered_ms = now_ms;
}

const char *roster_name_of(const struct roster *roster, uint32_t validator)
{
    return validator < VALIDATORS_MAX ? roster->members->cards[validator].id : "";
}

void roster_names_of(const struct roster *roster, uint64_t set, char *text, size_t capacity)
{
    uint32_t left = (uint32_t)__builtin_popcountll(set), n = 0;
    size_t used = 0;

    (void)snprintf(text, capacity, "nobody");
    for (uint32_t i = 0; i < roster->members->n && used < capacity; i++) {
        if (!(set & (UINT64_C(1) << i)))
            continue;
        left--;
        bool is_last = left == 0;
        if (n == NAMES_SHOWN && !is_last) {
            (void)snprintf(text + used, capacity - used, " and %u more", left + 1);
            return;
        }
        const char *between = n == 0 ? "" : is_last ? " and " : ", ";
        int size =
            snprintf(text + used, capacity - used, "%s%s", between, roster_name_of(roster, i));
        used += size > 0 ? (size_t)size : 0;
        n++;
    }
}
