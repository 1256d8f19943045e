/* Compares schemas that have allOf, anyOf, oneOf or not. The newer schema is split into its
 * demands, and each has to follow from the older one. A failed proof never leads to a yes, so a yes
 * is always true. */
#include "common/pure/schema/node_cover.h"

/* One thing that a newer schema demands. The function looks only at the older node itself. */
struct demand {
    bool (*is_met)(struct cover *cover, const struct node *older, const struct node *newer);
    const struct node *newer;
};

/* A branch applies only to the kinds of value that its parent accepts. */
static struct node branch_within(const struct cover *cover, const struct node *older,
                                 struct list branches, uint32_t i)
{
    struct node branch = *compiled_branch(cover->older, branches, i);

    branch.kinds &= older->kinds;
    return branch;
}

static bool implies(struct cover *cover, const struct node *older, struct demand demand);

static bool all_imply(struct cover *cover, const struct node *older, struct list branches,
                      struct demand demand)
{
    for (uint32_t i = 0; i < branches.n; i++) {
        const struct node branch = branch_within(cover, older, branches, i);
        if (!implies(cover, &branch, demand))
            return false;
    }
    return branches.n > 0;
}

/* A demand follows from all branches of a union, from one member of allOf, or from the node. */
static bool implies(struct cover *cover, const struct node *older, struct demand demand)
{
    const struct applicators *own = compiled_applicators(cover->older, older);
    const struct list branches =
        own->any_of.branches.n > 0 ? own->any_of.branches : own->one_of.branches;
    struct schema_fault *fault = cover->fault;

    if (!cover_spend(cover, 2))
        return false;
    if (older->kinds == 0 || older->has_choices)
        return cover_keywords(cover, older, demand.newer);
    if (branches.n == 0 && own->all_of.n == 0)
        return demand.is_met(cover, older, demand.newer);
    cover->fault = nullptr;
    bool is_met = all_imply(cover, older, own->any_of.branches, demand) ||
                  all_imply(cover, older, own->one_of.branches, demand);
    for (uint32_t i = 0; i < own->all_of.n && !is_met; i++) {
        const struct node member = branch_within(cover, older, own->all_of, i);
        is_met = implies(cover, &member, demand);
    }
    is_met = is_met || demand.is_met(cover, older, demand.newer);
    cover->fault = fault;
    if (is_met || fault == nullptr)
        return is_met;

    /* The verdict stands. The likeliest attempt is repeated for its words. */
    if (older->properties.n > 0)
        (void)demand.is_met(cover, older, demand.newer);
    else
        (void)all_imply(cover, older, branches.n > 0 ? branches : own->all_of, demand);
    return false;
}

/* The branch that the older object's tag selects; nullptr: none. */
static const struct node *find_by_tag(const struct cover *cover, const struct node *older,
                                      const struct alternatives *now)
{
    const struct property *field =
        compiled_property(cover->older, older, compiled_piece(cover->newer, now->tag));
    const struct node *tag = compiled_node(cover->older, field != nullptr ? field->node : NODE_ANY);

    if (older->kinds != KIND_OBJECT || tag->choices.n == 0)
        return nullptr;
    const struct piece *values = compiled_at(cover->older, tag->choices.at);
    const struct property *row =
        compiled_search(cover->newer, now->by_tag, compiled_piece(cover->older, values[0]));
    return row != nullptr ? compiled_node(cover->newer, row->node) : nullptr;
}

/* `older` has one kind. */
static bool fits_a_branch(struct cover *cover, const struct node *older,
                          const struct alternatives *now)
{
    const struct node *tagged = find_by_tag(cover, older, now);
    const bool has_rivals = (now->shared_kinds & older->kinds) != 0 ||
                            (older->kinds == KIND_OBJECT && now->by_tag.n > 0);
    struct schema_fault *fault = cover->fault;
    bool is_met = false;

    if (tagged != nullptr)
        return cover_whole(cover, older, tagged);
    for (uint32_t i = 0; i < now->branches.n && !is_met; i++) {
        const struct node *branch = compiled_branch(cover->newer, now->branches, i);
        if (!cover_spend(cover, 1))
            return false;
        if ((branch->kinds & older->kinds) == 0)
            continue;
        if (!has_rivals)
            return cover_whole(cover, older, branch);
        cover->fault = nullptr;
        is_met = cover_whole(cover, older, branch);
        cover->fault = fault;
    }
    return is_met || NARROWER(cover, "has lost or narrowed an alternative for %s",
                              kinds_text(older->kinds).text);
}

static bool fits_branches(struct cover *cover, const struct node *older,
                          const struct alternatives *now)
{
    struct node part = *older;

    for (unsigned kind = 1; kind < KIND_ALL; kind <<= 1) {
        part.kinds = (uint8_t)(older->kinds & kind);
        if (part.kinds != 0 && !fits_a_branch(cover, &part, now))
            return false;
    }
    return true;
}

static bool meets_any_of(struct cover *cover, const struct node *older, const struct node *newer)
{
    return fits_branches(cover, older, &compiled_applicators(cover->newer, newer)->any_of);
}

