/* Compiles a payload schema. Each keyword narrows its node, so their order does not matter. */
#include "common/pure/schema/compiler.h"

#define BAD(compiler, ...) COMPILER_FAIL(compiler, KEYWORD, __VA_ARGS__)

static struct node *add_node(struct compiler *compiler, place *ret_node)
{
    struct list list;
    struct node *node = compiler_add(compiler, 1, sizeof(*node), &list);

    *node = *compiled_node(nullptr, NODE_ANY);
    *ret_node = list.at;
    return node;
}

static place never(struct compiler *compiler)
{
    if (compiler->never == NODE_ANY)
        add_node(compiler, &compiler->never)->kinds = 0;
    return compiler->never;
}

static unsigned kinds_named(struct span value)
{
    static const struct {
        const char *name;
        unsigned kinds;
    } types[] = {{"null", KIND_NULL},     {"boolean", KIND_BOOLEAN}, {"integer", KIND_INTEGER},
                 {"number", KIND_NUMBER}, {"string", KIND_STRING},   {"array", KIND_ARRAY},
                 {"object", KIND_OBJECT}};
    struct span name = {nullptr, 0};

    (void)value_as_text(value, &name);
    for (size_t i = 0; i < N_ELEMENTS(types); i++)
        if (value_is_text(name, types[i].name))
            return types[i].kinds;
    return 0;
}

static bool read_type(struct compiler *compiler, struct node *node, struct span value)
{
    struct reader reader = reader_of(value);
    uint32_t n = value_kind(value) == READER_ARRAY ? reader_array(&reader, UINT32_MAX) : 1;
    unsigned kinds = 0, seen = 0;

    if (n == 0)
        return BAD(compiler, "must name at least one type");
    for (; n > 0; n--) {
        const unsigned named = kinds_named(value_take(&reader));
        const unsigned mark = named == KIND_NUMBER ? KIND_FRACTION : named;
        if (named == 0 || (seen & mark) != 0)
            return BAD(compiler, "must be object, array, string, integer, number, boolean or null, "
                                 "or a list of them without repetition");
        seen |= mark;
        kinds |= named;
    }
    node->kinds &= (uint8_t)kinds;
    return true;
}

static bool read_choices(struct compiler *compiler, struct node *node, struct reader *values,
                         uint32_t n)
{
    struct list list;

    if (!compiler_count_entries(compiler, n))
        return false;
    struct piece *choices = compiler_add(compiler, n, sizeof(*choices), &list);
    list.n = 0;
    for (uint32_t i = 0; i < n; i++) {
        const struct span choice = value_take(values);
        if (!node->has_choices ||
            pieces_contain(compiler->bytes, compiled_at(compiler->definition, node->choices.at),
                           node->choices.n, choice))
            choices[list.n++] = piece_of(compiler->bytes, choice);
    }
    (void)pieces_sort(compiler->bytes, choices, list.n);
    node->choices = list;
    node->has_choices = true;
    return true;
}

static bool read_const(struct compiler *compiler, struct node *node, struct span value)
{
    struct reader reader = reader_of(value);

    return read_choices(compiler, node, &reader, 1);
}

static bool read_enum(struct compiler *compiler, struct node *node, struct span value)
{
    struct reader reader = reader_of(value);
    const uint32_t n = reader_array(&reader, UINT32_MAX);

    if (reader.verdict != WIRE_OK)
        return BAD(compiler, "must be an array");
    return read_choices(compiler, node, &reader, n);
}

/* Keeps the narrower of two bounds. `side` is 1 for a lower bound and -1 for an upper one. */
static bool narrow_bound(struct compiler *compiler, struct bound *bound, int side,
                         bool is_exclusive, struct span value)
{
    struct reader reader = reader_of(value);
    const struct value_number number = value_read_number(&reader);
    int order = side;

    if (reader.verdict != WIRE_OK)
        return BAD(compiler, "must be a number");
    if (bound->number.size > 0)
        order = value_number_compare(number, compiled_number(compiler->definition, bound->number));
    if (order == side || (order == 0 && is_exclusive))
        *bound = (struct bound){piece_of(compiler->bytes, value), is_exclusive};
    return true;
}

