#include "services/consensus/authority/governance/validator.h"

#include "common/pure/base/hash.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/governance/validator_plan.h"

#define SEAT_TAG "apm2/validator/1"
#define NAMELESS_TAG "apm2/nameless-validator/1"
#define CANDIDATE_TAG "apm2/candidate/1"
#define FORMER_TAG "apm2/former-validator/1"
#define ROOT_SET_TAG "apm2/root-set/1"

/* ---- changes ---- */

static struct hash key_of_seat(const char *tag, const struct seat *seat)
{
    return seat->id.size > 0
               ? entry_key(tag, span_of(nullptr, 0), name_span(&seat->id))
               : entry_key(NAMELESS_TAG, span_of(nullptr, 0), hash_span(&seat->member.card));
}

static void put_seat(struct authority *authority, const char *tag, const struct seat *seat)
{
    uint8_t bytes[CARD_BYTES_MAX + 32];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    struct hash key = key_of_seat(tag, seat);

    writer_bin(&writer, seat_is_bare(seat) ? span_of(&seat->member, sizeof(seat->member))
                                           : span_of(seat->card, seat->card_size));
    writer_u64(&writer, seat->expires_at_ms);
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

static void forget_seat(struct authority *authority, const char *tag, const struct seat *seat)
{
    struct hash key = key_of_seat(tag, seat);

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

static struct former former_of(const struct seat *seat, uint64_t time_ms)
{
    return (struct former){seat->member.key, seat->member.instance, time_ms};
}

static void take_out(struct seat *seats, uint32_t *n, uint32_t at)
{
    memmove(&seats[at], &seats[at + 1], (*n - at - 1) * sizeof(seats[0]));
    (*n)--;
}

static void put_in(struct validators *validators, uint32_t at, const struct seat *seat)
{
    struct seat *seats = validators->seats;

    memmove(&seats[at + 1], &seats[at], (validators->n - at) * sizeof(seats[0]));
    seats[at] = *seat;
    validators->n++;
}

static void drop_seat(struct authority *authority, uint32_t at)
{
    struct validators *validators = authority->validators;

    forget_seat(authority, SEAT_TAG, &validators->seats[at]);
    take_out(validators->seats, &validators->n, at);
}

static void drop_candidate(struct authority *authority, uint32_t at)
{
    struct validators *validators = authority->validators;

    forget_seat(authority, CANDIDATE_TAG, &validators->candidates[at]);
    take_out(validators->candidates, &validators->n_candidates, at);
}

/* Its card must not come back either: the approval may still be good, and its key stolen. */
static void take_back(struct authority *authority, uint32_t at, uint64_t time_ms)
{
    retire(authority, former_of(&authority->validators->candidates[at], time_ms));
    drop_candidate(authority, at);
}

/* Who takes a seat is no candidate any more. */
static void end_candidacy(struct authority *authority, const struct seat *seat)
{
    const struct validators *validators = authority->validators;
    uint32_t at = seat_of(validators->candidates, validators->n_candidates, &seat->member.card);

    if (at < validators->n_candidates)
        drop_candidate(authority, at);
}

static enum outcome change_set(const struct act *act, enum event_type type)
{
    struct authority *authority = act->authority;
    struct validators *validators = authority->validators;
    const struct validator_change change = validator_change_of(act, type);
    struct validator_plan plan = {.has_seat = false};

    if (!act->is_config)
        return OUTCOME_NOT_ALONE;
    enum outcome outcome = validators_plan(authority, &change, &plan);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    uint32_t place = validators_place(validators, &plan);
    validators->version++;
    validators->newcomer = plan.has_seat ? place + 1 : 0;
    validators->has_new_t0 = plan.t0.n > 0;
    if (validators->has_new_t0) {
        const struct key key =
            authority->rules >= RULES_VOIDING ? joint_root_key : (struct key){{0}};
        retire(authority, (struct former){key, t0_digest(&validators->t0), act->time_ms});
        validators->t0 = plan.t0;
        put_t0(authority);
    }
    if (plan.leaves < validators->n) {
        struct former gone = former_of(&validators->seats[plan.leaves], act->time_ms);
        if (plan.has_seat && key_eq(&gone.key, &plan.seat.member.key))
            gone.key = (struct key){{0}}; /* who is reinstated keeps it */
        retire(authority, gone);
        drop_seat(authority, plan.leaves);
    }
    if (plan.has_seat) {
        put_in(validators, place, &plan.seat);
        put_seat(authority, SEAT_TAG, &plan.seat);
        end_candidacy(authority, &plan.seat);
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

static bool stays(const struct members *next, const struct seat *seat)
{
    return members_pin(next, &seat->member.key, &seat->member.instance) < next->n;
}

void validators_keep_named(struct authority *authority, const struct members *next)
{
    struct validators *validators = authority->validators;
    uint32_t n = 0;

    for (uint32_t i = 0; i < validators->n; i++)
        n += stays(next, &validators->seats[i]);
    if (n == 0)
        return;
    validators->has_new_t0 = false;
    validators->newcomer = 0;
    for (uint32_t i = validators->n; i > 0; i--) {
        if (stays(next, &validators->seats[i - 1]))
            continue;
        retire(authority, former_of(&validators->seats[i - 1], validators->time_ms));
        drop_seat(authority, i - 1);
    }
    validators->version++;
}

static bool is_same_member(const struct member *a, const struct member *b)
{
    return hash_eq(&a->card, &b->card) && key_eq(&a->key, &b->key) &&
           hash_eq(&a->instance, &b->instance);
}

/* A key that goes on with another safety record is not retired. */
static void unseat_unless_named(struct authority *authority, const struct seat *seat,
                                const struct members *next)
{
    struct former gone = former_of(seat, authority->validators->time_ms);

    for (uint32_t i = 0; i < next->n; i++) {
        if (is_same_member(&next->list[i], &seat->member))
            return;
        if (key_eq(&next->list[i].key, &seat->member.key))
            gone.key = (struct key){{0}};
    }
    retire(authority, gone);
    forget_seat(authority, SEAT_TAG, seat);
}

static void seat_member(struct authority *authority, const struct validators *before,
                        const struct member *member)
{
    struct validators *validators = authority->validators;
    struct seat *seat = &validators->seats[validators->n++];
    uint32_t at = seat_of(before->seats, before->n, &member->card);

    if (at < before->n && is_same_member(&before->seats[at].member, member)) {
        *seat = before->seats[at];
        return;
    }
    *seat = (struct seat){.member = *member};
    if (at < before->n)
        seat->id = before->seats[at].id;
    put_seat(authority, SEAT_TAG, seat);
    end_candidacy(authority, seat);
}

void validators_seat_named(struct authority *authority, const struct validators *before,
                           const struct members *next)
{
    struct validators *validators = authority->validators;

    for (uint32_t i = 0; i < before->n; i++)
        unseat_unless_named(authority, &before->seats[i], next);
    validators->n = 0;
    for (uint32_t i = 0; i < next->n; i++)
        seat_member(authority, before, &next->list[i]);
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
static enum outcome supersede(struct authority *authority, struct seat *seat, uint64_t time_ms)
{
    const struct validators *validators = authority->validators;
    uint32_t at = seat_find(validators->candidates, validators->n_candidates, name_span(&seat->id));

    if (at == validators->n_candidates)
        return OUTCOME_APPLIED;
    const struct seat *older = &validators->candidates[at];
    bool has_new_key = !key_eq(&older->member.key, &seat->member.key);
    if (has_new_key == hash_eq(&older->member.instance, &seat->member.instance))
        return OUTCOME_VALIDATOR_KEY_USED;
    if (has_new_key && !validators_may_retire(validators, time_ms))
        return OUTCOME_STATE_FULL;
    if (!has_new_key && older->expires_at_ms > seat->expires_at_ms)
        seat->expires_at_ms = older->expires_at_ms;
    if (has_new_key)
        retire(authority, former_of(older, time_ms));
    drop_candidate(authority, at);
    return OUTCOME_APPLIED;
}

/* A newcomer's: nobody has its id, its keys or its place. */
static enum outcome judge_card(const struct validators *validators, struct span bytes,
                               struct seat *ret_seat)
{
    struct wire_card card;

    if (!seat_read(bytes, ret_seat, &card))
        return OUTCOME_BAD_PAYLOAD;
    if (seat_find(validators->seats, validators->n, card.id) < validators->n)
        return OUTCOME_VALIDATOR_EXISTS;
    return validators_check_card(validators, &card, validators->n);
}

enum outcome validator_add(const struct act *act)
{
    struct authority *authority = act->authority;
    struct validators *validators = authority->validators;
    const struct payload_ValidatorAdded *asked = &act->payload->ValidatorAdded;
    const struct validator_change change = validator_change_of(act, EVENT_ValidatorAdded);
    struct seat seat;

    enum outcome outcome = judge_card(validators, asked->card, &seat);
    if (outcome == OUTCOME_APPLIED)
        outcome = validators_check_approval(authority, &change);
    if (outcome == OUTCOME_APPLIED && !has_room(validators, name_span(&seat.id), act->time_ms))
        outcome = OUTCOME_CANDIDATES_FULL;
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    seat.expires_at_ms = asked->expires_at_ms;
    outcome = supersede(authority, &seat, act->time_ms);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    validators->version++;
    drop_expired(authority, act->time_ms);
    validators->candidates[validators->n_candidates++] = seat;
    put_seat(authority, CANDIDATE_TAG, &seat);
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
    const struct seat *seat = is_candidate ? &validators->candidates[at] : &validators->seats[at];
    *ret_card = (struct card_view){span_of(seat->card, seat->card_size), seat->member, is_candidate,
                                   seat->expires_at_ms};
    (*cursor)++;
    return true;
}

enum outcome authority_judge_card(const struct authority *authority, struct span card)
{
    struct seat seat;

    return judge_card(authority->validators, card, &seat);
}

/* ---- genesis ---- */

bool validators_start(struct authority *authority, const struct authority_genesis *genesis)
{
    struct validators *validators = authority->validators;

    if (genesis->n_cards > VALIDATORS_MAX)
        return false;
    for (uint32_t i = 0; i < genesis->n_cards; i++) {
        struct seat *seat = &validators->seats[i];
        struct wire_card card;
        if (!seat_read(genesis->cards[i], seat, &card) ||
            (i > 0 && !seat_comes_before(name_span(&seat[-1].id), name_span(&seat->id))) ||
            validators_check_card(validators, &card, VALIDATORS_MAX) != OUTCOME_APPLIED)
            return false;
        validators->n++;
        put_seat(authority, SEAT_TAG, seat);
    }
    if (genesis->t0 != nullptr)
        validators->t0 = *genesis->t0;
    put_t0(authority);
    return true;
}
