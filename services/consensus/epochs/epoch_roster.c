/* Decides which card stands at which place of the roster, and tells those that keep something by
 * place. */
#include "services/consensus/epochs/epochs.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

/* ---- cards ---- */

/* Its own card, or one with another signing key that this very node is to use next. */
static bool is_here(const struct epochs *epochs, const struct card *card)
{
    return key_eq(&card->key, &epochs->roster->card.key) ||
           curve_key_eq(&card->services[CARD_CONSENSUS].curve,
                        &epochs->roster->card.services[CARD_CONSENSUS].curve);
}

static void take_newer(const struct card *card, const struct member *member, struct card *ret_card)
{
    if (card_is_of_member(card, member) &&
        (ret_card->id[0] == 0 || card_is_move_of(card, ret_card)))
        *ret_card = *card;
}

/* Returns whether a recovery has added the member without a card. */
static bool find_in_state(const struct epochs *epochs, const struct member *member,
                          struct card *ret_card)
{
    const struct authority *authority = replica_authority(epochs->replica);
    struct card_view view;
    struct card card;
    uint32_t cursor = 0;
    bool is_bare = false;

    while (authority_next_card(authority, &cursor, &view)) {
        if (view.card.size == 0)
            is_bare |= hash_eq(&view.member.instance, &member->instance);
        else if (card_from_record(view.card, &card))
            take_newer(&card, member, ret_card);
    }
    return is_bare;
}

/* The state has it once the block that named the validator is executed here. Until then a node that
 * catches up knows the key alone, unless it is in the newest epoch, too. The state's card comes
 * first, because its keys are the approved ones, and then the one that came with a recovery. */
static void find_card(struct epochs *epochs, const struct member *member, struct card *ret_card)
{
    const struct card *kept = kept_cards_find(epochs, member);

    *ret_card = (struct card){.key = member->key, .instance = member->instance};
    bool is_bare = find_in_state(epochs, member, ret_card);
    if (kept != nullptr)
        take_newer(kept, member, ret_card);
    take_newer(&epochs->roster->card, member, ret_card);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        take_newer(&epochs->roster->members->cards[i], member, ret_card);
        take_newer(&epochs->newest->members.cards[i], member, ret_card);
    }
    if (is_bare && ret_card->id[0] != 0)
        kept_cards_put(epochs, ret_card);
}

/* ---- guests ---- */

/* The next free place below, as long as there is one. */
static void add_guest(const struct epochs *epochs, const struct card *card,
                      struct membership *members, uint32_t *at)
{
    if (card->id[0] == 0 || is_here(epochs, card) || *at <= members->n)
        return;
    for (uint32_t i = 0; i < members->n; i++)
        if (curve_key_eq(&members->cards[i].services[CARD_CONSENSUS].curve,
                         &card->services[CARD_CONSENSUS].curve))
            return; /* it only has a new signing key */
    members->cards[--*at] = *card;
}

static void add_guests(const struct epochs *epochs, struct membership *members)
{
    const struct authority *authority = replica_authority(epochs->replica);
    uint32_t at = SELF_AS_GUEST, cursor = 0;
    struct card_view view;
    struct card card;

    for (uint32_t i = 0; i < epochs->n_left; i++)
        add_guest(epochs, &epochs->left[i], members, &at);
    while (authority_next_card(authority, &cursor, &view))
        if (view.is_candidate && card_from_record(view.card, &card))
            add_guest(epochs, &card, members, &at);
}

/* ---- what is kept by index ---- */

/* Where the peer at this place stood before; VALIDATORS_MAX: nowhere. With another safety record it
 * is somebody new: its probes are numbered from the beginning. */
static uint32_t place_before(const struct membership *before, const struct card *card)
{
    uint32_t i = 0;

    while (i < VALIDATORS_MAX && (card->id[0] == 0 || strcmp(before->cards[i].id, card->id) != 0 ||
                                  !hash_eq(&before->cards[i].instance, &card->instance)))
        i++;
    return i;
}

static void move_all(struct epochs *epochs, const struct membership *before)
{
    uint32_t was[VALIDATORS_MAX];

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        was[i] = place_before(before, &epochs->roster->members->cards[i]);
    peers_renumber(epochs->peers, was);
    outbox_renumber(epochs->outbox, was);
}

/* ---- the bus ---- */

