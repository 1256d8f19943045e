/* Values that no two members of a genesis may share. */
#include "common/platform/keys/genesis_parse.h"

static enum apm_err alike(struct error_detail *ret_detail, const char *what, const char *a,
                          const char *b)
{
    return explain(ret_detail, APM_ERR_GENESIS, "genesis: %s and %s have the same %s", a, b, what);
}

/* With one key on two sockets, one service could pose as the other. */
static bool share_a_curve_key(const struct card *a, const struct card *b)
{
    for (unsigned i = 0; i < CARD_SERVICES_N; i++) {
        for (unsigned k = 0; k < CARD_SERVICES_N; k++) {
            bool is_itself = a == b && i == k;
            if (!is_itself && curve_key_eq(&a->services[i].curve, &b->services[k].curve))
                return true;
        }
    }
    return false;
}

/* The value that two cards share but must not; nullptr: none. */
static const char *card_clash(const struct card *a, const struct card *b)
{
    if (strcmp(a->id, b->id) == 0)
        return "id";
    if (key_eq(&a->key, &b->key))
        return "key";
    if (key_eq(&a->feed, &b->feed))
        return "feed key";
    if (card_address_eq(a->address, b->address))
        return "address";
    if (hash_eq(&a->instance, &b->instance))
        return "instance";
    return share_a_curve_key(a, b) ? "CURVE key" : nullptr;
}

static enum apm_err check_cards(const struct genesis *genesis, struct error_detail *ret_detail)
{
    for (uint32_t i = 0; i < genesis->n_validators; i++) {
        const struct card *card = &genesis->cards[i];
        if (share_a_curve_key(card, card))
            return alike(ret_detail, "CURVE key", "two services", card->id);
        for (uint32_t k = 0; k < i; k++) {
            const char *what = card_clash(&genesis->cards[k], card);
            if (what != nullptr)
                return alike(ret_detail, what, genesis->cards[k].id, card->id);
        }
    }
    return APM_OK;
}

static enum apm_err check_t0(const struct genesis *genesis, struct error_detail *ret_detail)
{
    for (uint32_t i = 0; i < genesis->n_t0; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (key_eq(&genesis->t0[k], &genesis->t0[i]))
                return alike(ret_detail, "key", "a T0 member", "another");
        }
    }
    return APM_OK;
}

/* Capability ids are unique within a namespace. */
static enum apm_err check_actors(const struct genesis *genesis, struct error_detail *ret_detail)
{
    for (uint32_t i = 0; i < genesis->n_actors; i++) {
        const struct genesis_actor *a = &genesis->actors[i];
        for (uint32_t k = 0; k < i; k++) {
            const struct genesis_actor *b = &genesis->actors[k];
            if (strcmp(a->capability, b->capability) == 0 && strcmp(a->space, b->space) == 0)
                return alike(ret_detail, "id", a->capability, "an earlier capability");
        }
    }
    return APM_OK;
}

static enum apm_err check_schemas(const struct genesis *genesis, struct error_detail *ret_detail)
{
    for (uint32_t i = 0; i < genesis->n_schemas; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (strcmp(genesis->schemas[k].type, genesis->schemas[i].type) == 0)
                return alike(ret_detail, "type", "a schema", genesis->schemas[i].type);
        }
    }
    return APM_OK;
}

enum apm_err genesis_check_unique(const struct genesis *genesis, struct error_detail *ret_detail)
{
    enum apm_err err = check_cards(genesis, ret_detail);
    if (err == APM_OK)
        err = check_t0(genesis, ret_detail);
    if (err == APM_OK)
        err = check_actors(genesis, ret_detail);
    if (err == APM_OK)
        err = check_schemas(genesis, ret_detail);
    return err;
}