/* Does each newer branch accept exactly what one older branch does? */
static bool are_equivalent(struct cover *cover, struct list before, struct list now)
{
    bool is_paired[64] = {false};

    if (before.n != now.n || now.n > N_ELEMENTS(is_paired))
        return false;
    for (uint32_t i = 0; i < now.n; i++) {
        const place has = compiled_place(cover->newer, now, i);
        uint32_t k = 0;
        for (; k < before.n; k++) {
            const place had = compiled_place(cover->older, before, k);
            if (cover_spend(cover, 1) && !is_paired[k] && cover_try(cover, had, has) &&
                cover_try_reverse(cover, had, has))
                break;
        }
        if (k == before.n)
            return false;
        is_paired[k] = true;
    }
    return true;
}

/* The values that fit `node`, but no branch of the older oneOf `siblings` other than number `own`.
 */
struct exclusive {
    const struct node *node;
    struct list siblings;
    uint32_t own;
};

/* Does none of these values fit the newer branch number `i`? That holds if the two are disjoint, or
 * if all that they share also fits a sibling, so that the older oneOf refused it. */
static bool avoids_branch(struct cover *cover, struct exclusive older, struct list branches,
                          uint32_t i)
{
    struct node shared = *compiled_branch(cover->newer, branches, i);
    bool avoids = nodes_are_disjoint(cover, older.node, &shared);
    struct cover reverse = cover_reversed(cover);

    shared.kinds &= older.node->kinds;
    reverse.limited = &shared;
    reverse.limit = older.node;
    for (uint32_t k = 0; k < older.siblings.n && !avoids && cover_spend(&reverse, 2); k++) {
        const uint32_t sibling = (i + k) % older.siblings.n; /* most branches keep their place */
        avoids =
            sibling != older.own &&
            cover_whole(&reverse, &shared, compiled_branch(cover->older, older.siblings, sibling));
    }
    cover->work = reverse.work;
    return avoids;
}

static bool fits_at_most_one(struct cover *cover, struct exclusive older, struct list branches)
{
    uint32_t n_possible = 0;

    for (uint32_t i = 0; i < branches.n && n_possible <= 1; i++)
        n_possible += !avoids_branch(cover, older, branches, i);
    return n_possible <= 1;
}

static bool each_fits_exactly_one(struct cover *cover, const struct node *older, struct list before,
                                  const struct alternatives *now)
{
    for (uint32_t i = 0; i < before.n; i++) {
        const struct node branch = branch_within(cover, older, before, i);
        if (!fits_at_most_one(cover, (struct exclusive){&branch, before, i}, now->branches) ||
            !fits_branches(cover, &branch, now))
            return false;
    }
    return before.n > 0;
}

/* Where branches may overlap, a wider one can make a value fit two. */
static bool meets_one_of(struct cover *cover, const struct node *older, const struct node *newer)
{
    const struct list before = compiled_applicators(cover->older, older)->one_of.branches;
    const struct alternatives *now = &compiled_applicators(cover->newer, newer)->one_of;

    if ((now->shared_kinds & older->kinds) == 0)
        return fits_branches(cover, older, now);
    if (cover->method >= COVER_BRANCHES && before.n == 0 &&
        fits_at_most_one(cover, (struct exclusive){.node = older}, now->branches))
        return fits_branches(cover, older, now);
    return are_equivalent(cover, before, now->branches) ||
           (cover->method >= COVER_BRANCHES && each_fits_exactly_one(cover, older, before, now)) ||
           NARROWER(cover, "has a new or changed `oneOf` whose branches may overlap; use `anyOf`, "
                           "or give each branch a required `const`");
}

static bool meets_not(struct cover *cover, const struct node *older, const struct node *newer)
{
    const struct applicators *before = compiled_applicators(cover->older, older);
    const place negated = compiled_applicators(cover->newer, newer)->negated;

    return (compiled_node(cover->newer, negated)->kinds & older->kinds) == 0 ||
           (before->has_negated && cover_try_reverse(cover, before->negated, negated)) ||
           NARROWER(cover, "may now be excluded by `not`");
}

bool cover_whole(struct cover *cover, const struct node *older, const struct node *newer)
{
    const struct applicators *now = compiled_applicators(cover->newer, newer);

    if ((older->applicators == 0 && newer->applicators == 0) || older->has_choices)
        return cover_keywords(cover, older, newer);
    if (!implies(cover, older, (struct demand){cover_keywords, newer}))
        return false;
    for (uint32_t i = 0; i < now->all_of.n; i++)
        if (!cover_spend(cover, 1) ||
            !cover_whole(cover, older, compiled_branch(cover->newer, now->all_of, i)))
            return false;
    return (now->any_of.branches.n == 0 ||
            implies(cover, older, (struct demand){meets_any_of, newer})) &&
           (now->one_of.branches.n == 0 ||
            implies(cover, older, (struct demand){meets_one_of, newer})) &&
           (!now->has_negated || implies(cover, older, (struct demand){meets_not, newer}));
}
