/* Changes that end an epoch: voters judge one before they vote for its block (VOTE 7), the leader
 * before it proposes one. */
#include "services/consensus/authority/apply/admit.h"
#include "services/consensus/authority/governance/namespace.h"
#include "services/consensus/authority/governance/parameter.h"
#include "services/consensus/authority/governance/root.h"
#include "services/consensus/authority/governance/validator.h"

/* Most of them change the validators. The others leave the set as it is. */
static enum outcome judge_kind(const struct authority *authority, const struct bundle_view *bundle,
                               const struct validator_change *change, struct members *ret_next)
{
    enum outcome outcome;

    if (change->type == EVENT_NamespaceCreated)
        outcome = namespace_judge(authority, change, bundle->body.space);
    else if (change->type == EVENT_NamespaceRootReplaced)
        outcome = root_judge(authority, change, bundle->body.space);
    else if (change->type == EVENT_ParameterChanged)
        outcome = parameter_judge(authority, change);
    else
        return validators_judge(authority, change, ret_next);
    if (outcome == OUTCOME_APPLIED) {
        validators_members(authority->validators, ret_next);
        ret_next->t0 = (struct t0_set){.n = 0};
        ret_next->newcomer = 0;
    }
    return outcome;
}

static enum outcome judge(const struct authority *authority, const struct bundle_view *bundle,
                          const struct validator_change *change, struct members *ret_next)
{
    enum outcome outcome = judge_kind(authority, bundle, change, ret_next);
    uint64_t rules = change->type == EVENT_ParameterChanged
                         ? parameter_rules(change->payload->ParameterChanged.assignment)
                         : 0;

    if (outcome == OUTCOME_APPLIED)
        ret_next->rules = rules > 0 ? rules : authority->parameters.rules_version;
    return outcome;
}

enum outcome authority_judge_change(const struct authority *authority,
                                    const struct bundle_view *bundle, uint64_t height,
                                    uint64_t time_ms, struct members *ret_next)
{
    size_t cursor = 0;
    struct span bytes;
    struct admit_event event;
    struct authority_refusal refusal = authority_admit(authority, bundle, height);

    if (refusal.code != OUTCOME_APPLIED)
        return refusal.code;
    if (bundle->events.n != 1 || !blobs_next(&bundle->events, &cursor, &bytes))
        return OUTCOME_NOT_ALONE;
    struct admit_fault fault = admit_event(authority, bytes, &event);
    if (fault.code != OUTCOME_APPLIED || !event_changes_set(event.type))
        return OUTCOME_NOT_ALONE;
    const struct validator_change change = {event.type, &event.payload, time_ms,
                                            &bundle->body.chain};
    return judge(authority, bundle, &change, ret_next);
}
