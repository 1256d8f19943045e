/* Compiles the keywords that apply further schemas to a value, and bounds what they cost. */
#include "common/pure/schema/compiler.h"

#define BAD(compiler, ...) COMPILER_FAIL(compiler, KEYWORD, __VA_ARGS__)
constexpr unsigned TAG_VALUES_MAX = 256;
/* The search for tags ends after so many fields and values in a definition. */
constexpr unsigned TAG_WORK_MAX = 16384;
constexpr unsigned WEIGHT_OF_APPLICATORS = 12;
/* Passing over so many branches of another JSON type counts as one pass. */
constexpr unsigned BRANCHES_PER_PASS = 16;

enum keyword {
    ALL_OF,
    ANY_OF,
    ONE_OF,
    NOT,
    PREFIX_ITEMS,
    CONTAINS,
    MIN_CONTAINS,
    MAX_CONTAINS,
    PATTERN_PROPERTIES,
    N_KEYWORDS
};

static enum keyword keyword_named(struct span name)
{
    static const char *const names[N_KEYWORDS] = {
        "allOf",       "anyOf",       "oneOf",
        "not",         "prefixItems", "contains",
        "minContains", "maxContains", "patternProperties"};
    enum keyword keyword = 0;

    while (keyword < N_KEYWORDS && !value_is_text(name, names[keyword]))
        keyword++;
    return keyword;
}

bool compiler_is_applicator(struct span keyword)
{
    return keyword_named(keyword) != N_KEYWORDS;
}

static bool read_schemas(struct compiler *compiler, struct span value, struct list *ret_places)
{
    struct reader reader = reader_of(value);
    const uint32_t n = reader_array(&reader, UINT32_MAX);

    if (n == 0)
        return BAD(compiler, "must be a list of at least one schema");
    if (!compiler_count_entries(compiler, n))
        return false;
    place *places = compiler_add(compiler, n, sizeof(*places), ret_places);
    for (uint32_t i = 0; i < n; i++)
        if (!compiler_schema(compiler, value_take(&reader), &places[i]))
            return schema_fault_in_item(compiler->fault, i);
    return true;
}

/* ---- unions ---- */

struct tag_table {
    uint32_t n;
    struct property rows[TAG_VALUES_MAX];
};

/* The schema of the field, if the node requires it and lists its values. Otherwise nullptr. */
static const struct node *tag_of(const struct compiler *compiler, const struct node *node,
                                 struct span name)
{
    const struct definition *definition = compiler->definition;
    const struct property *field = compiled_property(definition, node, name);

    if (field == nullptr || !compiled_node(definition, field->node)->has_choices ||
        !pieces_contain(compiler->bytes, compiled_at(definition, node->required.at),
                        node->required.n, name))
        return nullptr;
    return compiled_node(definition, field->node);
}

/* False: the value is there already, or is one too many. */
static bool add_tag_value(struct compiler *compiler, struct tag_table *table, struct property row)
{
    const struct span value = piece_span(compiler->bytes, row.name);
    uint32_t at = table->n;

    compiler->tag_work += 1 + table->n / 16;
    if (table->n == TAG_VALUES_MAX || value.size > 2 * DEFINITION_NAME_MAX)
        return false;
    for (table->n++; at > 0; at--) {
        const int order =
            value_compare(piece_span(compiler->bytes, table->rows[at - 1].name), value);
        if (order == 0)
            return false;
        if (order < 0)
            break;
        table->rows[at] = table->rows[at - 1];
    }
    table->rows[at] = row;
    return true;
}

static bool is_tag(struct compiler *compiler, struct list branches, struct span name,
                   struct tag_table *table)
{
    table->n = 0;
    for (uint32_t i = 0; i < branches.n; i++) {
        const place at = compiled_place(compiler->definition, branches, i);
        const struct node *branch = compiled_node(compiler->definition, at);
        if (++compiler->tag_work > TAG_WORK_MAX || name.size > DEFINITION_NAME_MAX)
            return false;
        if ((branch->kinds & KIND_OBJECT) == 0)
            continue;
        const struct node *tag = tag_of(compiler, branch, name);
        if (tag == nullptr)
            return false;
        const struct piece *values = compiled_at(compiler->definition, tag->choices.at);
        for (uint32_t k = 0; k < tag->choices.n; k++)
            if (!add_tag_value(compiler, table, (struct property){values[k], at}))
                return false;
    }
    return true;
}

