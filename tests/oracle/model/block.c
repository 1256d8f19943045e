/* The course of a block, and the checks that all bundles and events pass (docs/execution.md). */
#include <inttypes.h>

#include "common/platform/os/mem.h"
#include "tests/oracle/model/steps.h"
#include "tests/oracle/model/reserved.h"

static const struct handler {
    enum outcome (*run)(struct attempt *attempt);
    const char *right;
    bool has_resource; /* as its first field, which the right has to cover */
    bool is_of_nodes;  /* a node's key may sign it */
    bool is_of_root;   /* the root of a joint namespace may send it */
} handlers[EVENT_NONE + 1] = {
    [EVENT_CapabilityGranted] = {model_grant, .right = "capability/grant", .is_of_root = true},
    [EVENT_CapabilityDelegated] = {model_delegate, .right = "capability/delegate"},
    [EVENT_CapabilityRevoked] = {model_revoke, .is_of_root = true},
    [EVENT_CapabilityAmended] = {model_amend, .is_of_root = true},
    [EVENT_LoginExtended] = {model_extend_login, .right = "capability/delegate"},
    [EVENT_KeyEnrolled] = {.run = model_enrol},
    [EVENT_MemberAssigned] = {model_assign_member, .is_of_root = true},
    [EVENT_ReadsChosen] = {model_choose_reads, .is_of_root = true},
    [EVENT_RootActsApproved] = {model_approve_acts, .is_of_nodes = true},
    [EVENT_KeyRotated] = {.run = model_rotate},
    [EVENT_KeyNamed] = {.run = model_name_key, .is_of_root = true},
    [EVENT_LeaseIssued] = {model_issue, "lease/issue", .has_resource = true},
    [EVENT_LeaseRenewed] = {model_renew, "lease/renew", .has_resource = true},
    [EVENT_LeaseRenewedWithGrace] = {model_renew, "lease/renew", .has_resource = true},
    [EVENT_LeaseReleased] = {model_release, "lease/release", .has_resource = true,
                             .is_of_root = true},
    [EVENT_LeaseAwaited] = {model_await, "lease/issue", .has_resource = true},
    [EVENT_LeaseClaimed] = {model_claim_or_abandon, "lease/issue", .has_resource = true},
    [EVENT_LeaseAbandoned] = {model_claim_or_abandon, "lease/issue", .has_resource = true},
    [EVENT_ObjectsChanged] = {model_transact, .right = "object/write"},
    [EVENT_ObjectsTransacted] = {model_transact, .right = "object/write"},
    [EVENT_SchemaRegistered] = {model_register, "schema/register", .has_resource = true,
                                .is_of_root = true},
    [EVENT_SchemaDefined] = {model_register, "schema/register", .has_resource = true,
                             .is_of_root = true},
    [EVENT_SchemaApproved] = {.run = model_consent},
    [EVENT_ParameterChanged] = {.run = model_change_parameter},
    [EVENT_NamespaceCreated] = {.run = model_create_namespace},
    [EVENT_NamespaceRootReplaced] = {model_replace_root, .is_of_nodes = true},
    [EVENT_ProposalVoided] = {model_void, .is_of_nodes = true},
    [EVENT_ValidatorAdded] = {.run = model_follow_validators},
    [EVENT_ValidatorRemoved] = {.run = model_follow_validators},
    [EVENT_ValidatorReinstated] = {.run = model_follow_validators},
    [EVENT_ValidatorKeyRotated] = {.run = model_follow_validators},
    [EVENT_RootSetChanged] = {.run = model_follow_validators},
    [EVENT_EpochChanged] = {model_follow_validators, .is_of_nodes = true},
    [EVENT_ObservationsAnchored] = {model_follow_validators, .is_of_nodes = true},
};

uint32_t model_space(const struct model *model, struct span name)
{
    EACH (space, model->spaces)
        if (span_eq(space->name, name))
            return INDEX(model->spaces, space);
    return MODEL_NONE;
}

/* ---- bundles ---- */

struct model_nonce {
    const struct model_nonce *older;
    struct key key;
    uint64_t nonce, expiry_height;
};

/* When each block was made, in minutes of block time; the newest first. */
struct model_minute {
    const struct model_minute *older;
    uint64_t height, number;
};

/* Under rules 7, a request id lasts for an hour after its expiry. If block time goes back
 * meanwhile, the hour counts from there. */
static bool still_lasts(const struct model *model, uint64_t expiry_height)
{
    uint64_t latest = 0;

    if (model->lasting_from == 0 || expiry_height < model->lasting_from ||
        expiry_height % (model->parameters.expiry_heights_max / 32 + 2) != 0)
        return false;
    for (const struct model_minute *at = model->minutes;
         at != nullptr && at->height > expiry_height; at = at->older) {
        if (at->number + 60 < latest)
            return false;
        latest = larger(latest, at->number);
    }
    return true;
}

