/* The cards of the epoch in force, and what the node keeps by a validator's index. */
#include <stdlib.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/consensus/node.h"

/* ---- cards ---- */

static bool is_self(const struct node *node, const struct card *card)
{
    return key_eq(&card->key, &node->epochs.self.key);
}

/* Its own card, or one with another signing key that this very node is to use next. */
static bool is_here(const struct node *node, const struct card *card)
{
    return is_self(node, card) || curve_key_eq(&card->services[CARD_CONSENSUS].curve,
                                               &node->epochs.self.services[CARD_CONSENSUS].curve);
}

static void take_newer(const struct card *card, const struct member *member, struct card *ret_card)
{
    if (card_is_of_member(card, member) &&
        (ret_card->id[0] == 0 || card_is_move_of(card, ret_card)))
        *ret_card = *card;
}

/* The state has it once the block that named the validator is executed here. Until then a node that
 * catches up knows the key alone, unless it is in the newest epoch, too. The state's card comes
 * first, because its keys are the approved ones. */
static void find_card(const struct node *node, const struct member *member, struct card *ret_card)
{
    const struct authority *authority = replica_authority(node->replica);
    struct card_view view;
    struct card card;
    uint32_t cursor = 0;

    *ret_card = (struct card){.key = member->key, .instance = member->instance};
    while (authority_next_card(authority, &cursor, &view))
        if (card_from_record(view.card, &card))
            take_newer(&card, member, ret_card);
    take_newer(&node->epochs.self, member, ret_card);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        take_newer(&node->members->cards[i], member, ret_card);
        take_newer(&node->epochs.newest->members.cards[i], member, ret_card);
    }
}

/* ---- guests ---- */

/* The next free place below, as long as there is one. */
static void add_guest(const struct node *node, const struct card *card, struct membership *members,
                      uint32_t *at)
{
    if (card->id[0] == 0 || is_here(node, card) || *at <= members->n)
        return;
    for (uint32_t i = 0; i < members->n; i++)
        if (curve_key_eq(&members->cards[i].services[CARD_CONSENSUS].curve,
                         &card->services[CARD_CONSENSUS].curve))
            return; /* it only has a new signing key */
    members->cards[--*at] = *card;
}

static void add_guests(const struct node *node, struct membership *members)
{
    const struct authority *authority = replica_authority(node->replica);
    uint32_t at = SELF_AS_GUEST, cursor = 0;
    struct card_view view;
    struct card card;

    for (uint32_t i = 0; i < node->epochs.n_left; i++)
        add_guest(node, &node->epochs.left[i], members, &at);
    while (authority_next_card(authority, &cursor, &view))
        if (view.is_candidate && card_from_record(view.card, &card))
            add_guest(node, &card, members, &at);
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

struct kept_by_index {
    struct watched_peer watched[VALIDATORS_MAX];
    uint64_t next[VALIDATORS_MAX];
    uint64_t n_missed[VALIDATORS_MAX];
};

static void move_all(struct node *node, const struct membership *before)
{
    struct kept_by_index *old = mem_new(1, sizeof(*old));
    uint64_t now_ms = clock_mono_ms();

    memcpy(old->watched, node->watch.peers, sizeof(old->watched));
    memcpy(old->next, node->outbox.next, sizeof(old->next));
    memcpy(old->n_missed, node->n_missed, sizeof(old->n_missed));
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        uint32_t was = place_before(before, &node->members->cards[i]);
        bool is_new = was == VALIDATORS_MAX;
        /* It has yet to show that it works with its new record: it may be starting anew. */
        node->watch.peers[i] =
            is_new ? (struct watched_peer){.heard_ms = now_ms} : old->watched[was];
        node->watch.peers[i].hears = UINT64_MAX; /* it named others by their old numbers */
        node->outbox.next[i] = is_new ? node->outbox.end : old->next[was]; /* offered later */
        node->n_missed[i] = is_new ? 0 : old->n_missed[was];
    }
    free(old);
    mempool_forget_holders(node->mempool);
}

/* ---- the bus ---- */

static bool is_among(const struct bus_peer *peers, uint32_t n, const struct card *card)
{
    for (uint32_t i = 0; i < n; i++)
        if (curve_key_eq(&peers[i].curve, &card->services[CARD_CONSENSUS].curve))
            return true;
    return false;
}

