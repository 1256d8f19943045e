#include "services/consensus/authority/governance/validator.h"

#include "common/pure/base/hash.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/governance/validator_plan.h"

#define VALIDATOR_TAG "apm2/validator/1"
#define NAMELESS_TAG "apm2/nameless-validator/1"
#define CANDIDATE_TAG "apm2/candidate/1"
#define FORMER_TAG "apm2/former-validator/1"
#define ROOT_SET_TAG "apm2/root-set/1"

/* ---- changes ---- */

static struct hash key_of_validator(const char *tag, const struct validator *validator)
{
    return validator->id.size > 0
               ? entry_key(tag, span_of(nullptr, 0), name_span(&validator->id))
               : entry_key(NAMELESS_TAG, span_of(nullptr, 0), hash_span(&validator->member.card));
}

static void put_validator(struct authority *authority, const char *tag,
                          const struct validator *validator)
{
    uint8_t bytes[CARD_BYTES_MAX + 32];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    struct hash key = key_of_validator(tag, validator);

    writer_bin(&writer, validator_is_bare(validator)
                            ? span_of(&validator->member, sizeof(validator->member))
                            : span_of(validator->card, validator->card_size));
    writer_u64(&writer, validator->expires_at_ms);
    authority_put(authority, &key, &writer);
}

static void put_t0(struct authority *authority)
{
    const struct t0_set *t0 = &authority->validators->t0;
    uint8_t bytes[sizeof(struct t0_set) + 16];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    struct hash key = hash_tagged(ROOT_SET_TAG, nullptr, 0);

    writer_u64(&writer, t0->threshold);
    writer_bin(&writer, span_of(t0->keys, t0->n * sizeof(t0->keys[0])));
    authority_put(authority, &key, &writer);
}

static void forget_validator(struct authority *authority, const char *tag,
                             const struct validator *validator)
{
    struct hash key = key_of_validator(tag, validator);

    authority_remove(authority, &key);
}

static struct hash place_of_former(const struct former *former)
{
    const struct span parts[] = {span_of(former->key.b, sizeof(former->key.b)),
                                 span_of(former->replaced.b, sizeof(former->replaced.b))};

    return hash_tagged(FORMER_TAG, parts, N_ELEMENTS(parts));
}

/* The caller has seen that it may (validators_may_retire). */
static void retire(struct authority *authority, struct former gone)
{
    struct validators *validators = authority->validators;
    struct former *former = &validators->former[validators->n_former % FORMER_VALIDATORS_MAX];
    uint8_t value[16];
    struct writer writer = writer_of(value, sizeof(value));

    if (validators->n_former >= FORMER_VALIDATORS_MAX) {
        struct hash oldest = place_of_former(former);
        authority_remove(authority, &oldest);
    }
    *former = gone;
    validators->n_former++;
    writer_u64(&writer, gone.retired_at_ms);
    struct hash at = place_of_former(former);
    authority_put(authority, &at, &writer);
}

static struct former former_of(const struct validator *validator, uint64_t time_ms)
{
    return (struct former){validator->member.key, validator->member.instance, time_ms};
}

static void take_out(struct validator *list, uint32_t *n, uint32_t at)
{
    memmove(&list[at], &list[at + 1], (*n - at - 1) * sizeof(list[0]));
    (*n)--;
}

static void put_in(struct validators *validators, uint32_t at, const struct validator *validator)
{
    struct validator *list = validators->list;

    memmove(&list[at + 1], &list[at], (validators->n - at) * sizeof(list[0]));
    list[at] = *validator;
    validators->n++;
}

static void drop_validator(struct authority *authority, uint32_t at)
{
    struct validators *validators = authority->validators;

    forget_validator(authority, VALIDATOR_TAG, &validators->list[at]);
    take_out(validators->list, &validators->n, at);
}

