#include "services/consensus/authority/governance/validator_plan.h"

#include "common/pure/base/must.h"
#include "common/pure/governance/electorate.h"
#include "services/consensus/authority/governance/voids.h"

/* ---- cards ---- */

bool validator_read(struct span bytes, struct validator *ret_validator, struct wire_card *ret_card)
{
    if (bytes.size > sizeof(ret_validator->card) ||
        wire_decode_as(WIRE_card, bytes, ret_card) != WIRE_OK || ret_card->id.size == 0 ||
        ret_card->id.size > ID_BYTES_MAX)
        return false;
    *ret_validator = (struct validator){.card_size = (uint32_t)bytes.size,
                                        .id.size = (uint32_t)ret_card->id.size};
    memcpy(ret_validator->card, bytes.data, bytes.size);
    memcpy(ret_validator->id.text, ret_card->id.data, ret_card->id.size);
    ret_validator->member =
        (struct member){card_digest(ret_card->id), ret_card->key, ret_card->instance};
    return true;
}

static struct wire_card card_of(const struct validator *validator)
{
    struct wire_card card;

    MUST(wire_decode_as(WIRE_card, span_of(validator->card, validator->card_size), &card) ==
         WIRE_OK);
    return card;
}

/* Two nodes share no key, record or port: others would take one for the other. */
static bool do_clash(const struct wire_card *a, const struct validator *validator)
{
    if (validator_is_bare(validator))
        return key_eq(&a->key, &validator->member.key) ||
               hash_eq(&a->instance, &validator->member.instance);

    const struct wire_card b = card_of(validator);
    bool is_same_place = span_eq(a->address, b.address) && a->consensus_port == b.consensus_port;

    return is_same_place || key_eq(&a->key, &b.key) || key_eq(&a->feed, &b.feed) ||
           hash_eq(&a->instance, &b.instance) || key_eq(&a->consensus_curve, &b.consensus_curve) ||
           key_eq(&a->anti_entropy_curve, &b.anti_entropy_curve) ||
           key_eq(&a->schema_registry_curve, &b.schema_registry_curve);
}

static bool is_former(const struct validators *validators, const struct key *key)
{
    for (uint32_t i = 0; i < validators->n_former && i < FORMER_VALIDATORS_MAX; i++)
        if (key_eq(&validators->former[i].key, key))
            return true;
    return false;
}

static bool was_replaced(const struct validators *validators, const struct hash *name)
{
    for (uint32_t i = 0; i < validators->n_former && i < FORMER_VALIDATORS_MAX; i++)
        if (hash_eq(&validators->former[i].replaced, name))
            return true;
    return false;
}

bool validators_may_retire(const struct validators *validators, uint64_t time_ms)
{
    const struct former *oldest = &validators->former[validators->n_former % FORMER_VALIDATORS_MAX];

    return validators->n_former < FORMER_VALIDATORS_MAX ||
           time_ms >= oldest->retired_at_ms + APPROVAL_LIFE_MAX_MS;
}

uint32_t validator_find_by_digest(const struct validator *list, uint32_t n,
                                  const struct hash *id_digest)
{
    uint32_t at = 0;

    while (at < n && !hash_eq(&list[at].member.card, id_digest))
        at++;
    return at;
}

/* Its place among the validators; n: it has none. */
uint32_t validator_find(const struct validator *list, uint32_t n, struct span id)
{
    const struct hash digest = card_digest(id);

    return validator_find_by_digest(list, n, &digest);
}

bool validator_comes_before(struct span a, struct span b)
{
    int order = memcmp(a.data, b.data, a.size < b.size ? a.size : b.size);

    return order != 0 ? order < 0 : a.size < b.size;
}

/* ---- judging ---- */

static struct support count_support(const struct validators *validators,
                                    const struct validator_change *change)
{
    union event_payload payload = *change->payload;
    struct key keys[VALIDATORS_MAX];
    struct electorate electorate = {
        .t0 = &validators->t0, .validators = keys, .n_validators = validators->n};
    struct t0_set next;

    if (change->type == EVENT_RootSetChanged &&
        electorate_read_next(&change->payload->RootSetChanged, &next))
        electorate.next = &next;
    electorate.is_about_rules = change->type == EVENT_ParameterChanged &&
                                parameter_rules(change->payload->ParameterChanged.assignment) > 0;
    electorate.is_rewind = change->type == EVENT_ParameterChanged &&
                           parameter_is_rewind(change->payload->ParameterChanged.assignment);
    for (uint32_t i = 0; i < validators->n; i++)
        keys[i] = validators->list[i].member.key;
    return electorate_count(&electorate, change->type, *approvals_of(change->type, &payload));
}

