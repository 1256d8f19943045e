/* The validators that a config block or a recovery names. */
#include "common/pure/cert/epoch_proof.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

static_assert(sizeof(struct member) == MEMBER_BYTES, "a member is its bytes");

static bool is_alike(const struct member *a, const struct member *b)
{
    return hash_eq(&a->card, &b->card) || key_eq(&a->key, &b->key) ||
           hash_eq(&a->instance, &b->instance);
}

bool t0_is_valid(const struct t0_set *t0)
{
    if (t0->n > T0_KEYS_MAX || t0->threshold == 0 || t0->threshold > t0->n)
        return false;
    for (uint32_t i = 0; i < t0->n; i++)
        for (uint32_t j = 0; j < i; j++)
            if (key_eq(&t0->keys[i], &t0->keys[j]))
                return false;
    return true;
}

bool members_are_valid(const struct members *members)
{
    if (members->n == 0 || members->n > VALIDATORS_MAX || members->newcomer > members->n ||
        (members->t0.n > 0 && !t0_is_valid(&members->t0)))
        return false;
    for (uint32_t i = 0; i < members->n; i++)
        for (uint32_t j = 0; j < i; j++)
            if (is_alike(&members->list[i], &members->list[j]))
                return false;
    return true;
}

uint32_t members_pin(const struct members *members, const struct key *key,
                     const struct hash *instance)
{
    for (uint32_t i = 0; i < members->n; i++)
        if (key_eq(&members->list[i].key, key) && hash_eq(&members->list[i].instance, instance))
            return i;
    return members->n;
}

static struct hash digest_of_list(const struct members *members)
{
    const struct span list = span_of(members->list, members->n * sizeof(members->list[0]));
    const struct hash t0 = t0_digest(&members->t0);
    const struct span both[] = {span_of(t0.b, sizeof(t0.b)), list};

    return members->t0.n == 0 ? hash_tagged("apm2/set/1", &list, 1)
                              : hash_tagged("apm2/set-and-root/1", both, N_ELEMENTS(both));
}

struct hash members_digest(const struct members *members)
{
    const struct hash list = digest_of_list(members);
    uint8_t rest[2 * 9];
    struct writer writer = writer_of(rest, sizeof(rest));

    writer_u64(&writer, members->rules);
    writer_u64(&writer, members->newcomer);
    const struct span both[] = {span_of(rest, writer.size), span_of(list.b, sizeof(list.b))};
    return hash_tagged("apm2/set-and-rules/1", both, N_ELEMENTS(both));
}

struct hash t0_digest(const struct t0_set *t0)
{
    const uint8_t threshold = (uint8_t)t0->threshold;
    const struct span parts[] = {span_of(&threshold, 1),
                                 span_of(t0->keys, t0->n * sizeof(t0->keys[0]))};

    return hash_tagged("apm2/root-set/1", parts, N_ELEMENTS(parts));
}

struct hash card_digest(struct span id)
{
    return hash_tagged("apm2/card-id/1", &id, 1);
}

void epoch_proof_set(const struct validator_set *before, const struct epoch_proof *proof,
                     struct validator_set *ret_set)
{
    MUST(proof->next.n > 0 && proof->next.n <= VALIDATORS_MAX);
    *ret_set = *before;
    ret_set->epoch = epoch_proof_epoch(proof);
    ret_set->root = epoch_proof_root(proof);
    ret_set->n = proof->next.n;
    ret_set->offset = proof->next.newcomer > 0 ? proof->next.newcomer - 1
                                               : schedule_offset(&ret_set->root, ret_set->n);
    for (uint32_t i = 0; i < ret_set->n; i++)
        ret_set->keys[i] = proof->next.list[i].key;
    if (proof->next.t0.n > 0)
        ret_set->t0 = proof->next.t0;
    if (proof->next.rules > 0)
        ret_set->rules = proof->next.rules;
}

enum cert_verdict caught_up_verify(const struct validator_set *set,
                                   const struct caught_up *caught_up)
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_caught_up(&set->chain, caught_up, statement);

    return set->check(&caught_up->who.key, span_of(statement, size), &caught_up->signature)
               ? CERT_OK
               : CERT_BAD_SIGNATURE;
}

bool members_have(const struct members *members, const struct hash *card)
{
    for (uint32_t i = 0; i < members->n; i++)
        if (hash_eq(&members->list[i].card, card))
            return true;
    return false;
}
