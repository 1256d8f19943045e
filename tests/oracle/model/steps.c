/* The steps and lapses of typed objects (docs/types.md). */
#include "common/pure/base/hash.h"
#include "common/pure/schema/approval_name.h"
#include "tests/oracle/model/steps.h"

/* A `ttl_ms` that is not 0 may shorten the state. */
static void enter(const struct model *model, struct model_object *object, uint32_t state,
                  uint64_t ttl_ms)
{
    const struct definition_state entered =
        definition_state(model_type_of(model, object)->definition, state);
    const uint64_t lapse_ms = smaller(entered.lapse_ms, ttl_ms > 0 ? ttl_ms : UINT64_MAX);

    object->fact.typed.state = entered.name;
    object->fact.typed.lapses_ms = lapse_ms > 0 ? model->time_ms + lapse_ms : 0;
    object->entered_ms = model->time_ms;
}

/* An approved request that has lost a yes is pending again, and expires no later. */
static void reopen(const struct model *model, struct model_object *object)
{
    const uint32_t pending = model_pending_state(model_type_of(model, object)->definition,
                                                 model_state_of(model, object));
    const uint64_t lapses_ms = object->fact.typed.lapses_ms;

    if (pending != MODEL_NONE && !model_has_enough_yeses(model, object, object->fact.typed.yes))
        enter(model, object, pending, lapses_ms > 0 ? lapses_ms - model->time_ms : 0);
}

static void begin_request(const struct model *model, struct model_object *object)
{
    struct object_typed *typed = &object->fact.typed;

    typed->request_revision = object->fact.revision;
    if (model_is_pending(model_type_of(model, object)->definition, model_state_of(model, object)))
        typed->yes = typed->no = typed->votes_version = 0;
}

/* `type` is EVENT_ObjectStepped or EVENT_ObjectLapsed. */
static void record(struct attempt *attempt, enum event_type type, const struct model_object *object,
                   bool keeps_value)
{
    const struct object_fact *fact = &object->fact;
    union event_payload payload = {.ObjectStepped = {.resource = fact->name,
                                                     .type = fact->typed.type,
                                                     .state = fact->typed.state,
                                                     .keeps_value = keeps_value,
                                                     .lapses_ms = fact->typed.lapses_ms,
                                                     .lease = fact->lease,
                                                     .lease_id = fact->lease_id,
                                                     .yes = fact->typed.yes,
                                                     .no = fact->typed.no,
                                                     .votes_version = fact->typed.votes_version}};
    struct model_object shown = *object;

    if (fact->created != fact->revision) {
        payload.ObjectStepped.created = fact->created;
        payload.ObjectStepped.changes = fact->n_changes;
        payload.ObjectStepped.creator = fact->typed.creator;
    }
    if (fact->typed.request_revision != fact->revision)
        payload.ObjectStepped.request = fact->typed.request_revision;
    const bool is_apart = attempt->model->rules >= 6 && fact->typed.votes_version > 256;
    if (is_apart)
        payload.ObjectStepped.votes_version = 0;
    const uint64_t seq = attempt_derive(attempt, object->space, type, &payload);
    if (is_apart)
        DERIVE(attempt, object->space, ApproversNamed, fact->typed.votes_version);
    shown.fact.omits_value = keeps_value;
    model_note_object(attempt->model, OBJECT_IS_PUT, &shown,
                      type == EVENT_ObjectLapsed ? seq : attempt->seq);
}

/* ---- changes without an event ---- */

static void begin_lapse(const struct model *model, struct model_object *object)
{
    object->fact.typed.yes = model_remaining_yeses(model, object);
    object->fact.revision = model_revision(model, model_next_seq(model, object->space));
    object->fact.n_changes++;
}

void model_lapse(struct attempt *attempt, struct model_object *object)
{
    const struct model *model = attempt->model;
    const struct definition *definition = model_type_of(model, object)->definition;
    const uint32_t from = model_state_of(model, object),
                   to = definition_state(definition, from).lapse_to;
    const struct model_object before = *object;
    struct model_tally tally = model_tally(model, object);

    begin_lapse(model, object);
    if (to == DEFINITION_NONE) {
        model_expire_object(attempt, object, object->fact.revision);
    } else {
        object->fact.lease = NO_NAME;
        object->fact.lease_id = (struct hash){{0}};
        enter(model, object, to, 0);
        begin_request(model, object);
        record(attempt, EVENT_ObjectLapsed, object, true);
    }
    tally.decision = "expired";
    if (model_is_pending(definition, from))
        model_record_decision(attempt, &before, &tally);
}

/* A step never finds a state whose lease has ended, or a yes that no longer counts. */
static void bring_up_to_date(struct attempt *attempt, struct model_object *object)
{
    const struct model *model = attempt->model;
    const struct model_lease *lease = model_lease_by_id(model, &object->fact.lease_id);

    if (object->fact.lease.size > 0 && (lease == nullptr || model_is_lost(model, lease))) {
        model_lapse(attempt, object);
    } else if (model_remaining_yeses(model, object) != object->fact.typed.yes) {
        begin_lapse(model, object);
        reopen(model, object);
        record(attempt, EVENT_ObjectLapsed, object, true);
    }
}