enum outcome validators_check_approval(const struct authority *authority,
                                       const struct validator_change *change)
{
    const uint64_t expires_at_ms = approval_expires_at(change->type, change->payload);

    if (change->time_ms >= expires_at_ms)
        return OUTCOME_APPROVAL_EXPIRED;
    if (expires_at_ms > change->time_ms + APPROVAL_LIFE_MAX_MS)
        return OUTCOME_APPROVAL_TOO_LONG;
    const struct hash id = approval_content(change->chain, change->type, change->payload);
    if (voids_have(authority, &id, change->time_ms))
        return OUTCOME_PROPOSAL_VOID;
    struct support support = count_support(authority->validators, change);
    if (support.t0_needed > 0 && authority_is_bound_to_former_t0(authority, expires_at_ms)) {
        support.t0 = 0;
        return support_suffices(&support) ? OUTCOME_APPLIED : OUTCOME_ROOT_SET_REPLACED;
    }
    return support_suffices(&support) ? OUTCOME_APPLIED : OUTCOME_NOT_APPROVED;
}

/* The validator that the approvals are about. */
static bool is_in_force(const struct validators *validators, uint32_t at,
                        const struct hash *instance)
{
    return at < validators->n && hash_eq(&validators->list[at].member.instance, instance);
}

/* Whoever was approved and never came. The set stays as it is, but a block of its own makes sure
 * that all nodes stop letting it in at once. */
static enum outcome plan_withdrawal(const struct authority *authority,
                                    const struct validator_change *change,
                                    struct validator_plan *plan)
{
    const struct validators *validators = authority->validators;
    const struct payload_ValidatorRemoved *asked = &change->payload->ValidatorRemoved;

    plan->leaves = validators->n;
    plan->candidate = validator_find(validators->candidates, validators->n_candidates, asked->id);
    if (plan->candidate == validators->n_candidates ||
        !hash_eq(&validators->candidates[plan->candidate].member.instance, &asked->replaces))
        return OUTCOME_VALIDATOR_NOT_FOUND;
    plan->ends_candidacy = true;
    return validators_check_approval(authority, change);
}

static enum outcome plan_removal(const struct authority *authority,
                                 const struct validator_change *change, struct validator_plan *plan)
{
    const struct validators *validators = authority->validators;
    const struct payload_ValidatorRemoved *asked = &change->payload->ValidatorRemoved;

    plan->leaves = validator_find(validators->list, validators->n, asked->id);
    if (!is_in_force(validators, plan->leaves, &asked->replaces))
        return plan_withdrawal(authority, change, plan);
    if (validators->n <= VALIDATORS_MIN)
        return OUTCOME_VALIDATORS_TOO_FEW;
    return validators_check_approval(authority, change);
}

/* Checks a joining validator against those that stay. */
enum outcome validators_check_card(const struct validators *validators,
                                   const struct wire_card *card, uint32_t leaves)
{
    if (is_former(validators, &card->key) || was_replaced(validators, &card->instance))
        return OUTCOME_VALIDATOR_KEY_USED;
    for (uint32_t i = 0; i < validators->n; i++)
        if (i != leaves && do_clash(card, &validators->list[i]))
            return OUTCOME_VALIDATOR_EXISTS;
    return OUTCOME_APPLIED;
}

/* The same validator with another key, or with another record of what it signed. */
static enum outcome plan_replacement(const struct authority *authority,
                                     const struct validator_change *change,
                                     struct validator_plan *plan)
{
    const struct validators *validators = authority->validators;
    /* Both have the same fields. */
    const struct payload_ValidatorKeyRotated *asked = &change->payload->ValidatorKeyRotated;
    bool is_rotation = change->type == EVENT_ValidatorKeyRotated;
    struct wire_card card;

    if (!validator_read(asked->card, &plan->joiner, &card))
        return OUTCOME_BAD_PAYLOAD;
    plan->has_joiner = true;
    plan->leaves = validator_find(validators->list, validators->n, card.id);
    if (!is_in_force(validators, plan->leaves, &asked->replaces))
        return OUTCOME_VALIDATOR_NOT_FOUND;
    const struct member *now = &validators->list[plan->leaves].member;
    if (key_eq(&now->key, &card.key) == is_rotation || hash_eq(&now->instance, &card.instance))
        return OUTCOME_VALIDATOR_KEY_USED;
    enum outcome outcome = validators_check_card(validators, &card, plan->leaves);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    return validators_check_approval(authority, change);
}

static enum outcome plan_root_set(const struct authority *authority,
                                  const struct validator_change *change,
                                  struct validator_plan *plan)
{
    const struct validators *validators = authority->validators;
    const struct payload_RootSetChanged *asked = &change->payload->RootSetChanged;
    const struct hash in_force = t0_digest(&validators->t0);

