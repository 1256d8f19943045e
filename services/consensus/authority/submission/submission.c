/* Judges a bundle when it is submitted, by the checks that execution will make. */
#include "common/pure/governance/rules.h"
#include "common/pure/event/cost.h"
#include "services/consensus/authority/apply/admit.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/governance/root_acts.h"
#include "services/consensus/authority/apply/step_admit.h"
#include "services/consensus/authority/query/type_query.h"
#include "services/consensus/authority/apply/type_register.h"

static struct authority_refusal refuse_bundle(const struct bundle_view *bundle, enum outcome code,
                                              const char *field)
{
    return (struct authority_refusal){code, bundle->events.n, field, ""};
}

static const char *bundle_field(enum outcome code)
{
    if (code == OUTCOME_UNKNOWN_ACTOR || code == OUTCOME_KEY_ROTATED_AWAY)
        return "actor";
    return code == OUTCOME_EXPIRED ? "expiry_height" : "nonce";
}

enum outcome authority_judge(const struct authority *authority, const struct wire_bundle_body *body,
                             uint64_t height)
{
    uint32_t actor;
    return admit_bundle(authority, body, height, &actor);
}

/* A bundle that is being admitted. */
struct visit {
    uint32_t actor, space;
    size_t n_checked; /* bytes of steps and definitions */
    bool follows_approval;
};

/* Without the right, the outcome is NO_RIGHT whatever the definition is. */
static bool may_register(const struct authority *authority, const struct visit *visit,
                         const struct admit_event *event)
{
    const struct capability_need need = {.actor = visit->actor,
                                         .space = visit->space,
                                         .type = event->type,
                                         .resource = admit_resource(event),
                                         .time_ms = authority->time_ms};

    return visit->space != SLOT_NONE && capability_allows(authority, &need);
}

/* Nobody pays for a bundle that is refused here, so the rest of a long one is left to execution. */
static bool has_time_for(struct visit *visit, struct span bytes, struct span payload)
{
    visit->n_checked += (cost_passes(payload) - 1) * bytes.size;
    bool has_time = visit->n_checked < TYPE_UNPAID_BYTES;

    visit->n_checked += bytes.size;
    return has_time;
}

/* A step whose definition is not here yet is passed on: this node may be behind, or the
 * registration may still be on its way. */
static struct admit_fault admit_on_arrival(const struct authority *authority, struct visit *visit,
                                           struct span bytes)
{
    UNCLEARED struct admit_event event;
    struct admit_fault found = admit_event(authority, bytes, &event);

    /* The state decides nothing about a root's act here: one refusal would stop all the others. */
    if (visit->follows_approval)
        return found.code != OUTCOME_APPLIED || root_acts_allow(authority, event.type)
                   ? found
                   : admit_fault_of(OUTCOME_NO_RIGHT, "", "a joint root cannot send this type");
    visit->follows_approval = event.type == EVENT_RootActsApproved;
    if (event.is_step && !has_time_for(visit, bytes, event.record.payload)) {
        found = admit_fault_of(OUTCOME_APPLIED, "", "");
    } else if (event.is_step) {
        UNCLEARED struct admit_step step;
        const struct step_verdict verdict =
            step_admit(authority, visit->space, &event.record, true, &step);
        found = verdict.is_final ? verdict.fault : admit_fault_of(OUTCOME_APPLIED, "", "");
    }
    if (found.code != OUTCOME_APPLIED)
        return found;
    if (visit->actor == SLOT_NONE)
        return !event.is_step && admit_needs_no_actor(event.type)
                   ? found
                   : admit_fault_of(OUTCOME_NO_RIGHT, "", "");
    if (event.is_step || event.type != EVENT_SchemaRegistered ||
        visit->n_checked >= TYPE_UNPAID_BYTES || !may_register(authority, visit, &event))
        return found;
    visit->n_checked = TYPE_UNPAID_BYTES;
    const struct admit_fault judged =
        schema_admit(authority, visit->space, &event.payload.SchemaRegistered);
    /* The other type may be retired in a block that this node has not executed yet. */
    return judged.code == OUTCOME_SCHEMA_OVERLAPS && authority_next_rules(authority) >= RULES_TEAMS
               ? found
               : judged;
}

struct authority_refusal authority_admit(const struct authority *authority,
                                         const struct bundle_view *bundle, uint64_t height)
{
    struct visit visit = {.space = authority_space(authority, bundle->body.space)};
    enum outcome code = admit_bundle(authority, &bundle->body, height, &visit.actor);
    if (code != OUTCOME_APPLIED)
        return refuse_bundle(bundle, code, bundle_field(code));
    if (visit.space == SLOT_NONE && !admit_makes_space(bundle))
        return refuse_bundle(bundle, OUTCOME_UNKNOWN_NAMESPACE, "namespace");

    size_t cursor = 0;
    struct span bytes;
    for (uint32_t i = 0; blobs_next(&bundle->events, &cursor, &bytes); i++) {
        const struct admit_fault found = admit_on_arrival(authority, &visit, bytes);
        if (found.code != OUTCOME_APPLIED)
            return (struct authority_refusal){found.code, i, found.field, found.reason};
    }
    return (struct authority_refusal){OUTCOME_APPLIED, bundle->events.n, "", ""};
}