static void drop_candidate(struct authority *authority, uint32_t at)
{
    struct validators *validators = authority->validators;

    forget_validator(authority, CANDIDATE_TAG, &validators->candidates[at]);
    take_out(validators->candidates, &validators->n_candidates, at);
}

/* Its card must not come back either: the approval may still be good, and its key stolen. */
static void take_back(struct authority *authority, uint32_t at, uint64_t time_ms)
{
    retire(authority, former_of(&authority->validators->candidates[at], time_ms));
    drop_candidate(authority, at);
}

/* A node that becomes a validator is no candidate any more. */
static void end_candidacy(struct authority *authority, const struct validator *validator)
{
    const struct validators *validators = authority->validators;
    uint32_t at = validator_find_by_digest(validators->candidates, validators->n_candidates,
                                           &validator->member.card);

    if (at < validators->n_candidates)
        drop_candidate(authority, at);
}

static enum outcome change_set(const struct act *act, enum event_type type)
{
    struct authority *authority = act->authority;
    struct validators *validators = authority->validators;
    const struct validator_change change = validator_change_of(act, type);
    struct validator_plan plan = {.has_joiner = false};

    if (!act->is_config)
        return OUTCOME_NOT_ALONE;
    enum outcome outcome = validators_plan(authority, &change, &plan);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    uint32_t place = validators_place(validators, &plan);
    validators->version++;
    validators->newcomer = plan.has_joiner ? place + 1 : 0;
    validators->has_new_t0 = plan.t0.n > 0;
    if (validators->has_new_t0) {
        const struct key key =
            authority->rules >= RULES_VOIDING ? joint_root_key : (struct key){{0}};
        retire(authority, (struct former){key, t0_digest(&validators->t0), act->time_ms});
        validators->t0 = plan.t0;
        put_t0(authority);
    }
    if (plan.leaves < validators->n) {
        struct former gone = former_of(&validators->list[plan.leaves], act->time_ms);
        if (plan.has_joiner && key_eq(&gone.key, &plan.joiner.member.key))
            gone.key = (struct key){{0}}; /* who is reinstated keeps it */
        retire(authority, gone);
        drop_validator(authority, plan.leaves);
    }
    if (plan.has_joiner) {
        put_in(validators, place, &plan.joiner);
        put_validator(authority, VALIDATOR_TAG, &plan.joiner);
        end_candidacy(authority, &plan.joiner);
    }
    if (plan.ends_candidacy)
        take_back(authority, plan.candidate, act->time_ms);
    return OUTCOME_APPLIED;
}

enum outcome validator_remove(const struct act *act)
{
    return change_set(act, EVENT_ValidatorRemoved);
}

enum outcome validator_reinstate(const struct act *act)
{
    return change_set(act, EVENT_ValidatorReinstated);
}

enum outcome validator_rotate_key(const struct act *act)
{
    return change_set(act, EVENT_ValidatorKeyRotated);
}

enum outcome root_set_change(const struct act *act)
{
    return change_set(act, EVENT_RootSetChanged);
}

enum outcome epoch_change(const struct act *act)
{
    return change_set(act, EVENT_EpochChanged);
}

void validators_keep(struct validators *validators)
{
    validators->version++;
    validators->has_new_t0 = false;
    validators->newcomer = 0;
}

void validators_note_block(struct validators *validators, const struct wire_header *header)
{
    validators->height = header->height;
    validators->time_ms = header->time_ms;
    validators->recent[header->height % RECENT_BLOCKS] = header_id(header);
}

/* ---- recovery ---- */

static bool stays(const struct members *next, const struct validator *validator)
{
    return members_pin(next, &validator->member.key, &validator->member.instance) < next->n;
}

void validators_keep_named(struct authority *authority, const struct members *next)
{
    struct validators *validators = authority->validators;
    uint32_t n = 0;

    for (uint32_t i = 0; i < validators->n; i++)
        n += stays(next, &validators->list[i]);
    if (n == 0)
        return;
    validators->has_new_t0 = false;
    validators->newcomer = 0;
    for (uint32_t i = validators->n; i > 0; i--) {
        if (stays(next, &validators->list[i - 1]))
            continue;
        retire(authority, former_of(&validators->list[i - 1], validators->time_ms));
        drop_validator(authority, i - 1);
    }
    validators->version++;
}