/* Of several bundles with one nonce, the one that expires last counts. */
static bool is_replayed(const struct model *model, const struct wire_bundle_body *body)
{
    uint64_t last = 0;

    for (const struct model_nonce *used = model->nonces; used != nullptr; used = used->older)
        if (used->nonce == body->nonce && key_eq(&used->key, &body->actor))
            last = larger(last, used->expiry_height);
    return last >= model->height || still_lasts(model, last);
}

bool model_has_signed(const struct model *model, const struct key *key)
{
    for (const struct model_nonce *used = model->nonces; used != nullptr; used = used->older)
        if (key_eq(&used->key, key))
            return true;
    return false;
}

/* Is called with the bundle's first event. */
static enum outcome check_bundle(struct attempt *attempt)
{
    struct model *model = attempt->model;
    const struct wire_bundle_body *body = &attempt->bundle->body;
    const bool is_repeat = is_replayed(model, body);
    const bool is_valid =
        model->height <= body->expiry_height &&
        body->expiry_height <= model->height + model->parameters.expiry_heights_max;
    const bool is_node =
        handlers[attempt->type].is_of_nodes && attempt->told != OUTCOME_UNKNOWN_ACTOR;

    if (is_valid) {
        struct model_nonce *used = mem_new(1, sizeof(*used));
        *used = (struct model_nonce){model->nonces, body->actor, body->nonce, body->expiry_height};
        model->nonces = used;
    }
    if (is_repeat)
        return OUTCOME_REPLAYED;
    if (model_actor(model, &body->actor) == nullptr && !is_node)
        return OUTCOME_UNKNOWN_ACTOR;
    if (model_is_rotated(model, &body->actor))
        return OUTCOME_KEY_ROTATED_AWAY;
    if (!is_valid)
        return OUTCOME_EXPIRED;
    if (model_space(model, body->space) == MODEL_NONE &&
        (attempt->type != EVENT_NamespaceCreated || attempt->bundle->events.n > 1))
        return OUTCOME_UNKNOWN_NAMESPACE;
    if (model_actor(model, &body->actor) != nullptr)
        model_actor(model, &body->actor)->is_unused = false;
    return OUTCOME_APPLIED;
}

/* ---- events ---- */

static bool is_step(const struct attempt *attempt, const struct wire_event *event)
{
    return attempt->model->rules >= 3 &&
           (attempt->type != EVENT_NONE
                ? event_info(attempt->type)->status == EVENT_LATER
                : memchr(event->type.data, '.', event->type.size) != nullptr);
}

static enum outcome check_built_in(struct attempt *attempt, const struct wire_event *event)
{
    const enum event_type type = attempt->type;
    const struct handler *handler = &handlers[type];
    union event_payload *payload = &attempt->payload;

    if (type == EVENT_NONE || event_rules(type) > attempt->model->rules)
        return OUTCOME_UNKNOWN_TYPE;
    if (handler->run == nullptr)
        return event_info(type)->status == EVENT_DERIVED ? OUTCOME_DERIVED_TYPE
                                                         : OUTCOME_UNKNOWN_TYPE;
    if (!hash_eq(&event->schema, &attempt->model->parameters.schemas[type]))
        return OUTCOME_UNKNOWN_SCHEMA;
    if (!model_is_canonical(event) ||
        event_payload_decode(type, event->payload, payload).verdict != PAYLOAD_OK)
        return OUTCOME_BAD_PAYLOAD;
    if ((type == EVENT_CapabilityGranted &&
         model_rights_text(&payload->CapabilityGranted.rights).size == 0) ||
        (type == EVENT_CapabilityDelegated &&
         model_rights_text(&payload->CapabilityDelegated.rights).size == 0))
        return OUTCOME_BAD_PAYLOAD;
    const struct span name = handler->has_resource ? payload->LeaseIssued.resource : NO_NAME;
    const bool may_be_session = handler->run == model_renew || handler->run == model_release;
    if (handler->right != nullptr &&
        !model_may(attempt->model, signer_needs(attempt, handler->right, name)) &&
        !(may_be_session &&
          model_keeps_session(attempt->model, signer_needs(attempt, handler->right, name))))
        return OUTCOME_NO_RIGHT;
    if (type == EVENT_LeaseIssued && attempt->model->rules >= 3)
        model_clear_resource(attempt);
    if (event_has_edits(type))
        model_clear_locks(attempt);
    return OUTCOME_APPLIED;
}

static void compare_outcome(struct attempt *attempt, const struct wire_event *event,
                            enum outcome outcome)
{
    const uint64_t revision = attempt->block->revisions[attempt->n_events - 1];

