#include "common/platform/keys/succession.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

/* ---- cards ---- */

struct member member_of_card(const struct card *card)
{
    return (struct member){card_digest(span_of(card->id, strlen(card->id))), card->key,
                           card->instance};
}

bool card_is_of_member(const struct card *card, const struct member *member)
{
    struct hash id = card_digest(span_of(card->id, strlen(card->id)));

    return card->id[0] != 0 && key_eq(&card->key, &member->key) && hash_eq(&id, &member->card) &&
           hash_eq(&card->instance, &member->instance);
}

static uint32_t place_of(const struct succession *succession, const struct card *card)
{
    uint32_t i = 0;

    while (i < succession->list.n && !card_is_of_member(card, &succession->list.list[i]))
        i++;
    return i;
}

static enum card_verdict take_at(struct succession *succession, uint32_t i, const struct card *card)
{
    if (!card_verify(card))
        return CARD_FORGED;
    succession->members.cards[i] = *card;
    succession->n_taken++;
    return CARD_TAKEN;
}

enum card_verdict succession_take_card(struct succession *succession, const struct card *card)
{
    const struct card *cards = succession->members.cards;
    uint32_t i = place_of(succession, card);
    uint64_t now_ms = clock_mono_ms();

    if (i == succession->list.n)
        return CARD_KNOWN;
    if (cards[i].id[0] == 0)
        return take_at(succession, i, card);
    if (!card_is_move_of(card, &cards[i]) || now_ms < succession->next_move_ms[i])
        return CARD_KNOWN;
    enum card_verdict verdict = take_at(succession, i, card);
    if (verdict == CARD_TAKEN)
        succession->next_move_ms[i] = now_ms + SUCCESSION_MOVE_PAUSE_MS;
    return verdict;
}

enum card_verdict succession_take_approved_card(struct succession *succession,
                                                const struct card *card)
{
    uint32_t i = place_of(succession, card);

    if (i < succession->list.n && !card_has_keys_of(card, &succession->members.cards[i]))
        return take_at(succession, i, card);
    return succession_take_card(succession, card);
}

bool succession_is_complete(const struct succession *succession)
{
    for (uint32_t i = 0; i < succession->members.n; i++)
        if (succession->members.cards[i].id[0] == 0)
            return false;
    return true;
}

/* ---- epochs ---- */

void succession_begin(const struct membership *known, struct succession *ret_succession)
{
    ret_succession->members = *known;
    ret_succession->list.n = known->n;
    for (uint32_t i = 0; i < known->n; i++)
        ret_succession->list.list[i] = member_of_card(&known->cards[i]);
}

static void keep_card(const struct membership *before, const struct member *member,
                      struct card *ret_card)
{
    *ret_card = (struct card){.key = member->key, .instance = member->instance};
    for (uint32_t i = 0; i < before->n; i++)
        if (card_is_of_member(&before->cards[i], member))
            *ret_card = before->cards[i];
}

void succession_enter(struct succession *succession, const struct validator_set *set,
                      const struct members *list)
{
    struct membership *before = mem_new(1, sizeof(*before));

    *before = succession->members;
    succession->list = *list;
    succession->members = (struct membership){
        .n = list->n, .set = *set, .recovered_height = before->recovered_height};
    for (uint32_t i = 0; i < list->n; i++)
        keep_card(before, &list->list[i], &succession->members.cards[i]);
    free(before);
}

enum cert_verdict succession_advance(struct succession *succession, const struct epoch_proof *proof)
{
    enum cert_verdict verdict = epoch_proof_verify(&succession->members.set, proof);
    struct validator_set next;

    if (verdict != CERT_OK)
        return verdict;
    epoch_proof_set(&succession->members.set, proof, &next);
    succession_enter(succession, &next, &proof->next);
    if (proof->kind == EPOCH_PROOF_RECOVERY)
        succession->members.recovered_height = proof->recovery.height;
    return CERT_OK;
}

/* ---- as JSON ---- */

json_t *succession_cards_json(const struct succession *succession, uint32_t first, uint32_t n)
{
    const struct membership *members = &succession->members;
    uint8_t record[CARD_BYTES_MAX];
    json_t *cards = json_array();

    for (uint32_t i = first; i < members->n && i < first + n; i++) {
        if (members->cards[i].id[0] == 0)
            continue;
        size_t size = card_to_record(&members->cards[i], record);
        json_array_append_new(cards, json_of_span_hex(span_of(record, size)));
    }
    return cards;
}

/* Empty: no hex, or too much of it. */
static size_t read_hex(const json_t *value, size_t max, uint8_t *ret_bytes)
{
    size_t size = json_string_length(value) / 2;

    return size <= max && json_hex(value, size, ret_bytes) ? size : 0;
}

static bool read_proof(struct succession *succession, struct span bytes, struct epoch_proof *proof,
                       enum cert_verdict *ret_verdict)
{
    if (epoch_proof_decode(bytes, proof) != CERT_OK || proof->kind == EPOCH_PROOF_NONE)
        return false;
    *ret_verdict = epoch_proof_epoch(proof) > succession->members.set.epoch
                       ? succession_advance(succession, proof)
                       : CERT_WRONG_EPOCH;
    return *ret_verdict == CERT_OK || *ret_verdict == CERT_WRONG_EPOCH;
}

static bool read_cards(struct succession *succession, const json_t *cards)
{
    uint8_t record[CARD_BYTES_MAX];
    struct card card;

    if (json_array_size(cards) > VALIDATORS_MAX)
        return false;
    for (size_t i = 0; i < json_array_size(cards); i++) {
        size_t size = read_hex(json_array_get(cards, i), sizeof(record), record);
        if (!card_from_record(span_of(record, size), &card) ||
            succession_take_card(succession, &card) == CARD_FORGED)
            return false;
    }
    return true;
}

bool succession_read(struct succession *succession, const json_t *json,
                     succession_proof_fn on_proof, void *context)
{
    const json_t *proofs = json_object_get(json, "proofs");
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    uint8_t *bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    bool is_good = json_array_size(proofs) <= SUCCESSION_PROOFS_MAX;

    for (size_t i = 0; is_good && i < json_array_size(proofs); i++) {
        size_t size = read_hex(json_array_get(proofs, i), EPOCH_PROOF_BYTES_MAX, bytes);
        enum cert_verdict verdict = CERT_MALFORMED;
        is_good = read_proof(succession, span_of(bytes, size), proof, &verdict);
        if (verdict == CERT_OK && on_proof != nullptr)
            on_proof(context, proof);
    }
    free(bytes);
    free(proof);
    return is_good && read_cards(succession, json_object_get(json, "cards"));
}