static bool read_minimum(struct compiler *compiler, struct node *node, struct span value)
{
    return narrow_bound(compiler, &node->lower, 1, false, value);
}

static bool read_above(struct compiler *compiler, struct node *node, struct span value)
{
    return narrow_bound(compiler, &node->lower, 1, true, value);
}

static bool read_maximum(struct compiler *compiler, struct node *node, struct span value)
{
    return narrow_bound(compiler, &node->upper, -1, false, value);
}

static bool read_below(struct compiler *compiler, struct node *node, struct span value)
{
    return narrow_bound(compiler, &node->upper, -1, true, value);
}

static bool read_divisor(struct compiler *compiler, struct node *node, struct span value)
{
    struct reader reader = reader_of(value);
    const struct value_number divisor = value_read_number(&reader);

    if (value_number_compare(divisor, (struct value_number){0}) <= 0 ||
        !value_number_divides(divisor, divisor))
        return BAD(compiler, "must be a positive integer, or a decimal of up to 15 digits");
    node->divisor = piece_of(compiler->bytes, value);
    if (divisor.is_real)
        return compiler_extend(compiler);
    node->kinds &= (uint8_t)~KIND_FRACTION;
    return true;
}

static void narrow_range(struct count_range *range, struct count_range other)
{
    range->min = other.min > range->min ? other.min : range->min;
    range->max = other.max < range->max ? other.max : range->max;
}

bool compiler_count(struct compiler *compiler, struct count_range *range, bool is_max,
                    uint32_t factor, struct span value)
{
    struct reader reader = reader_of(value);
    const struct value_number number = value_read_number(&reader);
    uint16_t count = COUNT_ENDLESS;

    if (reader.verdict != WIRE_OK || !value_number_is_whole(number) ||
        value_number_compare(number, (struct value_number){0}) < 0)
        return BAD(compiler, "must be an integer that is not negative");
    if (!number.is_real && number.whole <= COUNT_ENDLESS / factor)
        count = (uint16_t)(number.whole * factor);
    narrow_range(range, is_max ? (struct count_range){0, count}
                               : (struct count_range){count, COUNT_ENDLESS});
    return true;
}

#define COUNT_KEYWORD(function, range, is_max)                                                     \
    static bool function(struct compiler *compiler, struct node *node, struct span value)          \
    {                                                                                              \
        return compiler_count(compiler, &node->range, is_max, 1, value);                           \
    }
COUNT_KEYWORD(read_min_length, length, false)
COUNT_KEYWORD(read_max_length, length, true)
COUNT_KEYWORD(read_min_items, n_items, false)
COUNT_KEYWORD(read_max_items, n_items, true)
COUNT_KEYWORD(read_min_members, n_members, false)
COUNT_KEYWORD(read_max_members, n_members, true)

static bool read_bytes(struct compiler *compiler, struct node *node, struct span value)
{
    static const char *const names[] = {"min", "max", nullptr};
    struct span ends[2];

    if (!compiler_members(compiler, value, names, ends))
        return false;
    for (size_t i = 0; i < N_ELEMENTS(ends); i++)
        if (ends[i].size > 0 && !compiler_count(compiler, &node->length, i == 1, 2, ends[i]))
            return schema_fault_in(compiler->fault, names[i]);
    node->kinds &= KIND_STRING;
    node->is_hex = true;
    return true;
}

static bool read_pattern(struct compiler *compiler, struct node *node, struct span value)
{
    struct atom atoms[PATTERN_ATOMS_MAX];
    struct span text;
    uint32_t n = 0;

    if (!value_as_text(value, &text))
        return BAD(compiler, "must be a string");
    node->pattern = piece_of(compiler->bytes, text);
    if (pattern_read(text, atoms, &n) != nullptr || compiler->n_atoms + n > ATOMS_MAX)
        return compiler_automaton(compiler, text, &node->automaton);
    compiler->n_atoms += n;
    memcpy(compiler_add(compiler, n, sizeof(atoms[0]), &node->atoms), atoms, n * sizeof(atoms[0]));
    narrow_range(&node->length, pattern_lengths((struct pattern){atoms, n}));
    return true;
}