    plan->leaves = validators->n;
    if (!electorate_read_next(asked, &plan->t0))
        return OUTCOME_BAD_PAYLOAD;
    if (!hash_eq(&in_force, &asked->replaces))
        return OUTCOME_ROOT_SET_REPLACED;
    const struct hash next = t0_digest(&plan->t0);
    if (hash_eq(&next, &in_force) || was_replaced(validators, &next))
        return OUTCOME_ROOT_SET_USED;
    return validators_check_approval(authority, change);
}

/* Nobody else could know that block's id when the statement was signed. */
static bool is_recent(const struct validators *validators, uint64_t height, const struct hash *id)
{
    return height <= validators->height && validators->height - height < RECENT_BLOCKS &&
           hash_eq(&validators->recent[height % RECENT_BLOCKS], id);
}

static enum outcome plan_entry(const struct validators *validators,
                               const struct validator_change *change, struct validator_plan *plan)
{
    const struct payload_EpochChanged *asked = &change->payload->EpochChanged;
    uint32_t at = validator_find(validators->candidates, validators->n_candidates, asked->id);

    if (at == validators->n_candidates)
        return OUTCOME_CANDIDATE_NOT_FOUND;
    const struct validator *candidate = &validators->candidates[at];
    if (!key_eq(&candidate->member.key, &asked->key) ||
        !hash_eq(&candidate->member.instance, &asked->instance) ||
        change->time_ms >= candidate->expires_at_ms)
        return OUTCOME_CANDIDATE_NOT_FOUND;
    if (!is_recent(validators, asked->height, &asked->block))
        return OUTCOME_NOT_CAUGHT_UP;
    if (validators->n >= MEMBERS_MAX)
        return OUTCOME_STATE_FULL;
    plan->leaves = validators->n;
    plan->has_joiner = true;
    plan->joiner = *candidate;
    plan->joiner.expires_at_ms = 0;
    /* Others may have come since it was approved. */
    const struct wire_card card = card_of(candidate);
    return validator_find(validators->list, validators->n, asked->id) < validators->n
               ? OUTCOME_VALIDATOR_EXISTS
               : validators_check_card(validators, &card, validators->n);
}

enum outcome validators_plan(const struct authority *authority,
                             const struct validator_change *change, struct validator_plan *ret_plan)
{
    const struct validators *validators = authority->validators;

    if (!validators_may_retire(validators, change->time_ms))
        return OUTCOME_STATE_FULL;
    if (change->type == EVENT_ValidatorRemoved)
        return plan_removal(authority, change, ret_plan);
    if (change->type == EVENT_EpochChanged)
        return plan_entry(validators, change, ret_plan);
    if (change->type == EVENT_RootSetChanged)
        return plan_root_set(authority, change, ret_plan);
    MUST(change->type == EVENT_ValidatorKeyRotated || change->type == EVENT_ValidatorReinstated);
    return plan_replacement(authority, change, ret_plan);
}

/* ---- the set ---- */

void validators_members(const struct validators *validators, struct members *ret_members)
{
    ret_members->n = validators->n;
    for (uint32_t i = 0; i < validators->n; i++)
        ret_members->list[i] = validators->list[i].member;
    ret_members->t0 = validators->has_new_t0 ? validators->t0 : (struct t0_set){.n = 0};
    ret_members->newcomer = validators->newcomer;
}

/* Where the validator belongs among those that stay. */
uint32_t validators_place(const struct validators *validators, const struct validator_plan *plan)
{
    uint32_t at = 0;

    for (uint32_t i = 0; i < validators->n; i++)
        at += i != plan->leaves && validator_comes_before(name_span(&validators->list[i].id),
                                                          name_span(&plan->joiner.id));
    return at;
}

enum outcome validators_judge(const struct authority *authority,
                              const struct validator_change *change, struct members *ret_next)
{
    const struct validators *validators = authority->validators;
    struct validator_plan plan = {.has_joiner = false};
    enum outcome outcome = validators_plan(authority, change, &plan);
    uint32_t place = plan.has_joiner ? validators_place(validators, &plan) : VALIDATORS_MAX;

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    ret_next->n = 0;
    ret_next->t0 = plan.t0;
    ret_next->newcomer = plan.has_joiner ? place + 1 : 0;
    for (uint32_t i = 0; i <= validators->n; i++) {
        if (ret_next->n == place)
            ret_next->list[ret_next->n++] = plan.joiner.member;
        if (i < validators->n && i != plan.leaves)
            ret_next->list[ret_next->n++] = validators->list[i].member;
    }
    return OUTCOME_APPLIED;
}
