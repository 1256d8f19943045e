/*
 * validator_plan - what a change of the validators would do, without doing it.
 *
 * Pure; private to the authority. The function that judges a change also says what execution does
 * with it, so that the set that voters certified is the one that comes.
 */
#ifndef APM2_AUTHORITY_VALIDATOR_PLAN_H
#define APM2_AUTHORITY_VALIDATOR_PLAN_H

#include "services/consensus/authority/governance/validator.h"
#include "services/consensus/authority/state/validator_set.h"

/* A validator goes, one comes, or both; or other T0 keys come; or a candidate is taken back. */
struct validator_plan {
    uint32_t leaves; /* a validator; `n`: none */
    bool has_joiner;
    struct validator joiner;
    struct t0_set t0; /* n = 0: they stay */
    bool ends_candidacy;
    uint32_t candidate; /* whose, if it does */
};

/* ret_plan is meaningful when APPLIED. MUST: the type changes the set. */
enum outcome validators_plan(const struct authority *authority,
                             const struct validator_change *change,
                             struct validator_plan *ret_plan);

/* Where the validator that comes belongs among those that stay. */
uint32_t validators_place(const struct validators *validators, const struct validator_plan *plan);

/* May this card stand beside all others but that of `leaves`? */
enum outcome validators_check_card(const struct validators *validators,
                                   const struct wire_card *card, uint32_t leaves);
/* The checks that all proposals have in common. MUST: the type needs approval. */
enum outcome validators_check_approval(const struct authority *authority,
                                       const struct validator_change *change);

/* Is there a place for one former key more? */
bool validators_may_retire(const struct validators *validators, uint64_t time_ms);

/* False: no card record. ret_card borrows from the bytes. */
bool validator_read(struct span bytes, struct validator *ret_validator, struct wire_card *ret_card);
/* Its place; n: it has none. */
uint32_t validator_find(const struct validator *list, uint32_t n, struct span id);
/* The same by the id's card_digest, which a bare validator has too. */
uint32_t validator_find_by_digest(const struct validator *list, uint32_t n,
                                  const struct hash *id_digest);
static inline bool validator_is_bare(const struct validator *validator)
{
    return validator->card_size == 0;
}
/* Bytewise, as the schedule of leaders counts (MODEL 3). */
bool validator_comes_before(struct span a, struct span b);

#endif