static bool is_among(const struct bus_peer *peers, uint32_t n, const struct card *card)
{
    for (uint32_t i = 0; i < n; i++)
        if (curve_key_eq(&peers[i].curve, &card->services[CARD_CONSENSUS].curve))
            return true;
    return false;
}

uint32_t epoch_roster_peers(const struct epochs *epochs, struct bus_peer peers[VALIDATORS_MAX])
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        const struct card *card = newest_card(epochs, i);
        if (i == epochs->roster->self || card == nullptr || is_here(epochs, card) ||
            is_among(peers, n, card))
            continue;
        peers[n] = (struct bus_peer){.index = i, .is_guest = i >= epochs->roster->members->n};
        memcpy(peers[n].address, card->address, sizeof(card->address));
        peers[n].port = card->services[CARD_CONSENSUS].port;
        peers[n].curve = card->services[CARD_CONSENSUS].curve;
        n++;
    }
    return n;
}

void epoch_roster_reach(struct epochs *epochs)
{
    struct bus_peer *list = mem_new(VALIDATORS_MAX, sizeof(*list));

    peers_reach(epochs->peers, list, epoch_roster_peers(epochs, list));
    free(list);
}

/* ---- changes ---- */

constexpr unsigned TELL_AGAIN_MS = 1000;

/* For this node's other services, as soon as every card is known. */
static void tell_others(struct epochs *epochs)
{
    for (uint32_t i = 0; i < epochs->roster->members->n; i++)
        if (epochs->roster->members->cards[i].id[0] == 0)
            return;
    enum apm_err err = membership_write(epochs->env->run_dir, epochs->roster->members);
    if (err != APM_OK && epochs->tell_again_ms == 0)
        LOG_ERROR("validators_not_written", F_ERR(err), F_STR("folder", epochs->env->run_dir));
    epochs->tell_again_ms = err != APM_OK ? clock_mono_ms() + TELL_AGAIN_MS : 0;
}

static void list_spaces(const struct epochs *epochs, struct membership *members)
{
    const struct ledger *ledger = replica_ledger(epochs->replica);

    for (uint32_t i = 0; i < ledger->n; i++) {
        struct made_space *space = &members->spaces[members->n_spaces];
        if (authority_has_wall_clock(replica_authority(epochs->replica),
                                     log_text(ledger->heads[i].space)))
            memcpy(members->wall_clocks[members->n_wall_clocks++], ledger->heads[i].space,
                   sizeof(ledger->heads[i].space));
        if (ledger->heads[i].made_at == 0)
            continue;
        memcpy(space->name, ledger->heads[i].space, sizeof(space->name));
        space->height = ledger->heads[i].made_at;
        members->n_spaces++;
    }
}

/* A node that joins learns the feed keys in the ledger and on the present cards, but no others. */
static void add_kept_feed_keys(const struct epochs *epochs, struct membership *members)
{
    for (uint32_t i = 0; i < epochs->n_kept_cards; i++) {
        const struct card *kept = &epochs->kept_cards[i];
        const uint32_t n_known = members->ever.n;
        bool is_present = false;
        for (uint32_t at = 0; at < members->n; at++)
            is_present |= key_eq(&members->cards[at].feed, &kept->feed);
        feed_keys_add(&members->ever, kept->id, &kept->feed);
        members->has_unlisted_key |=
            !is_present && (members->ever.n > n_known || n_known == FEED_KEYS_MAX);
    }
}

bool epoch_roster_rebuild(struct epochs *epochs)
{
    const struct members *list = &epochs->members;
    const struct kept_proof *recovery = recovery_last(epochs);
    struct membership *before = mem_new(1, sizeof(*before));
    struct membership *members = mem_new(1, sizeof(*members));

    *before = *epochs->roster->members;
    members->n = list->n;
    members->set = *core_set(epochs->driver->core);
    members->ever = replica_former_cards(epochs->replica)->feed_keys;
    members->recovered_height = recovery != nullptr ? recovery->height : 0;
    for (uint32_t i = 0; i < list->n; i++)
        find_card(epochs, &list->list[i], &members->cards[i]);
    add_kept_feed_keys(epochs, members);
    add_guests(epochs, members);
    list_spaces(epochs, members);
    roster_replace(epochs->roster, members);
    bool is_changed = !membership_is_alike(before, epochs->roster->members);
    newest_take_cards(epochs);
    if (is_changed && epochs->driver->phase != NODE_LOADING)
        move_all(epochs, before);
    if (is_changed)
        epoch_roster_reach(epochs);
    tell_others(epochs);
    free(before);
    free(members);
    return is_changed;
}