/* Tries the required fields of one branch. False only if a limit of the definition is reached. */
static bool find_tag(struct compiler *compiler, const struct node *branch, struct alternatives *own)
{
    const struct piece *names = compiled_at(compiler->definition, branch->required.at);
    struct tag_table table;

    for (uint32_t i = 0; i < branch->required.n && compiler->tag_work <= TAG_WORK_MAX; i++) {
        if (!is_tag(compiler, own->branches, piece_span(compiler->bytes, names[i]), &table))
            continue;
        if (!compiler_count_entries(compiler, table.n))
            return false;
        memcpy(compiler_add(compiler, table.n, sizeof(table.rows[0]), &own->by_tag), table.rows,
               table.n * sizeof(table.rows[0]));
        compiler->definition->weight += table.n;
        own->tag = names[i];
        break;
    }
    return true;
}

static bool read_alternatives(struct compiler *compiler, struct node *node, struct span value,
                              struct alternatives *own)
{
    const struct node *second_object = nullptr;
    unsigned kinds = 0, shared = 0;

    if (!read_schemas(compiler, value, &own->branches))
        return false;
    for (uint32_t i = 0; i < own->branches.n; i++) {
        const struct node *branch = compiled_branch(compiler->definition, own->branches, i);
        shared |= kinds & branch->kinds;
        kinds |= branch->kinds;
        if (second_object == nullptr && (shared & KIND_OBJECT) != 0)
            second_object = branch;
    }
    node->kinds &= (uint8_t)kinds;
    if (second_object != nullptr && !find_tag(compiler, second_object, own))
        return false;
    own->shared_kinds = (uint8_t)(own->by_tag.n > 0 ? shared & ~(unsigned)KIND_OBJECT : shared);
    return true;
}

/* ---- the other keywords ---- */

static bool read_all_of(struct compiler *compiler, struct node *node, struct span value,
                        struct list *places)
{
    if (!read_schemas(compiler, value, places))
        return false;
    for (uint32_t i = 0; i < places->n; i++)
        node->kinds &= compiled_branch(compiler->definition, *places, i)->kinds;
    return true;
}

static bool read_patterned(struct compiler *compiler, struct span value, struct list *ret_list)
{
    struct reader reader = reader_of(value);
    const uint32_t n = reader_map(&reader, UINT32_MAX);

    if (reader.verdict != WIRE_OK)
        return BAD(compiler, "must be an object with a schema for each pattern");
    if (!compiler_count_entries(compiler, n))
        return false;
    struct patterned *all = compiler_add(compiler, n, sizeof(*all), ret_list);
    for (uint32_t i = 0; i < n; i++) {
        const struct span source = reader_str(&reader, SIZE_MAX);
        all[i].source = piece_of(compiler->bytes, source);
        if (!compiler_automaton(compiler, source, &all[i].automaton) ||
            !compiler_schema(compiler, value_take(&reader), &all[i].node))
            return schema_fault_in_field(compiler->fault, source);
    }
    return true;
}

static struct applicators *applicators_for(struct compiler *compiler, struct node *node)
{
    struct list list;

    if (node->applicators != 0)
        return (void *)((uint8_t *)compiler->definition + (size_t)node->applicators * PLACE_BYTES);
    struct applicators *own = compiler_add(compiler, 1, sizeof(*own), &list);
    *own = *compiled_applicators(compiler->definition, node);
    node->applicators = list.at;
    compiler->definition->weight += WEIGHT_OF_APPLICATORS;
    return own;
}

bool compiler_applicator(struct compiler *compiler, struct node *node, struct span keyword,
                         struct span value)
{
    struct applicators *own = applicators_for(compiler, node);

