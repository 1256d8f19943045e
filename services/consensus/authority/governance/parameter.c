#include "services/consensus/authority/governance/parameter.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/room.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/governance/limit.h"
#include "services/consensus/authority/governance/prefix_reads.h"
#include "services/consensus/authority/governance/validator_plan.h"
#include "services/consensus/authority/state/token.h"

#define PARAMETERS_TAG "apm2/parameters/1"

/* Only once they differ from genesis: it is a part of the chain's id. */
static void put(struct authority *authority)
{
    const struct changeable_parameters *parameters = &authority->parameters;
    uint8_t bytes[sizeof(*parameters) + 32];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    struct hash key = hash_tagged(PARAMETERS_TAG, nullptr, 0);

    writer_u64(&writer, authority->n_parameter_changes);
    writer_u64(&writer, authority->wall_clocks);
#define PUT(name, lowest, highest) writer_u64(&writer, parameters->name);
    CHANGEABLE_PARAMETERS(PUT)
    RULES_PARAMETER(PUT)
#undef PUT
    authority_put(authority, &key, &writer);
}

struct assigned {
    struct changeable_parameters parameters;
    uint64_t wall_clocks;
};

static_assert(NAMESPACES_MAX <= 64, "a bit of wall_clocks for each");

/* What will be in force. False: no such parameter or namespace, or no such value. */
static bool assign(const struct authority *authority, struct span assignment,
                   struct assigned *ret_next)
{
    struct clock_choice choice;
    struct reads_choice reads;

    *ret_next = (struct assigned){authority->parameters, authority->wall_clocks};
    if (parameter_is_rewind(assignment))
        return authority_next_rules(authority) >= RULES_TIME;
    if (parameter_raises_revisions(assignment))
        return authority_next_rules(authority) >= RULES_RAISED_REVISIONS;
    if (parameter_revisions(assignment) != 0)
        return authority_next_rules(authority) >= RULES_CHOSEN_REVISIONS;
    if (room_parse(assignment) != 0)
        return authority_next_rules(authority) >= RULES_ROOM;
    if (parameter_reads(assignment, &reads))
        return authority_next_rules(authority) >= RULES_PREFIX_READS &&
               authority_space(authority, reads.space) != SLOT_NONE;
    if (!parameter_clock(assignment, &choice))
        return parameter_assign(&ret_next->parameters, assignment);
    uint32_t space = authority_space(authority, choice.space);
    if (space == SLOT_NONE)
        return false;
    uint64_t bit = UINT64_C(1) << space;
    ret_next->wall_clocks =
        choice.is_wall ? ret_next->wall_clocks | bit : ret_next->wall_clocks & ~bit;
    return true;
}

static enum outcome judge_value(const struct authority *authority, struct span assignment)
{
    struct limit_choice choice;
    struct assigned next;

    if (limit_parse(assignment, &choice))
        return limit_judge(authority, &choice);
    if (!assign(authority, assignment, &next) ||
        next.parameters.rules_version < authority->parameters.rules_version ||
        (parameter_opens_reads(assignment) &&
         authority_next_rules(authority) >= RULES_CLOSED_READS))
        return OUTCOME_BAD_PAYLOAD;
    return OUTCOME_APPLIED;
}

static void make_room(struct authority *authority, uint32_t room_mib)
{
    for (enum limit limit = 0; limit < LIMITS; limit++) {
        const struct limit_choice choice = {limit, room_limit(room_mib, limit)};
        if (choice.value > authority_limit(authority, limit))
            limit_raise(authority, &choice);
    }
}

static void set_value(struct authority *authority, struct span assignment)
{
    struct limit_choice choice;
    struct reads_choice reads;
    struct assigned next;

    if (parameter_reads(assignment, &reads))
        prefix_reads_set(authority, authority_space(authority, reads.space), reads.is_by_prefix);
    if (limit_parse(assignment, &choice)) {
        limit_raise(authority, &choice);
        return;
    }
    MUST(assign(authority, assignment, &next));
    authority->parameters = next.parameters;
    authority->wall_clocks = next.wall_clocks;
    make_room(authority, room_parse(assignment));
}

enum outcome parameter_judge(const struct authority *authority,
                             const struct validator_change *change)
{
    const struct payload_ParameterChanged *asked = &change->payload->ParameterChanged;
    enum outcome outcome = judge_value(authority, asked->assignment);

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (asked->number != authority->n_parameter_changes + 1)
        return OUTCOME_PARAMETERS_CHANGED;
    return validators_check_approval(authority, change);
}

void parameter_set_rules(struct authority *authority, uint64_t rules)
{
    authority->parameters.rules_version = rules;
    put(authority);
}

enum outcome parameter_change(const struct act *act)
{
    struct authority *authority = act->authority;
    const struct validator_change change = validator_change_of(act, EVENT_ParameterChanged);

    if (!act->is_config)
        return OUTCOME_NOT_ALONE;
    enum outcome outcome = parameter_judge(authority, &change);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    set_value(authority, act->payload->ParameterChanged.assignment);
    authority->rewind.is_open = parameter_is_rewind(act->payload->ParameterChanged.assignment);
    token_plan_raise(authority, act->payload->ParameterChanged.assignment);
    authority->n_parameter_changes++;
    put(authority);
    validators_keep(authority->validators);
    return OUTCOME_APPLIED;
}
