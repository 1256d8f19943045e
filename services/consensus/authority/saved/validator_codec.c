#include "services/consensus/authority/saved/state_codec.h"
#include "services/consensus/authority/state/validator_set.h"

CODEC_COVERS(struct validators, 455424);

static void validator_list_codec(struct codec *codec, struct validator *list, uint32_t *n,
                                 uint32_t max)
{
    codec_count(codec, n, max);
    for (uint32_t i = 0; i < *n && codec_is_good(codec); i++) {
        struct validator *validator = &list[i];
        struct wire_card card;
        codec_text(codec, validator->id.text, &validator->id.size, ID_BYTES_MAX);
        codec_hash(codec, &validator->member.card);
        codec_key(codec, &validator->member.key);
        codec_hash(codec, &validator->member.instance);
        codec_u64(codec, &validator->expires_at_ms);
        codec_text(codec, validator->card, &validator->card_size, CARD_BYTES_MAX);
        const struct span record = span_of(validator->card, validator->card_size);
        (void)codec_expect(codec,
                           record.size == 0 || wire_decode_as(WIRE_card, record, &card) == WIRE_OK,
                           "the card of a validator is malformed");
    }
}

static void former_codec(struct codec *codec, struct validators *validators)
{
    codec_u64(codec, &validators->n_former);
    for (uint32_t i = 0;
         i < validators->n_former && i < FORMER_VALIDATORS_MAX && codec_is_good(codec); i++) {
        codec_key(codec, &validators->former[i].key);
        codec_hash(codec, &validators->former[i].replaced);
        codec_u64(codec, &validators->former[i].retired_at_ms);
    }
}

static void t0_codec(struct codec *codec, struct t0_set *t0)
{
    codec_count(codec, &t0->n, T0_KEYS_MAX);
    codec_count(codec, &t0->threshold, t0->n);
    for (uint32_t i = 0; i < t0->n; i++)
        codec_key(codec, &t0->keys[i]);
}

void voids_codec(struct codec *codec, struct voids *voids)
{
    codec_count(codec, &voids->n, VOIDS_MAX);
    for (uint32_t i = 0; i < voids->n && codec_is_good(codec); i++) {
        codec_hash(codec, &voids->list[i].proposal);
        codec_u64(codec, &voids->list[i].at_ms);
    }
}

/* Without `version`: it counts recoveries that one node saw and another did not. */
void validators_codec(struct codec *codec, struct validators *validators)
{
    validator_list_codec(codec, validators->list, &validators->n, VALIDATORS_MAX);
    validator_list_codec(codec, validators->candidates, &validators->n_candidates, CANDIDATES_MAX);
    former_codec(codec, validators);
    t0_codec(codec, &validators->t0);
    codec_bool(codec, &validators->has_new_t0);
    codec_count(codec, &validators->newcomer, VALIDATORS_MAX);
    codec_u64(codec, &validators->height);
    codec_u64(codec, &validators->time_ms);
    for (uint32_t back = 0;
         back < RECENT_BLOCKS && back < validators->height && codec_is_good(codec); back++)
        codec_hash(codec, &validators->recent[(validators->height - back) % RECENT_BLOCKS]);
}