/* ---- steps ---- */

static enum outcome check_payload(const struct definition *definition, struct span name,
                                  const struct step_envelope *asked)
{
    const uint32_t step = definition_find_step(definition, name);
    const bool takes_back = asked->vote == STEP_VOTE_RETRACT || asked->vote == STEP_VOTE_CANCEL;

    if (step == DEFINITION_UNKNOWN)
        return OUTCOME_UNKNOWN_TYPE;
    if (definition_passes(definition, step) > (asked->passes > 0 ? asked->passes : 1) ||
        definition_step(definition, step).needs_approval != (asked->vote != STEP_VOTE_NONE))
        return OUTCOME_BAD_PAYLOAD;
    return (takes_back && step_data(asked).size == 1) ||
                   definition_check_payload(definition, step, step_data(asked), nullptr)
               ? OUTCOME_APPLIED
               : OUTCOME_BAD_PAYLOAD;
}

enum outcome model_prepare_step(struct attempt *attempt, const struct wire_event *event,
                                struct model_step *ret_step)
{
    const struct model *model = attempt->model;
    struct model_step step;
    const enum payload_verdict form =
        (model->rules >= 4 ? step_envelope_decode : step_envelope_decode_basic)(event->payload,
                                                                                &step.asked)
            .verdict;

    if (hash_is_zero(&event->schema) || form == PAYLOAD_UNKNOWN_FIELD)
        return OUTCOME_UNKNOWN_TYPE;
    if (form != PAYLOAD_OK || !model_is_canonical(event))
        return OUTCOME_BAD_PAYLOAD;
    step.type = model_type(model, attempt->space, step.asked.resource);
    if (step.type == nullptr)
        return OUTCOME_UNKNOWN_TYPE;
    const struct model_version *named = model_version_named(model, step.type, &event->schema);
    if (named == nullptr && !model_has_dropped_versions(model, step.type))
        return OUTCOME_UNKNOWN_SCHEMA;
    if (named == nullptr || named->number < step.type->compatible_since)
        named = step.type;
    REQUIRE(check_payload(named->definition, event->type, &step.asked));
    step.rule = definition_step(step.type->definition,
                                definition_find_step(step.type->definition, event->type));
    const struct model_need need = {attempt->signer, attempt->space, step.rule.right,
                                    step.asked.resource};
    if (!step.rule.needs_approval && !model_may(model, need))
        return OUTCOME_NO_RIGHT;
    struct model_object *object = model_object(model, attempt->space, step.asked.resource);
    if (object != nullptr)
        bring_up_to_date(attempt, object);
    *ret_step = step;
    return OUTCOME_APPLIED;
}

static enum outcome check_creation(const struct attempt *attempt, const struct model_step *step)
{
    const struct hash digest = approval_digest(&attempt->signer, step_data(&step->asked));

    if (definition_is_retired(step->type->definition))
        return OUTCOME_TYPE_RETIRED;
    if (model_is_joint(attempt->model, attempt->space) &&
        definition_approvers(step->type->definition).need > 0 &&
        approval_name_has_form(step->asked.resource) &&
        !approval_name_is_bound(step->asked.resource, &digest))
        return OUTCOME_STEP_NOT_CREATOR;
    return OUTCOME_APPLIED;
}

static enum outcome check_start(const struct attempt *attempt, const struct model_step *step,
                                const struct model_object *object)
{
    if (!(step->rule.from >> model_state_of(attempt->model, object) & 1))
        return OUTCOME_STEP_WRONG_STATE;
    if (object == nullptr)
        return check_creation(attempt, step);
    if (step->rule.is_creator_only && !model_acts_for_creator(attempt, object, step->rule.right))
        return OUTCOME_STEP_NOT_CREATOR;
    return model_may_step_on(attempt, object) ? OUTCOME_APPLIED : OUTCOME_LEASE_NOT_HOLDER;
}

static bool is_as_expected(const struct step_envelope *asked, const struct model_object *object)
{
    const struct hash digest =
        object != nullptr ? hash_bytes(object->fact.value) : (struct hash){{0}};

    return (!asked->has_if_revision ||
            asked->if_revision == (object != nullptr ? object->fact.revision : 0)) &&
           (hash_is_zero(&asked->if_digest) || hash_eq(&asked->if_digest, &digest));
}

static enum outcome find_target(const struct model_step *step, uint32_t from, uint32_t *ret_to)
{
    const struct definition *definition = step->type->definition;
    const struct step_envelope *asked = &step->asked;
    uint32_t n = 0;

    for (uint32_t to = 0; to <= DEFINITION_NONE; to++) {
        if ((step->rule.needs_approval ? to == step->rule.only_target
                                       : step->rule.to[from] >> to & 1) &&
            (asked->state.size == 0 || definition_find_state(definition, asked->state) == to)) {
            *ret_to = to;
            n++;
        }
    }
    if (n != 1)
        return OUTCOME_STEP_WRONG_TARGET;
    const struct definition_state state = definition_state(definition, *ret_to);
    const bool enters = !step->rule.stays && !step->rule.needs_approval;
    if ((asked->lease.size > 0) != (enters && state.lapses_with_lease) ||
        (asked->ttl_ms > 0 && !(enters && state.lapse_ms > 0)))
        return OUTCOME_STEP_WRONG_LAPSE;
    return OUTCOME_APPLIED;
}

