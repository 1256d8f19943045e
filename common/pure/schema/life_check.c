/* The rules that span several states and steps. They bound the work that lapses cause, and leave no
 * way around an approval. */
#include "common/pure/schema/compiler.h"

#define BAD(fault, ...) schema_fail(fault, SCHEMA_FLAW_LIFE_CYCLE, __VA_ARGS__)
#define NONE_BIT DEFINITION_BIT(DEFINITION_NONE)

/* The states in which votes are cast, and those that approval leads to. */
struct guarded {
    uint32_t voting, approved;
};

static struct span first_name(const struct definition *definition, uint32_t states)
{
    return definition_state(definition, (uint32_t)__builtin_ctz(states)).name;
}

static bool is_in(uint32_t states, uint32_t state)
{
    return (states & DEFINITION_BIT(state)) != 0;
}

static bool check_vote(const struct definition *definition, const struct definition_step *step,
                       struct guarded *guarded, struct schema_fault *fault)
{
    if (is_in(step->from, DEFINITION_NONE))
        return BAD(fault, "needs `from`: the state of the request that is voted on");
    if (step->only_target == DEFINITION_UNKNOWN || is_in(step->from, step->only_target) ||
        is_in(step->from, step->denied) || step->only_target == step->denied)
        return BAD(fault, "needs one state in `to` and another in `denied`, and neither in `from`");
    if (definition_state(definition, step->only_target).lapses_with_lease ||
        definition_state(definition, step->denied).lapses_with_lease)
        return BAD(fault, "cannot lead to a state that lapses with a lease, since a vote has none");
    for (uint32_t i = 0; i < definition_n_states(definition); i++) {
        const struct definition_state state = definition_state(definition, i);
        if (is_in(step->from, i) && state.lapse_ms == 0)
            return BAD(fault, "a request must expire: give the state \"%.*s\" a lapse with `after`",
                       SCHEMA_NAME(state.name));
        if (is_in(step->from & guarded->voting, i))
            return BAD(fault, "another step already takes votes in the state \"%.*s\"",
                       SCHEMA_NAME(state.name));
    }
    guarded->voting |= step->from;
    guarded->approved |= DEFINITION_BIT(step->only_target) & ~NONE_BIT;
    return true;
}

static bool check_bypass(const struct definition *definition, uint32_t targets,
                         const struct guarded *guarded, struct schema_fault *fault)
{
    if ((targets & guarded->approved) == 0)
        return true;

    const struct span name = first_name(definition, targets & guarded->approved);
    return BAD(fault, "leads to the state \"%.*s\", which only an approval may lead to",
               SCHEMA_NAME(name));
}

static bool check_step(const struct definition *definition, const struct definition_step *step,
                       const struct guarded *guarded, struct schema_fault *fault)
{
    const uint32_t frozen = step->from & (guarded->voting | guarded->approved);
    uint32_t targets = 0;

    if (step->needs_approval)
        return check_bypass(definition, DEFINITION_BIT(step->denied), guarded, fault);
    if (step->stays && step->stores_payload && frozen != 0) {
        const struct span name = first_name(definition, frozen);
        return BAD(fault, "would change a request in the state \"%.*s\"; remove `store`",
                   SCHEMA_NAME(name));
    }
    for (uint32_t state = 0; state <= DEFINITION_NONE && !step->stays; state++)
        targets |= step->to[state];
    return check_bypass(definition, targets, guarded, fault);
}

static bool check_lapse(const struct definition *definition, uint32_t from,
                        const struct guarded *guarded, struct schema_fault *fault)
{
    const uint32_t to = definition_state(definition, from).lapse_to;
    uint32_t state = from;

    for (uint32_t i = 0; i < DEFINITION_STATES_MAX; i++)
        state = definition_state(definition, state).lapse_to;
    if (state != DEFINITION_NONE)
        return BAD(fault, "leads into a cycle of lapses, which would write records for ever");
    if (definition_state(definition, to).lapses_with_lease)
        return BAD(fault, "cannot lead to a state that lapses with a lease, since it names none");
    if (is_in(guarded->voting, to))
        return BAD(fault, "cannot lead to a state with votes, since a request needs a requester");
    return check_bypass(definition, DEFINITION_BIT(to), guarded, fault);
}

static bool fail_in(struct schema_fault *fault, const char *group, struct span name)
{
    (void)schema_fault_in_field(fault, name);
    return schema_fault_in(fault, group);
}

static bool check_steps(const struct definition *definition, struct guarded *guarded,
                        struct schema_fault *fault)
{
    uint32_t starts = 0;

    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        if (step.needs_approval && !check_vote(definition, &step, guarded, fault))
            return fail_in(fault, "steps", step.name);
        starts |= step.from;
    }
    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        if (!check_step(definition, &step, guarded, fault))
            return fail_in(fault, "steps", step.name);
    }
    if (is_in(starts, DEFINITION_NONE))
        return true;
    (void)BAD(fault, "no step creates an object; leave out `from` in the first one");
    return schema_fault_in(fault, "steps");
}

static uint32_t find_awaiting_use(const struct definition *definition,
                                  const struct guarded *guarded)
{
    uint32_t states = 0;

    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct definition_step step = definition_step(definition, i);
        if (!step.stays && (step.from & guarded->voting) == 0)
            states |= step.from & guarded->approved;
    }
    return states;
}

bool compiler_check_life(struct definition *definition, struct schema_fault *ret_fault)
{
    struct guarded guarded = {0, 0};

    if (!check_steps(definition, &guarded, ret_fault))
        return false;
    for (uint32_t i = 0; i < definition_n_states(definition); i++) {
        if (!check_lapse(definition, i, &guarded, ret_fault)) {
            (void)schema_fault_in(ret_fault, "lapse");
            return fail_in(ret_fault, "states", definition_state(definition, i).name);
        }
    }
    definition->voting = guarded.voting;
    definition->awaiting_use = find_awaiting_use(definition, &guarded);
    if ((guarded.voting != 0) == (definition->need > 0))
        return true;
    if (guarded.voting != 0)
        (void)BAD(ret_fault, "are required, since a step needs approval; list them in the file, or "
                             "give --approver KEY for each and --need K");
    else
        (void)BAD(ret_fault, "are listed, but no step has `approval`");
    return schema_fault_in(ret_fault, "approvers");
}