    if (!compiler_extend(compiler))
        return false;
    switch (keyword_named(keyword)) {
    case ALL_OF:
        return read_all_of(compiler, node, value, &own->all_of);
    case ANY_OF:
        return read_alternatives(compiler, node, value, &own->any_of);
    case ONE_OF:
        return read_alternatives(compiler, node, value, &own->one_of);
    case NOT:
        own->has_negated = true;
        return compiler_schema(compiler, value, &own->negated);
    case PREFIX_ITEMS:
        return read_schemas(compiler, value, &own->prefix_items);
    case CONTAINS:
        own->has_contained = true;
        return compiler_schema(compiler, value, &own->contained);
    case MIN_CONTAINS:
        own->n_contained.min = 0;
        return compiler_count(compiler, &own->n_contained, false, 1, value);
    case MAX_CONTAINS:
        return compiler_count(compiler, &own->n_contained, true, 1, value);
    case PATTERN_PROPERTIES:
    case N_KEYWORDS:
        break;
    }
    return read_patterned(compiler, value, &own->patterned);
}

/* ---- the cost of a check ---- */

static uint32_t greater(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

static uint32_t passes_of_union(const struct definition *definition, const struct alternatives *own,
                                unsigned kind)
{
    uint32_t sum = own->branches.n / BRANCHES_PER_PASS, most = 0;

    for (uint32_t i = 0; i < own->branches.n; i++) {
        const struct node *branch = compiled_branch(definition, own->branches, i);
        const uint32_t passes = (branch->kinds & kind) != 0 ? branch->passes : 0;
        sum += passes;
        most = greater(most, passes);
    }
    return kind == KIND_OBJECT && own->by_tag.n > 0 ? most : sum;
}

static uint32_t passes_of_items(const struct definition *definition, const struct node *node)
{
    const struct applicators *own = compiled_applicators(definition, node);
    uint32_t passes = 0;

    for (uint32_t i = 0; i <= own->prefix_items.n; i++)
        passes =
            greater(passes, compiled_node(definition, compiled_item(definition, node, i))->passes);
    return passes + (own->has_contained ? compiled_node(definition, own->contained)->passes : 0u);
}

static uint32_t passes_of_fields(const struct definition *definition, const struct node *node)
{
    const struct list patterns = compiled_applicators(definition, node)->patterned;
    const struct property *fields = compiled_at(definition, node->properties.at);
    const struct patterned *patterned = compiled_at(definition, patterns.at);
    uint32_t passes = greater(compiled_node(definition, node->other)->passes,
                              compiled_node(definition, node->names)->passes);

    for (uint32_t i = 0; i < node->properties.n; i++)
        passes = greater(passes, compiled_node(definition, fields[i].node)->passes);
    for (uint32_t i = 0; i < patterns.n; i++)
        passes += compiled_node(definition, patterned[i].node)->passes;
    return passes;
}

bool compiler_count_passes(struct compiler *compiler, struct node *node)
{
    const struct definition *definition = compiler->definition;
    const struct applicators *own = compiled_applicators(definition, node);
    uint32_t passes = 0;

    if (!definition->is_extended)
        return true;
    for (unsigned kind = 1; kind < KIND_ALL; kind <<= 1)
        if ((node->kinds & kind) != 0)
            passes = greater(passes, passes_of_union(definition, &own->any_of, kind) +
                                         passes_of_union(definition, &own->one_of, kind));
    passes += greater(passes_of_items(definition, node), passes_of_fields(definition, node));
    for (uint32_t i = 0; i < own->all_of.n; i++)
        passes += compiled_branch(definition, own->all_of, i)->passes;
    if (own->has_negated)
        passes += compiled_node(definition, own->negated)->passes;
    passes += node->divisor.size > 0 && compiled_number(definition, node->divisor).is_real;
    node->passes = (uint16_t)passes;
    return passes <= DEFINITION_PASSES_MAX ||
           COMPILER_FAIL(
               compiler, TOO_LARGE,
               "is too costly: a value would be checked %u times, and %u are allowed; give a "
               "union's branches a required field with a different `const` in each",
               passes, DEFINITION_PASSES_MAX);
}