static void note_vote(struct attempt *attempt, const struct model_step *step,
                      const struct model_tally *tally, struct model_object *next)
{
    next->fact.typed.yes = tally->yes;
    next->fact.typed.no = tally->no;
    next->fact.typed.votes_version = step->type->number;
    const uint32_t voter = model_voter(attempt->model, step->type, &attempt->signer);
    model_note_voter(attempt, next, voter);
    if (step->asked.vote == STEP_VOTE_YES)
        model_find_seat(attempt, step->type, voter);
    if (tally->decision == nullptr)
        reopen(attempt->model, next);
    else if (model_is_pending(step->type->definition, model_state_of(attempt->model, next)))
        begin_request(attempt->model, next);
}

static enum outcome move(struct attempt *attempt, const struct model_step *step, uint32_t to,
                         const struct model_tally *tally)
{
    struct model *model = attempt->model;
    struct model_object *object = model_object(model, attempt->space, step->asked.resource);
    struct model_object next = model_next_object(attempt, step->asked.resource);
    /* A request that is approved once more keeps the time that it had for its use. */
    const bool stays = step->rule.needs_approval
                           ? tally->decision == nullptr || (to == step->rule.only_target &&
                                                            to == model_state_of(model, object) &&
                                                            !(step->rule.from >> to & 1))
                           : step->rule.stays;
    const struct key followed = model->rules >= 5 ? attempt->signer : (struct key){{0}};

    if (object == nullptr) {
        next.type_prefix = step->type->prefix;
        next.fact.typed.type = definition_name(step->type->definition);
        next.fact.typed.creator = attempt->signer;
        next.creator_now = followed;
        model_note_author(attempt, &next);
        if (model->rules >= 6)
            next.member = model_member_of_key(model, attempt->space, &attempt->signer);
    }
    if (!stays) {
        REQUIRE(model_bind_object(attempt, step->asked.lease, &step->asked.lease_id, &next.fact));
        enter(model, &next, to, step->asked.ttl_ms);
    }
    if (step->rule.needs_approval) {
        note_vote(attempt, step, tally, &next);
    } else if (!stays || step->rule.stores_payload) {
        next.requester = attempt->signer;
        next.requester_now = followed;
        begin_request(model, &next);
    }
    if (step->rule.stores_payload) {
        next.fact.value = step_data(&step->asked);
        REQUIRE(model_store(attempt, next, step->rule.right));
    } else {
        *object = next;
    }
    record(attempt, EVENT_ObjectStepped, &next, !step->rule.stores_payload);
    return OUTCOME_APPLIED;
}

static enum outcome take(struct attempt *attempt, const struct model_step *step)
{
    struct model *model = attempt->model;
    struct model_object *object = model_object(model, attempt->space, step->asked.resource);
    const struct model_object request = model_next_object(attempt, step->asked.resource);
    const uint32_t from = model_state_of(model, object);
    struct model_tally tally = {.decision = nullptr};
    uint32_t to = from;

    if (step->asked.before_ms > 0 && step->asked.before_ms <= model->time_ms)
        return OUTCOME_OBJECT_TOO_LATE;
    REQUIRE(step->rule.needs_approval ? model_vote(attempt, step, object, &tally)
                                      : check_start(attempt, step, object));
    if (step->rule.needs_approval) {
        const struct model_tally before = model_tally(model, object);
        model_expect_votes_kept(attempt, step->type,
                                (before.yes ^ tally.yes) | (before.no ^ tally.no));
    }
    if (!is_as_expected(&step->asked, object))
        return OUTCOME_REVISION_MISMATCH;
    REQUIRE(find_target(step, from, &to));
    if (step->rule.needs_approval && tally.decision == nullptr)
        to = from;
    else if (step->rule.needs_approval && strcmp(tally.decision, "approved") != 0)
        to = step->rule.denied;

    if (to != DEFINITION_NONE) {
        REQUIRE(move(attempt, step, to, &tally));
    } else if (object != nullptr) {
        DERIVE(attempt, attempt->space, ObjectStepped, object->fact.name,
               .type = object->fact.typed.type);
        model_note_object(model, OBJECT_IS_DELETED, &request, attempt->seq);
        REMOVE(model->objects, object);
    }
    if (tally.decision != nullptr)
        model_record_decision(attempt, &request, &tally);
    if (to != DEFINITION_NONE || object != nullptr)
        model_name_step(attempt);
    return OUTCOME_APPLIED;
}

enum outcome model_take_step(struct attempt *attempt, const struct model_step *step)
{
    const struct model_object *object =
        model_object(attempt->model, attempt->space, step->asked.resource);

    if (object == nullptr)
        return take(attempt, step);
    const struct model_object before = *object;
    const enum outcome outcome = take(attempt, step);
    model_expect_fair_step(attempt, step, &before, outcome);
    return outcome;
}