/* With one change an epoch, at most one validator leaves; with a recovery, many. Somebody has to
 * tell them (EPOCH 5). A validator with a new key has not left: its old transport key, which may be
 * stolen, is refused. */
static void note_who_left(struct epochs *epochs, const struct members *next)
{
    epochs->n_left = 0;
    epochs->left_heard = 0;
    for (uint32_t i = 0; i < epochs->roster->members->n; i++) {
        const struct card *card = &epochs->roster->members->cards[i];
        const struct member member = member_of_card(card);
        if (!members_have(next, &member.card))
            epochs->left[epochs->n_left++] = *card;
    }
}

static void list_first_members(struct epochs *epochs)
{
    struct members *members = &epochs->members;

    members->n = epochs->roster->genesis->n_validators;
    for (uint32_t i = 0; i < members->n; i++)
        members->list[i] = member_of_card(&epochs->roster->genesis->cards[i]);
}

void epoch_roster_enter(struct epochs *epochs, const struct epoch_proof *proof)
{
    if (proof != nullptr) {
        note_who_left(epochs, &proof->next);
        epochs->members = proof->next;
    } else {
        list_first_members(epochs);
    }
    newest_enter(epochs, proof);
    /* before others read who the validators are, and begin anew, too */
    next_keys_look(epochs, &epochs->members);
    roster_begin_epoch(epochs->roster, epochs->driver->phase == NODE_LOADING ? 0 : clock_mono_ms());
    epochs->cards_version = authority_cards_version(replica_authority(epochs->replica));
    (void)epoch_roster_rebuild(epochs);
}

bool epoch_roster_refresh(struct epochs *epochs)
{
    uint64_t version = authority_cards_version(replica_authority(epochs->replica));

    if (version == epochs->cards_version)
        return false;
    epochs->cards_version = version;
    return epoch_roster_rebuild(epochs);
}

void epoch_roster_guest_heard(struct epochs *epochs, uint32_t guest, uint64_t epoch)
{
    const struct key *key = &epochs->roster->members->cards[guest].key;
    uint64_t own = core_set(epochs->driver->core)->epoch, heard = 0;

    for (uint32_t i = 0; i < epochs->n_left && epoch >= own; i++)
        if (key_eq(&epochs->left[i].key, key))
            heard = UINT64_C(1) << i;
    if ((heard & ~epochs->left_heard) == 0)
        return;
    epochs->left_heard |= heard;
    /* It may be there by another decision of T0 than this node. */
    const struct kept_proof *recovery = recovery_last(epochs);
    if (recovery != nullptr && recovery->epoch == own)
        epochs_send(epochs, guest, own - 1);
}

void epoch_roster_turn(struct epochs *epochs)
{
    if (epochs->tell_again_ms != 0 && clock_mono_ms() >= epochs->tell_again_ms)
        tell_others(epochs);
    uint32_t n = 0;

    if (epochs->left_heard == 0 || !epochs->driver->view.is_settled)
        return;
    for (uint32_t i = 0; i < epochs->n_left; i++) {
        if ((epochs->left_heard >> i & 1) != 0)
            LOG_INFO("let_go", F_STR("id", epochs->left[i].id));
        else
            epochs->left[n++] = epochs->left[i];
    }
    epochs->n_left = n;
    epochs->left_heard = 0;
    (void)epoch_roster_rebuild(epochs);
}

/* ---- start ---- */

void epoch_roster_start(struct epochs *epochs)
{
    struct membership *first = mem_new(1, sizeof(*first));

    epochs->newest = mem_new(1, sizeof(*epochs->newest));
    membership_of_genesis(epochs->roster->genesis, first);
    succession_begin(first, epochs->newest);
    free(first);
    kept_cards_load(epochs);
}

struct hash epoch_roster_instance(const struct epochs *epochs)
{
    const struct authority *authority = replica_authority(epochs->replica);
    struct card_view view;
    uint32_t cursor = 0;

    while (authority_next_card(authority, &cursor, &view))
        if (key_eq(&view.member.key, &epochs->roster->key))
            return view.member.instance;
    return epochs->roster->card.instance;
}