    if (outcome != attempt->told)
        attempt_differ(attempt, "event %u, %s: the model says %s, and the product %s",
                       attempt->n_events, model_describe(event->type, event->payload),
                       outcome_name((uint8_t)outcome), outcome_name((uint8_t)attempt->told));
    else if (outcome == OUTCOME_APPLIED &&
             (event_has_edits(attempt->type) || is_step(attempt, event)) &&
             revision != model_revision(attempt->model, attempt->seq))
        attempt_differ(attempt, "record %" PRIu64 " is given the revision %" PRIu64, attempt->seq,
                       revision);
}

static bool root_may_send(const struct attempt *attempt)
{
    if (attempt->type == EVENT_ObjectsTransacted || attempt->type == EVENT_CapabilityAmended ||
        attempt->type == EVENT_ReadsChosen)
        return attempt->model->rules >= 6;
    return handlers[attempt->type].is_of_root;
}

/* `outcome` is that of the bundle's own checks. */
static void execute_event(struct attempt *attempt, const struct wire_event *event,
                          enum outcome outcome)
{
    struct model *model = attempt->model;
    struct model_step step;

    if (attempt->type != EVENT_LeaseIssued)
        model_forget_release(attempt);
    if (outcome == OUTCOME_APPLIED && attempt->follows_approval)
        outcome = !model_is_t0(&attempt->signer) ? OUTCOME_NOT_APPROVED
                  : root_may_send(attempt)       ? OUTCOME_APPLIED
                                                 : OUTCOME_NO_RIGHT;
    attempt->follows_approval |= attempt->type == EVENT_RootActsApproved && model->rules >= 5;
    if (outcome == OUTCOME_APPLIED && model_is_rotated(model, &attempt->signer))
        outcome = OUTCOME_KEY_ROTATED_AWAY;
    if (outcome == OUTCOME_APPLIED)
        outcome = is_step(attempt, event) ? model_prepare_step(attempt, event, &step)
                                          : check_built_in(attempt, event);
    if (outcome != OUTCOME_APPLIED)
        model_forget_release(attempt);
    attempt_expect_no_record(attempt);
    attempt->n_events++;
    attempt->seq = model->spaces.at[attempt->space].n_records++;
    struct model_record *record = APPEND(model->records);
    *record = (struct model_record){attempt->space, attempt->seq, event->type, outcome,
                                    attempt->bundle->id};
    if (outcome == OUTCOME_APPLIED) {
        model_note_possessions(attempt);
        model_note_signing(attempt);
        record->outcome = is_step(attempt, event) ? model_take_step(attempt, &step)
                                                  : handlers[attempt->type].run(attempt);
        if (attempt->type == EVENT_LeaseIssued)
            model_forget_release(attempt);
        model_expect_no_interference(attempt, record->outcome);
        model_expect_quotas_usable(attempt, record->outcome);
    }
    compare_outcome(attempt, event, record->outcome);
}

static void execute_bundle(struct attempt *attempt, const struct bundle_view *bundle)
{
    const uint32_t space = model_space(attempt->model, bundle->body.space);
    enum outcome outcome = OUTCOME_APPLIED;
    struct wire_event event;

    attempt->bundle = bundle;
    attempt->signer = bundle->body.actor;
    attempt->follows_approval = false;
    attempt->space = space != MODEL_NONE ? space : 0;
    attempt->bundle_seq = model_next_seq(attempt->model, attempt->space);
    for (uint32_t i = 0; i < bundle->events.n && attempt->difference == nullptr; i++) {
        MUST(wire_decode_as(WIRE_event, bundle->events.items[i], &event) == WIRE_OK &&
             attempt->n_events < attempt->outcomes.codes.size);
        attempt->position = i;
        attempt->type = event_type_of(event.type);
        attempt->told = attempt->outcomes.codes.data[attempt->n_events];
        if (i == 0)
            outcome = check_bundle(attempt);
        execute_event(attempt, &event, outcome);
    }
    model_forget_release(attempt);
}

/* ---- blocks ---- */

/* LEAP 4: 100 a millisecond for 20 years, 10 up to 80 years, and 1 up to 330 years. */
static uint64_t pace(const struct model *model, uint64_t time_ms)
{
    const uint64_t year_ms = UINT64_C(31536000000), age_ms = minus_u64(time_ms, model->pace_ms);

    return model->pace_offset + 90 * min_u64(age_ms, 20 * year_ms) +
           9 * min_u64(age_ms, 80 * year_ms) + min_u64(age_ms, 330 * year_ms);
}