static bool is_same_member(const struct member *a, const struct member *b)
{
    return hash_eq(&a->card, &b->card) && key_eq(&a->key, &b->key) &&
           hash_eq(&a->instance, &b->instance);
}

/* A key that goes on with another safety record is not retired. */
static void remove_unless_named(struct authority *authority, const struct validator *validator,
                                const struct members *next)
{
    struct former gone = former_of(validator, authority->validators->time_ms);

    for (uint32_t i = 0; i < next->n; i++) {
        if (is_same_member(&next->list[i], &validator->member))
            return;
        if (key_eq(&next->list[i].key, &validator->member.key))
            gone.key = (struct key){{0}};
    }
    retire(authority, gone);
    forget_validator(authority, VALIDATOR_TAG, validator);
}

static void add_member(struct authority *authority, const struct validators *before,
                       const struct member *member)
{
    struct validators *validators = authority->validators;
    struct validator *validator = &validators->list[validators->n++];
    uint32_t at = validator_find_by_digest(before->list, before->n, &member->card);

    if (at < before->n && is_same_member(&before->list[at].member, member)) {
        *validator = before->list[at];
        return;
    }
    *validator = (struct validator){.member = *member};
    if (at < before->n)
        validator->id = before->list[at].id;
    put_validator(authority, VALIDATOR_TAG, validator);
    end_candidacy(authority, validator);
}

void validators_install_named(struct authority *authority, const struct validators *before,
                              const struct members *next)
{
    struct validators *validators = authority->validators;

    for (uint32_t i = 0; i < before->n; i++)
        remove_unless_named(authority, &before->list[i], next);
    validators->n = 0;
    for (uint32_t i = 0; i < next->n; i++)
        add_member(authority, before, &next->list[i]);
    validators_keep(validators);
    if (next->t0.n > 0) {
        validators->t0 = next->t0;
        put_t0(authority);
    }
}

/* ---- candidates ---- */

bool validators_is_candidate(const struct validators *validators, const struct key *key)
{
    for (uint32_t i = 0; i < validators->n_candidates; i++)
        if (key_eq(&validators->candidates[i].member.key, key))
            return true;
    return false;
}

static void drop_expired(struct authority *authority, uint64_t time_ms)
{
    const struct validators *validators = authority->validators;

    for (uint32_t i = validators->n_candidates; i > 0; i--)
        if (time_ms >= validators->candidates[i - 1].expires_at_ms)
            drop_candidate(authority, i - 1);
}

static bool has_room(const struct validators *validators, struct span id, uint64_t time_ms)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < validators->n_candidates; i++)
        n += time_ms < validators->candidates[i].expires_at_ms &&
             !span_eq(name_span(&validators->candidates[i].id), id);
    return n < CANDIDATES_MAX;
}

/* The newest approval of an id counts. The older one must not come back: its key and record are
 * former ones now, and a card that shares only one of the two with it is not taken. */
static enum outcome supersede(struct authority *authority, struct validator *validator,
                              uint64_t time_ms)
{
    const struct validators *validators = authority->validators;
    uint32_t at =
        validator_find(validators->candidates, validators->n_candidates, name_span(&validator->id));

    if (at == validators->n_candidates)
        return OUTCOME_APPLIED;
    const struct validator *older = &validators->candidates[at];
    bool has_new_key = !key_eq(&older->member.key, &validator->member.key);
    if (has_new_key == hash_eq(&older->member.instance, &validator->member.instance))
        return OUTCOME_VALIDATOR_KEY_USED;
    if (has_new_key && !validators_may_retire(validators, time_ms))
        return OUTCOME_STATE_FULL;
    if (!has_new_key && older->expires_at_ms > validator->expires_at_ms)
        validator->expires_at_ms = older->expires_at_ms;
    if (has_new_key)
        retire(authority, former_of(older, time_ms));
    drop_candidate(authority, at);
    return OUTCOME_APPLIED;
}

