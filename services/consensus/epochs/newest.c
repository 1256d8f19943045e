/* The newest epoch that is proven here. A node that was away, or is new, may hear of it long before
 * it has the blocks that lead there (succession.h). */
#include "services/consensus/epochs/epochs.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

void newest_enter(struct epochs *epochs, const struct epoch_proof *proof)
{
    struct succession *newest = epochs->newest;

    if (proof != nullptr && core_set(epochs->driver->core)->epoch > newest->members.set.epoch)
        succession_enter(newest, core_set(epochs->driver->core), &proof->next);
}

/* These are no moves that others have just told, so they start no pause. Otherwise a node that has
 * restarted would ignore the next move of a validator that has moved before. */
void newest_take_cards(struct epochs *epochs)
{
    uint64_t next_move_ms[VALIDATORS_MAX];

    memcpy(next_move_ms, epochs->newest->next_move_ms, sizeof(next_move_ms));
    for (uint32_t i = 0; i < epochs->roster->members->n; i++)
        if (succession_take_approved_card(epochs->newest, &epochs->roster->members->cards[i]) ==
            CARD_FORGED)
            LOG_WARN("card_not_signed", F_STR("id", epochs->roster->members->cards[i].id));
    memcpy(epochs->newest->next_move_ms, next_move_ms, sizeof(next_move_ms));
}

uint64_t newest_epoch(const struct epochs *epochs)
{
    const struct succession *newest = epochs->newest;
    uint64_t own = core_set(epochs->driver->core)->epoch, proven = newest->members.set.epoch;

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

const struct card *newest_card(const struct epochs *epochs, uint32_t place)
{
    const struct succession *newest = epochs->newest;
    const struct card *card = &epochs->roster->members->cards[place];

    if (place < epochs->roster->members->n &&
        epochs->roster->members->set.epoch < newest->members.set.epoch) {
        uint32_t now = find_place(&epochs->members, &newest->list, place);
        if (now < newest->list.n && newest->members.cards[now].id[0] != 0)
            card = &newest->members.cards[now];
    }
    return card->id[0] != 0 ? card : nullptr;
}

static void keep(void *context, const struct epoch_proof *proof)
{
    struct epochs *epochs = context;

    epochs_hear(epochs, proof);
}

static bool learn(struct epochs *epochs, const json_t *news)
{
    struct succession *newest = epochs->newest;
    uint64_t before = newest_epoch(epochs), n_taken = newest->n_taken;
    bool is_good = succession_read(newest, news, keep, epochs);

    if (newest->n_taken != n_taken)
        (void)epoch_roster_rebuild(epochs); /* somebody moved */
    if (newest_epoch(epochs) == before)
        return is_good;
    LOG_INFO("validators_learned", F_U64("epoch", newest_epoch(epochs)),
             F_U64("own_epoch", core_set(epochs->driver->core)->epoch));
    next_keys_look(epochs, &newest->list);
    epoch_roster_reach(epochs);
    /* Peers that refused this node so far may know its card by now. */
    for (uint32_t place = 0; place < VALIDATORS_MAX; place++)
        bus_dial_again(epochs->peers->bus, place);
    epochs_give_next(epochs);
    return is_good;
}

static bool find_way_back(const struct epochs *epochs, const json_t *proofs,
                          struct epoch_proof *ret_proof)
{
    for (size_t i = 0; i < json_array_size(proofs) && i < SUCCESSION_PROOFS_MAX; i++)
        if (recovery_read(json_array_get(proofs, i), ret_proof) &&
            recovery_goes_back(epochs, ret_proof))
            return true;
    return false;
}

/* EPOCH 7: the validators after a recovery that this node refuses are those of another cluster. The
 * core is shown it all the same, because it reports what it refuses. */
bool newest_read(struct epochs *epochs, const json_t *news)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    struct input input = {.kind = INPUT_EPOCH_PROOF, .from = VALIDATOR_NONE, .epoch_proof = proof};
    bool goes_back = find_way_back(epochs, json_object_get(news, "proofs"), proof);
    bool is_good = goes_back ? epoch_proof_verify(core_set(epochs->driver->core), proof) == CERT_OK
                             : learn(epochs, news);

    if (goes_back && is_good) {
        recovery_note_omitted(epochs, proof);
        driver_input(epochs->driver, &input);
    }
    free(proof);
    return is_good;
}

bool newest_hear_card(struct epochs *epochs, const json_t *hex)
{
    uint8_t record[CARD_BYTES_MAX];
    size_t size = json_string_length(hex) / 2;
    struct card card;

    if (epochs->driver->phase != NODE_RUNNING || size > sizeof(record) ||
        !json_hex(hex, size, record) || !card_from_record(span_of(record, size), &card))
        return true;
    enum card_verdict verdict = succession_take_card(epochs->newest, &card);
    if (verdict == CARD_TAKEN && epoch_roster_rebuild(epochs))
        LOG_INFO("validator_moved", F_STR("id", card.id), F_STR("address", card.address));
    return verdict != CARD_FORGED;
}