static bool read_items(struct compiler *compiler, struct node *node, struct span value)
{
    if (value_kind(value) == READER_ARRAY)
        return BAD(compiler, "must be one schema for all items; a tuple is `prefixItems`");
    return compiler_schema(compiler, value, &node->item);
}

static bool read_unique(struct compiler *compiler, struct node *node, struct span value)
{
    return compiler_flag(compiler, value, &node->is_unique);
}

static bool read_properties(struct compiler *compiler, struct node *node, struct span value)
{
    struct reader reader = reader_of(value);
    const uint32_t n = reader_map(&reader, UINT32_MAX);

    if (reader.verdict != WIRE_OK)
        return BAD(compiler, "must be an object with a schema for each field");
    if (!compiler_count_entries(compiler, n))
        return false;
    struct property *properties = compiler_add(compiler, n, sizeof(*properties), &node->properties);
    for (uint32_t i = 0; i < n; i++) {
        const struct span name = reader_str(&reader, SIZE_MAX);
        properties[i].name = piece_of(compiler->bytes, name);
        if (!compiler_schema(compiler, value_take(&reader), &properties[i].node))
            return schema_fault_in_field(compiler->fault, name);
    }
    return true;
}

static bool read_required(struct compiler *compiler, struct node *node, struct span value)
{
    static const char form[] = "must be a list of distinct field names, beside `properties`";
    struct reader reader = reader_of(value);
    const uint32_t n = reader_array(&reader, UINT32_MAX);

    if (!compiler_count_entries(compiler, n))
        return false;
    struct piece *names = compiler_add(compiler, n, sizeof(*names), &node->required);
    for (uint32_t i = 0; i < n; i++) {
        const struct span name = reader_str(&reader, SIZE_MAX);
        if (reader.verdict == WIRE_OK)
            names[i] = piece_of(compiler->bytes, name);
    }
    return (reader.verdict == WIRE_OK && pieces_sort(compiler->bytes, names, n)) ||
           BAD(compiler, form);
}

static bool read_other(struct compiler *compiler, struct node *node, struct span value)
{
    return compiler_schema(compiler, value, &node->other);
}

static bool read_names(struct compiler *compiler, struct node *node, struct span value)
{
    return compiler_schema(compiler, value, &node->names);
}

/* These drafts agree on every keyword that we have. Draft 4 does not take 1.0 for an integer. */
static bool read_dialect(struct compiler *compiler, struct node *, struct span value)
{
    static const char *const dialects[] = {"https://json-schema.org/draft/2020-12/schema",
                                           "https://json-schema.org/draft/2019-09/schema",
                                           "http://json-schema.org/draft-07/schema",
                                           "http://json-schema.org/draft-06/schema",
                                           "https://json-schema.org/draft-07/schema",
                                           "https://json-schema.org/draft-06/schema"};
    struct span text = {nullptr, 0};

    if (value_as_text(value, &text) && text.size > 0 && text.data[text.size - 1] == '#')
        text.size--;
    for (size_t i = 0; i < N_ELEMENTS(dialects); i++)
        if (value_is_text(text, dialects[i]))
            return true;
    return BAD(compiler, "must name JSON Schema 2020-12, 2019-09, draft 7 or draft 6");
}

static bool skip_text(struct compiler *compiler, struct node *, struct span value)
{
    return value_kind(value) == READER_STR || BAD(compiler, "must be a string");
}

static bool skip_flag(struct compiler *compiler, struct node *, struct span value)
{
    bool flag = false;

    return compiler_flag(compiler, value, &flag);
}

static bool skip_list(struct compiler *compiler, struct node *, struct span value)
{
    return value_kind(value) == READER_ARRAY || BAD(compiler, "must be an array");
}

