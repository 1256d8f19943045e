#include "services/consensus/authority/apply/admit.h"

#include "common/pure/governance/electorate.h"
#include "common/pure/governance/rules.h"
#include "common/pure/wire/wire_quick.h"
#include "common/pure/event/refusal.h"
#include "common/pure/step/step.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/lease_rights.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/governance/observations.h"
#include "services/consensus/authority/governance/validator.h"
#include "services/consensus/authority/state/validator_set.h"

/* Every node checks every approval, and anybody can make keys. A few are tolerated: their keys may
 * have been replaced while the others were collected. */
constexpr unsigned STRAY_APPROVALS_MAX = 5;

static bool is_node(const struct authority *authority, const struct key *key)
{
    const struct validators *validators = authority->validators;

    for (uint32_t i = 0; i < validators->n && authority_next_rules(authority) >= RULES_QUEUES; i++)
        if (key_eq(&validators->list[i].member.key, key))
            return true;
    return validators_is_candidate(validators, key);
}

/* A repeat is told first: it may have replaced its own key, or ended the actor. */
enum outcome admit_bundle(const struct authority *authority, const struct wire_bundle_body *body,
                          uint64_t height, uint32_t *ret_actor)
{
    uint32_t actor = actor_find(authority, &body->actor);
    const struct nonce_pair pair = nonce_pair_of(&body->actor, body->nonce);

    if (nonce_is_used(&authority->nonces, pair, height))
        return OUTCOME_REPLAYED;
    if (actor == SLOT_NONE && !is_node(authority, &body->actor))
        return OUTCOME_UNKNOWN_ACTOR;
    if (actor != SLOT_NONE && actor_is_rotated(authority, actor))
        return OUTCOME_KEY_ROTATED_AWAY;
    if (!bundle_may_stand_at(body->expiry_height, height, authority->limits.expiry_heights_max))
        return OUTCOME_EXPIRED;
    *ret_actor = actor;
    return OUTCOME_APPLIED;
}

bool admit_makes_space(const struct bundle_view *bundle)
{
    return bundle->events.n == 1 && bundle_first_type(bundle) == EVENT_NamespaceCreated;
}

static struct admit_fault check_type(const struct authority *authority, enum event_type type,
                                     const struct hash *schema)
{
    if (type == EVENT_NONE)
        return admit_fault_of(OUTCOME_UNKNOWN_TYPE, "", "no such type");
    const enum event_status status = event_info(type)->status;
    const uint64_t rules = event_rules(type);
    if (status == EVENT_LATER || (rules > 1 && rules > authority_next_rules(authority)))
        return admit_fault_of(OUTCOME_UNKNOWN_TYPE, "",
                              REFUSAL_NEWER_RULES_TEXT
                              " than those in force; see `apm2 consensus status`");
    if (status == EVENT_DERIVED)
        return admit_fault_of(OUTCOME_DERIVED_TYPE, "", "type made by execution only");
    if (status == EVENT_RETIRED)
        return admit_fault_of(OUTCOME_UNKNOWN_TYPE, "", event_retirement(type));
    if (hash_is_zero(schema) || !hash_eq(schema, &authority->schemas[type]))
        return admit_fault_of(OUTCOME_UNKNOWN_SCHEMA, "", "schema is not the one in force");
    return admit_fault_of(OUTCOME_APPLIED, "", "");
}

bool admit_is_canonical(const struct wire_event *event)
{
    return quick_eq(event->canonicalizer,
                    span_of(EVENT_CANONICALIZER, sizeof(EVENT_CANONICALIZER) - 1)) &&
           event->canonicalizer_version == EVENT_CANONICALIZER_VERSION;
}

/* Checks that the field tables cannot express. */
static bool has_good_rights(const struct admit_event *event)
{
    if (event->type == EVENT_CapabilityGranted)
        return rights_are_valid(&event->payload.CapabilityGranted.rights);
    if (event->type == EVENT_CapabilityDelegated)
        return rights_are_valid(&event->payload.CapabilityDelegated.rights);
    if (event->type == EVENT_CapabilityAmended)
        return rights_are_valid(&event->payload.CapabilityAmended.rights);
    return event->type != EVENT_KeyEnrolled || rights_are_valid(&event->payload.KeyEnrolled.rights);
}

/* An approval is stray if its key is neither in T0 nor a validator's. The new keys of a
 * RootSetChanged are not stray if T0 or a validator has approved it, too. */
static size_t count_stray_approvals(const struct validators *validators, struct admit_event *event)
{
    const struct span approvals = *approvals_of(event->type, &event->payload);
    size_t n = approvals.size / APPROVAL_BYTES;
    size_t n_known = approvals_count(approvals, validators->t0.keys, validators->t0.n);
    struct t0_set next;

    for (uint32_t i = 0; i < validators->n; i++)
        n_known += approvals_count(approvals, &validators->list[i].member.key, 1);
    if (n_known > 0 && event->type == EVENT_RootSetChanged &&
        electorate_read_next(&event->payload.RootSetChanged, &next))
        n_known += approvals_count(approvals, next.keys, next.n);
    return n > n_known ? n - n_known : 0;
}

