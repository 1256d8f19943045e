/* Compares the life cycles of two versions. States and steps are matched by name. */
#include "common/pure/schema/node_cover.h"

#define BREAKS(cover, ...) schema_fail((cover)->fault, SCHEMA_FLAW_INCOMPATIBLE, __VA_ARGS__)

static struct span old_name(const struct cover *cover, uint32_t state)
{
    return definition_state(cover->older, state).name;
}

/* The number that a state of the older version has in the newer one. */
static uint32_t renumbered(const struct cover *cover, uint32_t state)
{
    return definition_find_state(cover->newer, old_name(cover, state));
}

static bool keeps_state(const struct cover *cover, uint32_t state)
{
    if (renumbered(cover, state) == DEFINITION_UNKNOWN)
        return BREAKS(cover, "is missing; a new version keeps every state");

    const struct definition_state before = definition_state(cover->older, state);
    const struct definition_state now = definition_state(cover->newer, renumbered(cover, state));
    if ((before.lapse_ms > 0) == (now.lapse_ms > 0) &&
        before.lapses_with_lease == now.lapses_with_lease &&
        span_eq(old_name(cover, before.lapse_to),
                definition_state(cover->newer, now.lapse_to).name))
        return true;
    (void)BREAKS(cover, "only its duration may change, since objects may be in this state");
    return schema_fault_in(cover->fault, "lapse");
}

static bool keeps_way(const struct cover *cover, uint32_t from, uint32_t before, uint32_t now)
{
    const struct span start = old_name(cover, from);

    if (now == 0)
        return BREAKS(cover, "no longer starts from \"%.*s\"", SCHEMA_NAME(start));
    for (uint32_t to = 0; to <= DEFINITION_NONE; to++) {
        if ((before & DEFINITION_BIT(to)) == 0 ||
            (renumbered(cover, to) != DEFINITION_UNKNOWN &&
             (now & DEFINITION_BIT(renumbered(cover, to))) != 0))
            continue;
        const struct span target = old_name(cover, to);
        return BREAKS(cover, "no longer leads from \"%.*s\" to \"%.*s\"", SCHEMA_NAME(start),
                      SCHEMA_NAME(target));
    }
    if ((before & (before - 1)) == 0 && (now & (now - 1)) != 0)
        return BREAKS(cover,
                      "now has several targets from \"%.*s\", so an event that names none would be "
                      "refused; add another step instead",
                      SCHEMA_NAME(start));
    return true;
}

static bool keeps_effect(const struct cover *cover, const struct definition_step *before,
                         const struct definition_step *now)
{
    for (uint32_t from = 0; from <= DEFINITION_NONE; from++)
        if (before->to[from] != 0 && !keeps_way(cover, from, before->to[from],
                                                renumbered(cover, from) != DEFINITION_UNKNOWN
                                                    ? now->to[renumbered(cover, from)]
                                                    : 0))
            return false;
    if (before->stays != now->stays)
        return BREAKS(cover, "may neither gain nor lose `to`, which restarts a state's lapse");
    if (before->stores_payload != now->stores_payload)
        return BREAKS(cover, "%s stores its payload",
                      now->stores_payload ? "now also" : "no longer");
    return renumbered(cover, before->denied) == now->denied ||
           BREAKS(cover, "now leads to another state when it is denied");
}

static bool keeps_takers(const struct cover *cover, const struct definition_step *before,
                         const struct definition_step *now)
{
    if (before->needs_approval != now->needs_approval)
        return BREAKS(cover, "%s needs approval", now->needs_approval ? "now" : "no longer");
    if (!span_eq(before->right, now->right))
        return BREAKS(cover, "now needs the right %.*s instead of %.*s", SCHEMA_NAME(now->right),
                      SCHEMA_NAME(before->right));
    return before->is_creator_only || !now->is_creator_only ||
           BREAKS(cover, "may now be taken only by the creator");
}

static bool has_same_source(const struct cover *cover, uint32_t before, uint32_t now)
{
    const struct definition *older = cover->older, *newer = cover->newer;

    return span_eq(compiled_piece(older, compiled_step(older, before)->schema),
                   compiled_piece(newer, compiled_step(newer, now)->schema)) &&
           span_eq(compiled_piece(older, older->shared), compiled_piece(newer, newer->shared));
}

