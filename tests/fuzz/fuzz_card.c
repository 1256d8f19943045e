/* A card's JSON: what is taken is written the same. */
#include "common/platform/json/json_input.h"
#include "common/platform/keys/card.h"
#include "tests/fuzz/fuzz.h"

static void check_again(const struct card *card)
{
    struct card again;
    struct error_detail detail;
    json_t *json = card_to_json(card);

    MUST(json != nullptr && card_from_json(json, &again, &detail) == APM_OK);
    json_decref(json);
    MUST(strcmp(again.id, card->id) == 0 && strcmp(again.address, card->address) == 0);
    MUST(card_verify(&again) == card_verify(card));
}

static void run(struct span input)
{
    struct card card = {0};
    struct error_detail detail = {""};
    json_t *json = nullptr;
    if (json_input_parse(input, 0, &json, &detail) != APM_OK)
        return;

    if (card_from_json(json, &card, &detail) == APM_OK)
        check_again(&card);
    else
        MUST(detail.text[0] != 0);
    json_decref(json);
}

const struct fuzz_target fuzz_target = {
    .run = run, .heap_base = JSON_COST_INPUT + 16 * KIB, .heap_per_byte = 8};