static const struct {
    const char *name;
    bool (*read)(struct compiler *compiler, struct node *node,
                 struct span value); /* nullptr: any */
} keywords[] = {
    {"type", read_type},
    {"properties", read_properties},
    {"required", read_required},
    {"additionalProperties", read_other},
    {"propertyNames", read_names},
    {"minProperties", read_min_members},
    {"maxProperties", read_max_members},
    {"enum", read_enum},
    {"const", read_const},
    {"minimum", read_minimum},
    {"maximum", read_maximum},
    {"exclusiveMinimum", read_above},
    {"exclusiveMaximum", read_below},
    {"multipleOf", read_divisor},
    {"minLength", read_min_length},
    {"maxLength", read_max_length},
    {"pattern", read_pattern},
    {"x-apm2-bytes", read_bytes},
    {"items", read_items},
    {"minItems", read_min_items},
    {"maxItems", read_max_items},
    {"uniqueItems", read_unique},
    {"$schema", read_dialect},
    {"$id", skip_text},
    {"$comment", skip_text},
    {"title", skip_text},
    {"description", skip_text},
    {"default", nullptr},
    {"examples", skip_list},
    {"deprecated", skip_flag},
    {"readOnly", skip_flag},
    {"writeOnly", skip_flag},
};

static bool read_keyword(struct compiler *compiler, struct node *node, struct span name,
                         struct span value)
{
    for (size_t i = 0; i < N_ELEMENTS(keywords); i++)
        if (value_is_text(name, keywords[i].name))
            return keywords[i].read == nullptr || keywords[i].read(compiler, node, value);
    if (compiler_is_applicator(name))
        return compiler_applicator(compiler, node, name, value);
    return BAD(compiler, "is not a supported keyword; fields belong under `properties`, and `apm2 "
                         "help schema check` lists the keywords");
}

static bool read_keywords(struct compiler *compiler, struct span schema, struct node *node)
{
    struct reader reader = reader_of(schema);

    compiler->depth++;
    for (uint32_t n = reader_map(&reader, UINT32_MAX); n > 0; n--) {
        const struct span name = reader_str(&reader, SIZE_MAX);
        if (!read_keyword(compiler, node, name, value_take(&reader)))
            return schema_fault_in_field(compiler->fault, name);
    }
    compiler->depth--;
    return compiler_count_passes(compiler, node);
}

static bool may_add_node(struct compiler *compiler, struct span schema)
{
    if (value_kind(schema) != READER_MAP)
        return BAD(compiler, "must be a schema, such as {\"type\": \"string\"}");
    if (++compiler->n_nodes > NODES_MAX)
        return COMPILER_FAIL(compiler, TOO_LARGE, "a definition may have at most %u schemas",
                             NODES_MAX);
    return compiler_count_expanded(compiler, 1, 1) &&
           (compiler->n_nodes <= BASIC_NODES_MAX || compiler_extend(compiler));
}

/* The target, if the schema is nothing but a reference. Otherwise empty. */
static struct span reference_in(struct span schema)
{
    struct reader reader = reader_of(schema);

    if (reader_map(&reader, UINT32_MAX) != 1 ||
        !value_is_text(reader_str(&reader, SIZE_MAX), "$ref"))
        return (struct span){nullptr, 0};
    return value_take(&reader);
}

bool compiler_schema(struct compiler *compiler, struct span schema, place *ret_node)
{
    struct reader reader = reader_of(schema);

    if (value_kind(schema) == READER_BOOL) {
        *ret_node = reader_bool(&reader) ? NODE_ANY : never(compiler);
        return true;
    }
    if (value_kind(schema) == READER_MAP && reader_map(&reader, UINT32_MAX) == 0) {
        *ret_node = NODE_ANY;
        return true;
    }
    if (reference_in(schema).size > 0)
        return compiler_reference(compiler, reference_in(schema), ret_node);
    return may_add_node(compiler, schema) &&
           read_keywords(compiler, schema, add_node(compiler, ret_node));
}

bool compiler_payload(struct compiler *compiler, struct span schema, place *ret_node)
{
    struct reader reader = reader_of(schema);
    struct node *node = add_node(compiler, ret_node);
    const struct span target = reference_in(schema);
    place shared = NODE_ANY;

    if (target.size > 0 && !compiler_reference(compiler, target, &shared))
        return false;
    if (target.size > 0)
        *node = *compiled_node(compiler->definition, shared);
    else if (schema.size == 0)
        node->other = never(compiler);
    else if (value_kind(schema) == READER_BOOL)
        node->kinds = reader_bool(&reader) ? KIND_ALL : 0;
    else if (!may_add_node(compiler, schema) || !read_keywords(compiler, schema, node))
        return false;
    node->kinds &= KIND_OBJECT;
    return node->kinds != 0 || BAD(compiler, "must accept an object, since every payload is one");
}