void admit_read(struct span bytes, struct admit_event *ret_event)
{
    struct wire_event *record = &ret_event->record;

    ret_event->is_step = false;
    ret_event->is_record = wire_decode_as(WIRE_event, bytes, record) == WIRE_OK;
    ret_event->type = ret_event->is_record ? event_type_of(record->type) : EVENT_NONE;
    ret_event->decoded = (struct payload_fault){PAYLOAD_MALFORMED, ""};
    if (ret_event->type != EVENT_NONE && event_info(ret_event->type)->status == EVENT_IMPLEMENTED)
        ret_event->decoded =
            event_payload_decode(ret_event->type, record->payload, &ret_event->payload);
}

/* Is an event of no built-in type meant as a step of a registered one? */
static bool step_is_meant(const struct authority *authority, const struct wire_event *event)
{
    return authority_next_rules(authority) >= RULES_TYPES && step_name_is_valid(event->type);
}

struct admit_fault admit_judge(const struct authority *authority, struct admit_event *event)
{
    const struct wire_event *record = &event->record;
    const enum event_type type = event->type;

    if (!event->is_record)
        return admit_fault_of(OUTCOME_BAD_PAYLOAD, "", "not an event record");

    struct admit_fault found = check_type(authority, type, &record->schema);
    event->is_step = found.code == OUTCOME_UNKNOWN_TYPE && step_is_meant(authority, record);
    if (found.code != OUTCOME_APPLIED)
        return found;
    if (!admit_is_canonical(record))
        return admit_fault_of(OUTCOME_BAD_PAYLOAD, "", ADMIT_NOT_CANONICAL);
    if (event->decoded.verdict != PAYLOAD_OK) {
        const char *flaw =
            event_has_edits(type) ? event_edits_flaw(type, record->payload) : nullptr;
        return admit_fault_of(
            OUTCOME_BAD_PAYLOAD, flaw != nullptr ? "changes" : event->decoded.field,
            flaw != nullptr ? flaw : payload_verdict_text(event->decoded.verdict));
    }
    if (!has_good_rights(event))
        return admit_fault_of(OUTCOME_BAD_PAYLOAD, "rights", "must be names like lease/issue");
    if (approval_is_needed(type) &&
        count_stray_approvals(authority->validators, event) > STRAY_APPROVALS_MAX)
        return admit_fault_of(OUTCOME_NOT_APPROVED, "approvals",
                              "has too many by keys that decide nothing");
    if (type == EVENT_ObservationsAnchored &&
        !observations_are_signed(authority, &event->payload.ObservationsAnchored))
        return admit_fault_of(OUTCOME_NOT_APPROVED, "signatures",
                              "must be those of a quorum of validators");
    return admit_fault_of(OUTCOME_APPLIED, "", "");
}

struct admit_fault admit_event(const struct authority *authority, struct span bytes,
                               struct admit_event *ret_event)
{
    admit_read(bytes, ret_event);
    return admit_judge(authority, ret_event);
}

struct span admit_resource(const struct admit_event *event)
{
    const struct event_info *info = event_info(event->type);

    /* A resource is always the first field: the tables and a test say so. */
    if (!quick_eq(span_of(info->fields[0].name, info->fields[0].name_size),
                  span_of("resource", strlen("resource"))))
        return (struct span){nullptr, 0};
    return *(const struct span *)((const uint8_t *)&event->payload + info->fields[0].offset);
}

/* An actor may replace its own key without any right. Changes of the validators have their
 * authority in themselves, and a type lists the keys that approve its versions. */
bool admit_needs_right(const struct admit_event *event)
{
    if (event_changes_set(event->type) || event->type == EVENT_ValidatorAdded ||
        event->type == EVENT_SchemaApproved || event->type == EVENT_KeyNamed ||
        event->type == EVENT_ObservationsAnchored || event->type == EVENT_RootActsApproved ||
        event->type == EVENT_ProposalVoided)
        return false;
    return event->type != EVENT_KeyRotated || !key_is_zero(&event->payload.KeyRotated.old_key);
}

bool admit_may_act(const struct act *act, const struct admit_event *event)
{
    if (act->actor == SLOT_NONE)
        return admit_needs_no_actor(event->type);
    if (event->type == EVENT_MemberAssigned || event->type == EVENT_ReadsChosen)
        return act_is_of_t0(act);
    if (event->type == EVENT_CapabilityRevoked &&
        login_is_own(act, event->payload.CapabilityRevoked.capability_id))
        return true;

    const bool delegates =
        event->type == EVENT_KeyEnrolled && event->payload.KeyEnrolled.from.size > 0;
    const struct capability_need need = {
        .actor = act->actor,
        .space = act->space,
        .type = delegates ? EVENT_CapabilityDelegated : event->type,
        .resource = admit_resource(event),
        .time_ms = act->time_ms,
    };
    return !admit_needs_right(event) || capability_allows(act->authority, &need) ||
           lease_is_narrowed_session(act->authority, &need);
}
