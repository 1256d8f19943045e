#include "common/pure/schema/node_check.h"
#include "common/pure/schema/automaton.h"

#include <stdio.h>

#define MISMATCH(walk, ...) schema_fail((walk)->fault, SCHEMA_FLAW_MISMATCH, __VA_ARGS__)

struct walk {
    const struct definition *definition; /* nullptr: only the form is checked */
    struct reader reader;
    uint32_t depth, depth_max;
    uint32_t n_values, n_values_max;
    struct schema_fault *fault;
};

static bool check_value(struct walk *walk, const struct node *node);

static bool is_readable(const struct walk *walk)
{
    return walk->reader.verdict == WIRE_OK ||
           schema_fail(walk->fault, SCHEMA_FLAW_MALFORMED, "is not canonical msgpack: %s",
                       wire_verdict_text(walk->reader.verdict));
}

/* Also reports an error of the reader, which has just read the value or its header. */
static bool check_kind(const struct walk *walk, const struct node *node, unsigned kind)
{
    if (!is_readable(walk))
        return false;
    if ((node->kinds & kind) != 0)
        return true;
    if (node->kinds == 0 || walk->fault == nullptr)
        return MISMATCH(walk, "is not allowed");
    return MISMATCH(walk, "must be %s, not %s", kinds_text(node->kinds).text,
                    kinds_text(kind).text);
}

static bool check_count(const struct walk *walk, struct count_range range, size_t count,
                        const char *unit)
{
    const bool is_short = count < range.min;
    const unsigned limit = is_short ? range.min : range.max;
    const char *side = is_short ? "at least " : "at most ";

    if (!is_short && count <= range.max)
        return true;
    return MISMATCH(walk, "must have %s%u %s%s, not %zu", range.min == range.max ? "" : side, limit,
                    unit, limit == 1 ? "" : "s", count);
}

bool node_bound_admits(const struct definition *definition, struct bound bound, int side,
                       struct value_number number)
{
    if (bound.number.size == 0)
        return true;

    const int order = value_number_compare(number, compiled_number(definition, bound.number));
    return order == 0 ? !bound.is_exclusive : order == side;
}

static bool fail_number(const struct walk *walk, const char *relation, struct piece limit)
{
    return walk->fault != nullptr &&
           MISMATCH(walk, "must be %s %s", relation,
                    value_number_text(compiled_number(walk->definition, limit)).text);
}

static bool check_number(struct walk *walk, const struct node *node)
{
    const struct definition *definition = walk->definition;
    const struct value_number number = value_read_number(&walk->reader);

    if (!check_kind(walk, node, value_number_is_whole(number) ? KIND_INTEGER : KIND_FRACTION))
        return false;
    if (!node_bound_admits(definition, node->lower, 1, number))
        return fail_number(walk, node->lower.is_exclusive ? "above" : "at least",
                           node->lower.number);
    if (!node_bound_admits(definition, node->upper, -1, number))
        return fail_number(walk, node->upper.is_exclusive ? "below" : "at most",
                           node->upper.number);
    if (node->divisor.size > 0 &&
        !value_number_divides(compiled_number(definition, node->divisor), number))
        return fail_number(walk, "a multiple of", node->divisor);
    return true;
}

static size_t count_characters(struct span text)
{
    size_t count = 0;

    for (size_t i = 0; i < text.size; i++)
        count += (text.data[i] & 0xc0) != 0x80;
    return count;
}

static bool is_hex(struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        const uint8_t c = text.data[i];
        if (!(c >= '0' && c <= '9') && !(c >= 'a' && c <= 'f') && !(c >= 'A' && c <= 'F'))
            return false;
    }
    return text.size % 2 == 0;
}

static bool check_text(const struct walk *walk, const struct node *node, struct span text)
{
    if (!check_kind(walk, node, KIND_STRING))
        return false;
    if (node->is_hex && !is_hex(text))
        return MISMATCH(walk, "must be bytes, as pairs of hex digits");
    if (node->pattern.size > 0) {
        const struct pattern pattern = {compiled_at(walk->definition, node->atoms.at),
                                        node->atoms.n};
        const struct span source = compiled_piece(walk->definition, node->pattern);
        if (node->automaton != 0
                ? !automaton_matches(compiled_at(walk->definition, node->automaton), text)
                : !pattern_matches(pattern, text))
            return MISMATCH(walk, "must match %.*s", SCHEMA_NAME(source));
    }
    if (node->length.min == 0 && text.size <= node->length.max)
        return true;
    return check_count(walk, node->length, count_characters(text),
                       node->is_hex ? "hex digit" : "character");
}