/* A newcomer's: nobody has its id, its keys or its place. */
static enum outcome judge_card(const struct validators *validators, struct span bytes,
                               struct validator *ret_validator)
{
    struct wire_card card;

    if (!validator_read(bytes, ret_validator, &card))
        return OUTCOME_BAD_PAYLOAD;
    if (validator_find(validators->list, validators->n, card.id) < validators->n)
        return OUTCOME_VALIDATOR_EXISTS;
    return validators_check_card(validators, &card, validators->n);
}

enum outcome validator_add(const struct act *act)
{
    struct authority *authority = act->authority;
    struct validators *validators = authority->validators;
    const struct payload_ValidatorAdded *asked = &act->payload->ValidatorAdded;
    const struct validator_change change = validator_change_of(act, EVENT_ValidatorAdded);
    struct validator validator;

    enum outcome outcome = judge_card(validators, asked->card, &validator);
    if (outcome == OUTCOME_APPLIED)
        outcome = validators_check_approval(authority, &change);
    if (outcome == OUTCOME_APPLIED && !has_room(validators, name_span(&validator.id), act->time_ms))
        outcome = OUTCOME_CANDIDATES_FULL;
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    validator.expires_at_ms = asked->expires_at_ms;
    outcome = supersede(authority, &validator, act->time_ms);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    validators->version++;
    drop_expired(authority, act->time_ms);
    validators->candidates[validators->n_candidates++] = validator;
    put_validator(authority, CANDIDATE_TAG, &validator);
    return OUTCOME_APPLIED;
}

/* ---- what others ask ---- */

void authority_members(const struct authority *authority, struct members *ret_members)
{
    validators_members(authority->validators, ret_members);
    ret_members->rules = authority->parameters.rules_version;
}

const struct t0_set *authority_t0(const struct authority *authority)
{
    return &authority->validators->t0;
}

uint64_t authority_cards_version(const struct authority *authority)
{
    return authority->validators->version;
}

bool authority_next_card(const struct authority *authority, uint32_t *cursor,
                         struct card_view *ret_card)
{
    const struct validators *validators = authority->validators;
    bool is_candidate = *cursor >= validators->n;
    uint32_t at = is_candidate ? *cursor - validators->n : *cursor;

    if (is_candidate && at >= validators->n_candidates)
        return false;
    const struct validator *validator =
        is_candidate ? &validators->candidates[at] : &validators->list[at];
    *ret_card = (struct card_view){span_of(validator->card, validator->card_size),
                                   validator->member, is_candidate, validator->expires_at_ms};
    (*cursor)++;
    return true;
}

enum outcome authority_judge_card(const struct authority *authority, struct span card)
{
    struct validator validator;

    return judge_card(authority->validators, card, &validator);
}

/* ---- genesis ---- */

bool validators_start(struct authority *authority, const struct authority_genesis *genesis)
{
    struct validators *validators = authority->validators;

    if (genesis->n_cards > VALIDATORS_MAX)
        return false;
    for (uint32_t i = 0; i < genesis->n_cards; i++) {
        struct validator *validator = &validators->list[i];
        struct wire_card card;
        if (!validator_read(genesis->cards[i], validator, &card) ||
            (i > 0 &&
             !validator_comes_before(name_span(&validator[-1].id), name_span(&validator->id))) ||
            validators_check_card(validators, &card, VALIDATORS_MAX) != OUTCOME_APPLIED)
            return false;
        validators->n++;
        put_validator(authority, VALIDATOR_TAG, validator);
    }
    if (genesis->t0 != nullptr)
        validators->t0 = *genesis->t0;
    put_t0(authority);
    return true;
}