uint32_t roster_peers(const struct node *node, struct bus_peer peers[VALIDATORS_MAX])
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        const struct card *card = newest_card(node, i);
        if (i == node->self || card == NULL || is_here(node, card) || is_among(peers, n, card))
            continue;
        peers[n] = (struct bus_peer){.index = i, .is_guest = i >= node->members->n};
        memcpy(peers[n].address, card->address, sizeof(card->address));
        peers[n].port = card->services[CARD_CONSENSUS].port;
        peers[n].curve = card->services[CARD_CONSENSUS].curve;
        n++;
    }
    return n;
}

void roster_reach(struct node *node)
{
    struct bus_peer *peers = mem_new(VALIDATORS_MAX, sizeof(*peers));
    struct error_detail detail = {""};
    enum apm_err err = bus_set_peers(node->bus, peers, roster_peers(node, peers), &detail);

    if (err != APM_OK)
        LOG_ERROR("peers_not_connected", F_ERR(err), F_STR("detail", detail.text));
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        node->n_dropped[i] = bus_counters(node->bus, i).dropped;
    free(peers);
}

/* ---- changes ---- */

/* For this node's other services, as soon as every card is known. */
static void tell_others(const struct node *node)
{
    for (uint32_t i = 0; i < node->members->n; i++)
        if (node->members->cards[i].id[0] == 0)
            return;
    enum apm_err err = membership_write(node->env->run_dir, node->members);
    if (err != APM_OK)
        LOG_ERROR("validators_not_written", F_ERR(err), F_STR("folder", node->env->run_dir));
}

static uint32_t find_self(const struct node *node, const struct membership *members)
{
    uint32_t i = 0;

    while (i < members->n && !is_self(node, &members->cards[i]))
        i++;
    return i < members->n ? i : SELF_AS_GUEST;
}

