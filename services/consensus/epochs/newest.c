/* The newest epoch that is proven here. A node that was away, or is new, may hear of it long before
 * it has the blocks that lead there (succession.h). */
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/consensus/node.h"

void newest_enter(struct node *node, const struct epoch_proof *proof)
{
    struct succession *newest = node->epochs.newest;

    if (proof != NULL && core_set(node->core)->epoch > newest->members.set.epoch)
        succession_enter(newest, core_set(node->core), &proof->next);
}

void newest_take_cards(struct node *node)
{
    for (uint32_t i = 0; i < node->members->n; i++)
        if (succession_take_approved_card(node->epochs.newest, &node->members->cards[i]) ==
            CARD_FORGED)
            LOG_WARN("card_not_signed", F_STR("id", node->members->cards[i].id));
}

uint64_t newest_epoch(const struct node *node)
{
    const struct succession *newest = node->epochs.newest;
    uint64_t own = core_set(node->core)->epoch, proven = newest->members.set.epoch;

    if (succession_is_complete(newest))
        return proven;
    return own < proven ? own : proven - 1;
}

/* Somebody who came since stands in for each validator that has gone: who has the blocks is in
 * force, and what this node takes from them is proven by other signatures than theirs. */
static uint32_t find_stand_in(const struct members *then, const struct members *now, uint32_t place)
{
    uint32_t n_gone = 0, i = 0;

    for (uint32_t before = 0; before < place; before++)
        n_gone += !members_have(now, &then->list[before].card);
    for (; i < now->n; i++)
        if (!members_have(then, &now->list[i].card) && n_gone-- == 0)
            break;
    return i;
}

static uint32_t find_place(const struct members *then, const struct members *now, uint32_t place)
{
    for (uint32_t i = 0; i < now->n; i++)
        if (hash_eq(&now->list[i].card, &then->list[place].card))
            return i;
    return find_stand_in(then, now, place);
}

const struct card *newest_card(const struct node *node, uint32_t place)
{
    const struct succession *newest = node->epochs.newest;
    const struct card *card = &node->members->cards[place];

    if (place < node->members->n && node->members->set.epoch < newest->members.set.epoch) {
        uint32_t now = find_place(&node->epochs.members, &newest->list, place);
        if (now < newest->list.n && newest->members.cards[now].id[0] != 0)
            card = &newest->members.cards[now];
    }
    return card->id[0] != 0 ? card : NULL;
}

static void keep(void *context, const struct epoch_proof *proof)
{
    struct node *node = context;

    epochs_hear(&node->epochs, proof);
}

static bool learn(struct node *node, const json_t *news)
{
    struct succession *newest = node->epochs.newest;
    uint64_t before = newest_epoch(node), n_taken = newest->n_taken;
    bool is_good = succession_read(newest, news, keep, node);

    if (newest->n_taken != n_taken)
        (void)roster_rebuild(node); /* somebody moved */
    if (newest_epoch(node) == before)
        return is_good;
    LOG_INFO("validators_learned", F_U64("epoch", newest_epoch(node)),
             F_U64("own_epoch", core_set(node->core)->epoch));
    next_keys_look(node, &newest->list);
    roster_reach(node);
    epochs_give_next(node);
    return is_good;
}

static bool find_way_back(const struct node *node, const json_t *proofs,
                          struct epoch_proof *ret_proof)
{
    for (size_t i = 0; i < json_array_size(proofs) && i < SUCCESSION_PROOFS_MAX; i++)
        if (recovery_read(json_array_get(proofs, i), ret_proof) &&
            recovery_goes_back(node, ret_proof))
            return true;
    return false;
}

/* EPOCH 7: the validators after a recovery that this node refuses are those of another cluster. The
 * core is shown it all the same, because it reports what it refuses. */
bool newest_read(struct node *node, const json_t *news)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    struct input input = {.kind = INPUT_EPOCH_PROOF, .from = VALIDATOR_NONE, .epoch_proof = proof};
    bool goes_back = find_way_back(node, json_object_get(news, "proofs"), proof);
    bool is_good =
        goes_back ? epoch_proof_verify(core_set(node->core), proof) == CERT_OK : learn(node, news);

    if (goes_back && is_good)
        act_input(node, &input);
    free(proof);
    return is_good;
}

bool newest_hear_card(struct node *node, const json_t *hex)
{
    uint8_t record[CARD_BYTES_MAX];
    size_t size = json_string_length(hex) / 2;
    struct card card;

    if (node->phase != NODE_RUNNING || size > sizeof(record) || !json_hex(hex, size, record) ||
        !card_from_record(span_of(record, size), &card))
        return true;
    enum card_verdict verdict = succession_take_card(node->epochs.newest, &card);
    if (verdict == CARD_TAKEN && roster_rebuild(node))
        LOG_INFO("validator_moved", F_STR("id", card.id), F_STR("address", card.address));
    return verdict != CARD_FORGED;
}