/* Not inlined, so that its list is not in every frame of the recursion. */
__attribute__((noinline)) static bool are_distinct(struct span items, uint32_t n)
{
    UNCLEARED struct piece pieces[VALUE_COUNT_MAX];
    struct reader reader = reader_of(items);

    for (uint32_t i = 0; i < n; i++)
        pieces[i] = piece_of(items.data, value_take(&reader));
    return pieces_sort(items.data, pieces, n);
}

static bool check_array(struct walk *walk, const struct node *node)
{
    const uint32_t n = reader_array(&walk->reader, UINT32_MAX);
    const struct node *item = compiled_node(walk->definition, node->item);
    const uint8_t *first = walk->reader.at;

    if (!check_kind(walk, node, KIND_ARRAY) || !check_count(walk, node->n_items, n, "item"))
        return false;
    for (uint32_t i = 0; i < n; i++)
        if (!check_value(walk, node->applicators == 0
                                   ? item
                                   : compiled_node(walk->definition,
                                                   compiled_item(walk->definition, node, i))))
            return schema_fault_in_item(walk->fault, i);
    if (node->is_unique && n > 1 &&
        !are_distinct(span_of(first, (size_t)(walk->reader.at - first)), n))
        return MISMATCH(walk, "must not have an item twice");
    return true;
}

__attribute__((noinline)) static bool fail_choice(const struct walk *walk, const struct node *node)
{
    const struct piece *choices = compiled_at(walk->definition, node->choices.at);
    char text[128] = "";
    bool is_cut = false;

    if (walk->fault == nullptr || node->choices.n == 0)
        return MISMATCH(walk, "is not allowed");
    for (uint32_t i = 0; i < node->choices.n && !is_cut; i++) {
        const size_t size = strlen(text), room = sizeof(text) - size;
        is_cut = (size_t)snprintf(text + size, room, "%s%s", i > 0 ? ", " : "",
                                  value_brief(compiled_piece(walk->definition, choices[i])).text) >=
                 room;
    }
    return MISMATCH(walk, "must be %s%s%s", node->choices.n > 1 ? "one of " : "", text,
                    is_cut ? "..." : "");
}

bool node_lists(const struct definition *definition, const struct node *node, struct span value)
{
    return pieces_contain(definition_bytes(definition).data,
                          compiled_at(definition, node->choices.at), node->choices.n, value);
}

/* The value lies between `start` and the reader. */
static bool check_choice(const struct walk *walk, const struct node *node, const uint8_t *start)
{
    const struct span value = span_of(start, (size_t)(walk->reader.at - start));

    return !node->has_choices || node_lists(walk->definition, node, value) ||
           fail_choice(walk, node);
}

static bool check_applicators(const struct walk *walk, const struct node *node,
                              const uint8_t *start)
{
    return node->applicators == 0 ||
           applicators_check(walk->definition, node,
                             span_of(start, (size_t)(walk->reader.at - start)), walk->fault);
}

static bool check_name(const struct walk *walk, const struct node *node, struct span name,
                       const uint8_t *start)
{
    const struct node *names = compiled_node(walk->definition, node->names);

    if (node->names == NODE_ANY ||
        (check_text(walk, names, name) && check_choice(walk, names, start) &&
         check_applicators(walk, names, start)))
        return true;
    return schema_fault_in(walk->fault, "(its name)");
}

static bool check_member(struct walk *walk, const struct node *node, struct span name)
{
    const struct property *property = compiled_property(walk->definition, node, name);
    const struct node *schema =
        compiled_node(walk->definition, property != nullptr ? property->node : node->other);

    if (property == nullptr && node->applicators != 0 &&
        applicators_match_name(walk->definition, node, name))
        schema = compiled_node(nullptr, NODE_ANY);
    if (property == nullptr && schema->kinds == 0)
        return MISMATCH(walk, "is an unknown field");
    return check_value(walk, schema);
}

static struct span required_name(const struct walk *walk, const struct node *node, uint32_t i)
{
    const struct piece *required = compiled_at(walk->definition, node->required.at);

    return compiled_piece(walk->definition, required[i]);
}