static void list_spaces(const struct node *node, struct membership *members)
{
    const struct ledger *ledger = replica_ledger(node->replica);

    for (uint32_t i = 0; i < ledger->n; i++) {
        struct made_space *space = &members->spaces[members->n_spaces];
        if (authority_has_wall_clock(replica_authority(node->replica),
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

bool roster_rebuild(struct node *node)
{
    const struct members *list = &node->epochs.members;
    const struct kept_proof *recovery = recovery_last(&node->epochs);
    struct membership *before = mem_new(1, sizeof(*before));
    struct membership *members = mem_new(1, sizeof(*members));

    *before = *node->members;
    members->n = list->n;
    members->set = *core_set(node->core);
    members->ever = replica_former_cards(node->replica)->feed_keys;
    members->recovered_height = recovery != NULL ? recovery->height : 0;
    for (uint32_t i = 0; i < list->n; i++)
        find_card(node, &list->list[i], &members->cards[i]);
    add_guests(node, members);
    list_spaces(node, members);
    node->self = find_self(node, members);
    if (node->self >= members->n)
        members->cards[node->self] = node->epochs.self;
    bool is_changed = !membership_is_alike(before, members);
    *node->members = *members;
    newest_take_cards(node);
    if (is_changed && node->phase != NODE_LOADING)
        move_all(node, before);
    if (is_changed)
        roster_reach(node);
    tell_others(node);
    free(before);
    free(members);
    return is_changed;
}

/* With one change an epoch, at most one validator leaves; with a recovery, many. Somebody has to
 * tell them (EPOCH 5). Who stays with another key has not left: its old transport key, which may be
 * stolen, is refused. */
static void note_who_left(struct node *node, const struct members *next)
{
    struct epochs *epochs = &node->epochs;

    epochs->n_left = 0;
    epochs->left_heard = 0;
    for (uint32_t i = 0; i < node->members->n; i++) {
        const struct card *card = &node->members->cards[i];
        const struct member member = member_of_card(card);
        if (!members_have(next, &member.card))
            epochs->left[epochs->n_left++] = *card;
    }
}

static void start_over(struct node *node)
{
    node->strip = (struct vote_strip){.n = 0};
    reads_enter_epoch(node);
    misbehaviour_enter_epoch(node);
    node->sync.is_waiting = false;
    node_share_mempool(node);
    node_name_validators(node);
}

static void list_first_members(struct node *node)
{
    struct members *members = &node->epochs.members;

    members->n = node->genesis->n_validators;
    for (uint32_t i = 0; i < members->n; i++)
        members->list[i] = member_of_card(&node->genesis->cards[i]);
}

void roster_enter(struct node *node, const struct epoch_proof *proof)
{
    struct epochs *epochs = &node->epochs;

    if (proof != NULL) {
        note_who_left(node, &proof->next);
        epochs->members = proof->next;
    } else {
        list_first_members(node);
    }
    newest_enter(node, proof);
    /* before others read who the validators are, and begin anew, too */
    next_keys_look(node, &epochs->members);
    epochs->entered_ms = node->phase == NODE_LOADING ? 0 : clock_mono_ms();
    epochs->cards_version = authority_cards_version(replica_authority(node->replica));
    (void)roster_rebuild(node);
    start_over(node);
}

void roster_refresh(struct node *node)
{
    uint64_t version = authority_cards_version(replica_authority(node->replica));

    if (version == node->epochs.cards_version)
        return;
    node->epochs.cards_version = version;
    if (roster_rebuild(node))
        node_name_validators(node);
}

void roster_guest_heard(struct node *node, uint32_t guest, uint64_t epoch)
{
    struct epochs *epochs = &node->epochs;
    const struct key *key = &node->members->cards[guest].key;
    uint64_t own = core_set(node->core)->epoch, heard = 0;

    for (uint32_t i = 0; i < epochs->n_left && epoch >= own; i++)
        if (key_eq(&epochs->left[i].key, key))
            heard = UINT64_C(1) << i;
    if ((heard & ~epochs->left_heard) == 0)
        return;
    epochs->left_heard |= heard;
    /* It may be there by another decision of T0 than this node. */
    const struct kept_proof *recovery = recovery_last(epochs);
    if (recovery != NULL && recovery->epoch == own)
        epochs_send(node, guest, own - 1);
}

void roster_turn(struct node *node)
{
    struct epochs *epochs = &node->epochs;
    uint32_t n = 0;

    if (epochs->left_heard == 0 || !node->view.is_settled)
        return;
    for (uint32_t i = 0; i < epochs->n_left; i++) {
        if ((epochs->left_heard >> i & 1) != 0)
            LOG_INFO("let_go", F_STR("id", epochs->left[i].id));
        else
            epochs->left[n++] = epochs->left[i];
    }
    epochs->n_left = n;
    epochs->left_heard = 0;
    (void)roster_rebuild(node);
}

/* ---- start ---- */

static bool read_own_card(struct node *node, struct error_detail *ret_detail)
{
    const char *key_file = conf_str(node->env->conf, SETTING_key_file);
    struct card *card = &node->epochs.self;
    char path[1100];

    if (!keygen_sibling(key_file, "card.json", path, sizeof(path)) ||
        card_read(path, card, ret_detail) != APM_OK || !key_eq(&card->key, &node->hello->key)) {
        (void)explain(ret_detail, APM_ERR_CONFIG,
                      "%s: no validator in genesis has this key, and no card lies beside it",
                      key_file);
        return false;
    }
    return true;
}

/* As this node knew them last, so that it lets everybody in from the beginning. */
static void read_members(struct node *node)
{
    struct membership_view *view = mem_new(1, sizeof(*view));

    membership_follow(node->env->run_dir, node->genesis, view);
    node->members = mem_new(1, sizeof(*node->members));
    *node->members = view->members;
    free(view);
}

bool roster_start(struct node *node, struct error_detail *ret_detail)
{
    struct epochs *epochs = &node->epochs;
    uint32_t at = genesis_index_of(node->genesis, &node->hello->key);
    struct membership *first = mem_new(1, sizeof(*first));

    read_members(node);
    epochs->newest = mem_new(1, sizeof(*epochs->newest));
    membership_of_genesis(node->genesis, first);
    succession_begin(first, epochs->newest);
    free(first);
    bool has_card = read_own_card(node, ret_detail);
    if (at < node->genesis->n_validators) {
        if (!has_card || !card_is_move_of(&epochs->self, &node->genesis->cards[at]))
            epochs->self = node->genesis->cards[at];
    } else if (!has_card) {
        return false;
    }
    node->self = find_self(node, node->members);
    node->members->cards[node->self] = epochs->self;
    return true;
}

struct hash roster_instance(const struct node *node)
{
    const struct authority *authority = replica_authority(node->replica);
    struct card_view view;
    uint32_t cursor = 0;

    while (authority_next_card(authority, &cursor, &view))
        if (key_eq(&view.member.key, &node->hello->key))
            return view.member.instance;
    return node->epochs.self.instance;
}