/* The model still has the time of the block's parent. */
static void move_tokens(struct model *model, const struct model_block *block)
{
    const struct wire_header *header = block->header;
    const bool has_leaps = model->parameters.rules_version >= 7;
    const bool may_raise = model->raised_offset < (model->rules < 5 ? 1 : REVISIONS_END);

    if (model->chosen_revisions > model->token_offset)
        model->token_offset = model->raised_offset = model->chosen_revisions;
    if (has_leaps && model->height > 0 &&
        (pace(model, model->time_ms) < model->token_offset || model->time_ms < model->pace_ms)) {
        model->pace_offset = larger(model->token_offset, model->pace_offset);
        model->pace_ms = model->time_ms;
    }
    if (block->begins_recovery) { /* EPOCH 7 */
        const bool was_ahead = model->token_offset >= header->time_ms * 1000;
        model->token_offset = model->recovered_offset = larger(
            model->token_offset, (header->time_ms + (was_ahead ? model->rewound_ms : 0)) * 1000);
    } else if (model->raises_revisions && may_raise) {
        model->token_offset = larger(model->token_offset, header->time_ms * 1000);
        model->raised_offset = model->token_offset;
    }
    model->raises_revisions = false;
    if (has_leaps && (header->handoff & 0x100) != 0)
        model->token_offset = larger(model->token_offset, pace(model, header->time_ms));
}

static void begin_block(struct attempt *attempt)
{
    struct model *model = attempt->model;
    const uint64_t time_ms = attempt->block->header->time_ms, old_rules = model->rules;
    const bool goes_back = time_ms < model->time_ms;

    move_tokens(model, attempt->block);
    model_note_outage(model, time_ms);
    model->rewound_ms += goes_back ? model->time_ms - time_ms : 0;
    model->height++;
    model->time_ms = time_ms;
    model->rules = model->parameters.rules_version;
    if (model->rules >= 7 && model->lasting_from == 0)
        model->lasting_from =
            model->height + (model->height > 1 ? model->parameters.expiry_heights_max : 0);
    struct model_minute *minute = mem_new(1, sizeof(*minute));
    *minute = (struct model_minute){model->minutes, model->height, time_ms / 60000};
    model->minutes = minute;
    model_expire_capabilities(attempt);
    EACH (version, model->versions)
        for (uint32_t i = 0; old_rules < 4 && i < definition_approvers(version->definition).n_keys;
             i++)
            model_find_seat(attempt, version, i);
    if (old_rules < 5)
        model_follow_rotations(model);
    model_settle_leases(attempt);
    model_expire_leases(attempt);
    model_end_leased_objects(attempt);
    model_lapse_objects(attempt);
    if (goes_back) {
        model_rewind_leases(model);
        model_rewind_waiters(model);
        model_rewind_objects(model);
    }
    EACH (space, model->spaces)
        space->awaits_members |= old_rules < 6 && model->rules >= 6;
    model_give_objects_to_members(model);
    if (old_rules < 7 && model->rules >= 7)
        model_adopt_keys(attempt);
}

void model_execute(struct attempt *attempt)
{
    begin_block(attempt);
    for (uint32_t i = 0; i < attempt->block->n_bundles; i++)
        execute_bundle(attempt, &attempt->block->bundles[i]);
    if (attempt->difference != nullptr)
        return;
    if (attempt->model->rules >= 3) {
        model_settle_leases(attempt);
        model_end_leased_objects(attempt);
        if (attempt->model->rules >= 7)
            model_expire_leases(attempt);
        model_serve_queues(attempt);
    }
    model_forget_actors(attempt->model);
    attempt_expect_no_record(attempt);
}

static bool has_ended(const struct model *model, const struct hash *lease_id)
{
    return !hash_is_zero(lease_id) && model_lease_by_id(model, lease_id) == nullptr;
}

struct model_next_block model_next_block(const struct model *model)
{
    struct model_next_block next = {.may_be_at_once =
                                        model->rules < 3 && model->parameters.rules_version >= 3};
    uint64_t due_ms = UINT64_MAX;

    EACH (lease, model->leases)
        due_ms = smaller(due_ms, !lease->is_stray && model_is_unsettled(model, lease)
                                     ? 0
                                     : model_free_ms(model, lease));
    EACH (waiter, model->waiters)
        due_ms = smaller(due_ms, has_ended(model, &waiter->asked.session) ? 0 : waiter->expires_ms);
    EACH (object, model->objects) {
        if (has_ended(model, &object->fact.lease_id))
            due_ms = 0;
        else if (object->fact.typed.lapses_ms > 0)
            due_ms = smaller(due_ms, object->fact.typed.lapses_ms);
    }
    EACH (capability, model->capabilities) {
        if (capability->state == ROW_REVOKED && capability->awaits == AWAITS_DESCENDANTS)
            due_ms = 0;
        next.may_be_at_once |= capability->state == ROW_EXPIRED && capability->depth > 1 &&
                               capability->needed_height == model->height;
    }
    if (due_ms == UINT64_MAX || model->parameters.rules_version < 3)
        return next;
    next.time_ms = due_ms == 0                     ? model->time_ms + 1
                   : due_ms < model->time_ms + 200 ? model->time_ms + 200
                                                   : due_ms;
    return next;
}