/* Keys and required names have the same order, so the count stops at the first missing name. */
static bool check_object(struct walk *walk, const struct node *node)
{
    const uint32_t n = reader_map(&walk->reader, UINT32_MAX);
    struct span last = {nullptr, 0};
    uint32_t n_found = 0;

    if (!check_kind(walk, node, KIND_OBJECT))
        return false;
    for (uint32_t i = 0; i < n; i++) {
        const uint8_t *start = walk->reader.at;
        const struct span name = reader_str(&walk->reader, SIZE_MAX);
        if (!is_readable(walk))
            return false;
        if (i > 0 && value_compare(last, name) >= 0) {
            (void)schema_fail(walk->fault, SCHEMA_FLAW_MALFORMED,
                              "is repeated or out of order; keys must ascend by their bytes");
            return schema_fault_in_field(walk->fault, name);
        }
        if (!check_name(walk, node, name, start) || !check_member(walk, node, name))
            return schema_fault_in_field(walk->fault, name);
        if (n_found < node->required.n && span_eq(name, required_name(walk, node, n_found)))
            n_found++;
        last = name;
    }
    if (n_found == node->required.n)
        return check_count(walk, node->n_members, n, "field");
    (void)MISMATCH(walk, "is required");
    return schema_fault_in_field(walk->fault, required_name(walk, node, n_found));
}

static bool check_by_kind(struct walk *walk, const struct node *node)
{
    switch (reader_peek(&walk->reader)) {
    case READER_NIL:
        reader_skip(&walk->reader, 1);
        return check_kind(walk, node, KIND_NULL);
    case READER_BOOL:
        (void)reader_bool(&walk->reader);
        return check_kind(walk, node, KIND_BOOLEAN);
    case READER_STR:
        return check_text(walk, node, reader_str(&walk->reader, SIZE_MAX));
    case READER_ARRAY:
        return check_array(walk, node);
    case READER_MAP:
        return check_object(walk, node);
    case READER_BIN:
        return schema_fail(walk->fault, SCHEMA_FLAW_MALFORMED,
                           "is a bin; write bytes as a string of hex digits");
    case READER_UINT:
    case READER_INT:
    case READER_OTHER:
        break;
    }
    return check_number(walk, node);
}

static bool check_value(struct walk *walk, const struct node *node)
{
    const uint8_t *start = walk->reader.at;

    if (walk->depth == walk->depth_max)
        return schema_fail(walk->fault, SCHEMA_FLAW_TOO_LARGE, "is nested more than %u levels deep",
                           walk->depth_max);
    if (walk->n_values == walk->n_values_max)
        return schema_fail(walk->fault, SCHEMA_FLAW_TOO_LARGE,
                           "is beyond the %u values that a payload may have", walk->n_values_max);
    walk->n_values++;
    walk->depth++;
    if (!check_by_kind(walk, node))
        return false;
    walk->depth--;
    return check_choice(walk, node, start) && check_applicators(walk, node, start);
}

static bool check_whole(struct walk *walk, const struct node *node)
{
    if (!check_value(walk, node))
        return false;
    if (walk->reader.at != walk->reader.end)
        walk->reader.verdict = WIRE_TRAILING;
    return is_readable(walk);
}

bool node_check(const struct definition *definition, const struct node *node, struct span value,
                struct schema_fault *ret_fault)
{
    struct walk walk = {.definition = definition,
                        .reader = reader_of(value),
                        .depth_max = VALUE_DEPTH_MAX,
                        .n_values_max = VALUE_COUNT_MAX,
                        .fault = ret_fault};

    if (value.size > VALUE_BYTES_MAX)
        return schema_fail(ret_fault, SCHEMA_FLAW_TOO_LARGE,
                           "takes %zu bytes, but a payload may take at most %u", value.size,
                           VALUE_BYTES_MAX);
    return check_whole(&walk, node);
}

bool value_check_document(struct span bytes, struct schema_fault *ret_fault)
{
    struct walk walk = {.reader = reader_of(bytes),
                        .depth_max = VALUE_DOCUMENT_DEPTH_MAX,
                        .n_values_max = UINT32_MAX,
                        .fault = ret_fault};

    return check_whole(&walk, compiled_node(nullptr, NODE_ANY));
}

bool value_check(struct span bytes, struct schema_fault *ret_fault)
{
    return node_check(nullptr, compiled_node(nullptr, NODE_ANY), bytes, ret_fault);
}

bool definition_check_payload(const struct definition *definition, uint32_t step,
                              struct span payload, struct schema_fault *ret_fault)
{
    const place node = compiled_step(definition, step)->payload;

    return node_check(definition, compiled_node(definition, node), payload, ret_fault);
}
