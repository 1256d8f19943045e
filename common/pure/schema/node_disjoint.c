/* Proves that no value fits two schemas: by their JSON types, their listed values, their ranges of
 * numbers, or a field that one of them requires. Other keywords only narrow a schema further, so it
 * is safe to ignore them. */
#include "common/pure/schema/node_check.h"
#include "common/pure/schema/node_cover.h"

struct side {
    const struct definition *definition;
    const struct node *node;
};

const struct node *node_of_field(const struct definition *definition, const struct node *node,
                                 struct span name)
{
    const struct property *property = compiled_property(definition, node, name);
    const bool has_patterns = compiled_applicators(definition, node)->patterned.n > 0;

    if (property != nullptr)
        return compiled_node(definition, property->node);
    return compiled_node(definition, has_patterns ? NODE_ANY : node->other);
}

static struct side field_of(struct side side, struct span name)
{
    return (struct side){side.definition, node_of_field(side.definition, side.node, name)};
}

static bool lists_only_refused_values(struct cover *cover, struct side a, struct side b)
{
    const struct piece *choices = compiled_at(a.definition, a.node->choices.at);

    for (uint32_t i = 0; i < a.node->choices.n; i++) {
        const struct span value = compiled_piece(a.definition, choices[i]);
        if (!cover_spend(cover, (value.size + 4) * b.node->passes) ||
            node_check(b.definition, b.node, value, nullptr))
            return false;
    }
    return a.node->has_choices;
}

static bool ends_below(struct side a, struct side b)
{
    const struct bound end = a.node->upper;
    const struct bound start = {b.node->lower.number,
                                b.node->lower.is_exclusive || end.is_exclusive};

    return end.number.size > 0 && start.number.size > 0 &&
           !node_bound_admits(b.definition, start, 1, compiled_number(a.definition, end.number));
}

static bool are_disjoint(struct cover *cover, struct side a, struct side b);

static bool requires_refused_field(struct cover *cover, struct side a, struct side b)
{
    const struct piece *names = compiled_at(a.definition, a.node->required.at);

    for (uint32_t i = 0; i < a.node->required.n; i++) {
        const struct span name = compiled_piece(a.definition, names[i]);
        if (!cover_spend(cover, 4 + name.size / 16))
            return false;
        if (are_disjoint(cover, field_of(a, name), field_of(b, name)))
            return true;
    }
    return false;
}

static bool are_disjoint(struct cover *cover, struct side a, struct side b)
{
    const unsigned kinds = a.node->kinds & b.node->kinds;

    if (kinds == 0 || lists_only_refused_values(cover, a, b) ||
        lists_only_refused_values(cover, b, a))
        return true;
    if (kinds == KIND_OBJECT)
        return requires_refused_field(cover, a, b) || requires_refused_field(cover, b, a);
    return (kinds & ~(unsigned)KIND_NUMBER) == 0 && (ends_below(a, b) || ends_below(b, a));
}

bool nodes_are_disjoint(struct cover *cover, const struct node *older, const struct node *newer)
{
    return cover_spend(cover, 2) && are_disjoint(cover, (struct side){cover->older, older},
                                                 (struct side){cover->newer, newer});
}