/* The methods of older rules come first, so all that they accepted still fits into the limit of
 * work. A saved state depends on that, because its versions are compared again when it is loaded.
 */
static bool keeps_payload(struct cover *cover, place before, place now)
{
    for (cover->method = COVER_BASIC; !node_covers(cover, before, now); cover->method++)
        if (cover->method == cover->last_method || !cover->newer->is_extended ||
            cover->work >= cover->work_max)
            return false;
    return true;
}

static bool keeps_step(struct cover *cover, uint32_t step)
{
    const struct definition_step before = definition_step(cover->older, step);
    const uint32_t found = definition_find_step(cover->newer, before.name);

    if (found == DEFINITION_UNKNOWN)
        return BREAKS(cover, "is missing; a new version keeps every step");

    const struct definition_step now = definition_step(cover->newer, found);
    if (!keeps_takers(cover, &before, &now) || !keeps_effect(cover, &before, &now))
        return false;
    if (cover->newer->is_extended && has_same_source(cover, step, found))
        return true;
    return keeps_payload(cover, compiled_step(cover->older, step)->payload,
                         compiled_step(cover->newer, found)->payload) ||
           schema_fault_in(cover->fault, "payload");
}

static struct cover cover_of(const struct definition *older, const struct definition *newer,
                             struct schema_fault *fault)
{
    return (struct cover){.older = older,
                          .newer = newer,
                          .work_max = newer->is_extended ? COVER_EXTENDED_WORK_MAX : COVER_WORK_MAX,
                          .fault = fault,
                          .last_method = COVER_PATTERNS};
}

/* The parts are the name, the states and the steps, in this order. */
static uint32_t count_parts(const struct definition *definition)
{
    return 1 + definition_n_states(definition) + definition_n_steps(definition);
}

static bool keeps_part(struct cover *cover, uint32_t part)
{
    const uint32_t n_states = definition_n_states(cover->older);
    const struct span name = definition_name(cover->older);

    if (part == 0)
        return span_eq(name, definition_name(cover->newer)) ||
               BREAKS(cover, "must stay \"%.*s\"; another type needs another prefix",
                      SCHEMA_NAME(name)) ||
               schema_fault_in(cover->fault, "type");
    if (part <= n_states)
        return keeps_state(cover, part - 1) ||
               schema_fault_in_field(cover->fault, old_name(cover, part - 1)) ||
               schema_fault_in(cover->fault, "states");
    const uint32_t step = part - 1 - n_states;
    return keeps_step(cover, step) ||
           schema_fault_in_field(cover->fault, definition_step(cover->older, step).name) ||
           schema_fault_in(cover->fault, "steps");
}

static bool keeps_parts(struct cover cover, uint32_t n)
{
    for (uint32_t part = 0; part < n; part++)
        if (!keeps_part(&cover, part))
            return false;
    return true;
}

bool definition_is_compatible(const struct definition *older, const struct definition *newer,
                              struct schema_fault *ret_fault)
{
    return keeps_parts(cover_of(older, newer, ret_fault), count_parts(older));
}

bool definition_is_compatible_in_rules_6(const struct definition *older,
                                         const struct definition *newer,
                                         struct schema_fault *ret_fault)
{
    struct cover cover = cover_of(older, newer, ret_fault);

    cover.last_method = COVER_BRANCHES;
    return keeps_parts(cover, count_parts(older));
}

bool definition_is_compatible_in_rules_4(const struct definition *older,
                                         const struct definition *newer,
                                         struct schema_fault *ret_fault)
{
    struct cover cover = cover_of(older, newer, ret_fault);

    cover.last_method = COVER_BASIC;
    return keeps_parts(cover, count_parts(older));
}

bool definition_keeps_states(const struct definition *older, const struct definition *newer,
                             struct schema_fault *ret_fault)
{
    return keeps_parts(cover_of(older, newer, ret_fault), 1 + definition_n_states(older));
}

uint32_t definition_list_breaks(const struct definition *older, const struct definition *newer,
                                struct schema_fault ret_faults[DEFINITION_BREAKS_MAX])
{
    struct cover cover = cover_of(older, newer, ret_faults);

    for (uint32_t part = 0; part < count_parts(older); part++)
        if (!keeps_part(&cover, part))
            cover.fault++;
    return (uint32_t)(cover.fault - ret_faults);
}
