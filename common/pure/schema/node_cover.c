#include "common/pure/schema/node_cover.h"

#include <stdio.h>

#include "common/pure/schema/node_check.h"

#define NARROWER(cover, ...) schema_fail((cover)->fault, SCHEMA_FLAW_INCOMPATIBLE, __VA_ARGS__)

static bool spend(struct cover *cover, size_t work)
{
    cover->work += (uint32_t)work;
    return cover->work <= COVER_WORK_MAX ||
           NARROWER(cover, "is too costly to compare; change fewer fields in one version");
}

/* If the older schema accepts this value, the newer one must. */
static bool covers_value(struct cover *cover, const struct node *older, const struct node *newer,
                         struct span value)
{
    struct schema_fault reason;

    if (!spend(cover, value.size + 4))
        return false;
    if (!node_check(cover->older, older, value, NULL) ||
        node_check(cover->newer, newer, value, NULL))
        return true;
    (void)node_check(cover->newer, newer, value, &reason);
    return NARROWER(cover, "no longer accepts %s; now %s%s", value_brief(value).text,
                    reason.where[0] == 0 ? "it " : "", schema_fault_text(&reason).text);
}

/* A listed value stays listed, even one that the other keywords exclude: its author meant it. */
static bool covers_choices(struct cover *cover, const struct node *older, const struct node *newer)
{
    const struct piece *choices = compiled_at(cover->older, older->choices.at);

    for (uint32_t i = 0; i < older->choices.n; i++) {
        const struct span choice = compiled_piece(cover->older, choices[i]);
        if (newer->has_choices && !node_lists(cover->newer, newer, choice))
            return NARROWER(cover, "no longer lists %s", value_brief(choice).text);
        if (!covers_value(cover, older, newer, choice))
            return false;
    }
    return true;
}

/* One end of the numbers that a node accepts. */
struct end {
    bool is_bounded, is_exclusive;
    struct value_number number;
};

/* Where a node takes only integers, "above 1.5" and "above 1" both mean "at least 2". */
static struct end end_of(const struct definition *definition, const struct node *node, int side)
{
    const struct bound bound = side > 0 ? node->lower : node->upper;
    struct end end = {.is_bounded = bound.number.size > 0, .is_exclusive = bound.is_exclusive};

    if (!end.is_bounded)
        return end;
    end.number = compiled_number(definition, bound.number);
    if ((node->kinds & KIND_FRACTION) != 0)
        return end;
    if (!value_number_is_whole(end.number)) {
        const int64_t toward_zero = (int64_t)end.number.real;
        const bool is_outside = (end.number.real > 0) == (side > 0);
        return (struct end){true, false, {.whole = toward_zero + (is_outside ? side : 0)}};
    }
    if (end.is_exclusive && !end.number.is_real &&
        end.number.whole != (side > 0 ? INT64_MAX : INT64_MIN))
        return (struct end){true, false, {.whole = end.number.whole + side}};
    return end;
}

/* An enum can only cover a few values, so they are tried one by one. */
static bool covers_by_listing(struct cover *cover, const struct node *older,
                              const struct node *newer)
{
    static const uint8_t constants[] = {0xc0, 0xc2, 0xc3}; /* null, false, true */
    const struct end low = end_of(cover->older, older, 1), high = end_of(cover->older, older, -1);
    const bool has_integers = (older->kinds & KIND_INTEGER) != 0;
    const bool is_range = low.is_bounded && high.is_bounded && !low.is_exclusive &&
                          !high.is_exclusive && !low.number.is_real && !high.number.is_real;

    if ((older->kinds & ~(KIND_NULL | KIND_BOOLEAN | KIND_INTEGER)) != 0 ||
        (has_integers && !is_range))
        return NARROWER(cover, "now accepts only the values of an enum or const");
    for (size_t i = 0; i < sizeof(constants); i++)
        if (!covers_value(cover, older, newer, span_of(&constants[i], 1)))
            return false;
    for (int64_t i = low.number.whole; has_integers && i <= high.number.whole; i++) {
        uint8_t bytes[9];
        struct writer writer = writer_of(bytes, sizeof(bytes));
        writer_i64(&writer, i);
        if (!covers_value(cover, older, newer, span_of(bytes, writer.size)))
            return false;
        if (i == INT64_MAX)
            break;
    }
    return true;
}

static bool covers_end(struct cover *cover, const struct node *older, const struct node *newer,
                       int side)
{
    static const char *const relations[2][2] = {{"at most", "below"}, {"at least", "above"}};
    const struct end end = end_of(cover->older, older, side);
    const struct bound bound = side > 0 ? newer->lower : newer->upper;
    const struct bound reached = {bound.number, bound.is_exclusive && !end.is_exclusive};

    if (bound.number.size == 0 ||
        (end.is_bounded && node_bound_admits(cover->newer, reached, side, end.number)))
        return true;
    return NARROWER(cover, "must now be %s %s, which refuses numbers that were accepted",
                    relations[side > 0][bound.is_exclusive],
                    value_number_text(compiled_number(cover->newer, bound.number)).text);
}

static bool covers_numbers(struct cover *cover, const struct node *older, const struct node *newer)
{
    struct value_number before = {.whole = 1};

    if (!covers_end(cover, older, newer, 1) || !covers_end(cover, older, newer, -1))
        return false;
    if (newer->divisor.size == 0)
        return true;
    if (older->divisor.size > 0)
        before = compiled_number(cover->older, older->divisor);

    const struct value_number now = compiled_number(cover->newer, newer->divisor);
    return value_number_is_multiple(before, (uint64_t)now.whole) ||
           NARROWER(cover, "must now be a multiple of %s", value_number_text(now).text);
}

static bool covers_count(struct cover *cover, struct count_range older, struct count_range newer,
                         const char *unit)
{
    const bool is_min = newer.min > older.min;
    const unsigned limit = is_min ? newer.min : newer.max;

    if (!is_min && newer.max >= older.max)
        return true;
    return NARROWER(cover, "must now have %s %u %s%s, but could have %s",
                    is_min ? "at least" : "at most", limit, unit, limit == 1 ? "" : "s",
                    is_min ? "fewer" : "more");
}

static struct pattern pattern_of(const struct definition *definition, const struct node *node)
{
    static const struct atom anything = {{UINT64_MAX, UINT64_MAX}, true, {0, COUNT_ENDLESS}};

    if (node->pattern.size == 0)
        return (struct pattern){&anything, 1};
    return (struct pattern){compiled_at(definition, node->atoms.at), node->atoms.n};
}

static bool covers_strings(struct cover *cover, const struct node *older, const struct node *newer)
{
    const struct span source = compiled_piece(cover->newer, newer->pattern);

    if (newer->is_hex && !older->is_hex)
        return NARROWER(cover, "must now be bytes in hex");
    if (!spend(cover, older->atoms.n + newer->atoms.n))
        return false;
    if (!pattern_covers(pattern_of(cover->newer, newer), pattern_of(cover->older, older)))
        return NARROWER(cover, "must now match %.*s, which may refuse strings that were accepted",
                        SCHEMA_NAME(source));
    return covers_count(cover, older->length, newer->length, "character");
}

static bool covers_arrays(struct cover *cover, const struct node *older, const struct node *newer)
{
    struct count_range count = older->n_items;

    if (compiled_node(cover->older, older->item)->kinds == 0)
        count.max = 0;
    if (!covers_count(cover, count, newer->n_items, "item"))
        return false;
    if (newer->is_unique && !older->is_unique && count.max > 1)
        return NARROWER(cover, "may no longer have an item twice");
    return count.max == 0 || node_covers(cover, older->item, newer->item) ||
           schema_fault_in(cover->fault, "[]");
}

static bool covers_required(struct cover *cover, const struct node *older, const struct node *newer)
{
    const struct piece *before = compiled_at(cover->older, older->required.at);
    const struct piece *now = compiled_at(cover->newer, newer->required.at);

    for (uint32_t i = 0; i < newer->required.n; i++) {
        const struct span name = compiled_piece(cover->newer, now[i]);
        if (!pieces_contain(definition_bytes(cover->older).data, before, older->required.n, name)) {
            (void)NARROWER(cover, "is now required, but could be left out");
            return schema_fault_in_field(cover->fault, name);
        }
    }
    return true;
}

static bool covers_old_fields(struct cover *cover, const struct node *older,
                              const struct node *newer)
{
    const struct property *fields = compiled_at(cover->older, older->properties.at);

    for (uint32_t i = 0; i < older->properties.n; i++) {
        const struct span name = compiled_piece(cover->older, fields[i].name);
        const struct property *now = compiled_property(cover->newer, newer, name);
        if (!node_covers(cover, fields[i].node, now != NULL ? now->node : newer->other))
            return schema_fault_in_field(cover->fault, name);
    }
    return true;
}

static bool covers_new_fields(struct cover *cover, const struct node *older,
                              const struct node *newer)
{
    const struct property *fields = compiled_at(cover->newer, newer->properties.at);

    for (uint32_t i = 0; i < newer->properties.n; i++) {
        const struct span name = compiled_piece(cover->newer, fields[i].name);
        if (compiled_property(cover->older, older, name) != NULL ||
            node_covers(cover, older->other, fields[i].node))
            continue;
        if (older->other == NODE_ANY && cover->work <= COVER_WORK_MAX)
            (void)NARROWER(cover, "could have any value, because the last version lacks "
                                  "\"additionalProperties\": false; its schema can only be {}");
        return schema_fault_in_field(cover->fault, name);
    }
    return true;
}

static bool covers_node(struct cover *cover, const struct node *older, const struct node *newer);

static bool covers_names(struct cover *cover, const struct node *older, const struct node *newer)
{
    struct node names = *compiled_node(cover->older, older->names);

    names.kinds &= KIND_STRING;
    return newer->names == NODE_ANY ||
           covers_node(cover, &names, compiled_node(cover->newer, newer->names)) ||
           schema_fault_in(cover->fault, "(a field's name)");
}

static bool covers_objects(struct cover *cover, const struct node *older, const struct node *newer)
{
    struct count_range count = older->n_members;

    if (count.min < older->required.n)
        count.min = older->required.n;
    if (compiled_node(cover->older, older->other)->kinds == 0 && count.max > older->properties.n)
        count.max = older->properties.n;
    if (!spend(cover, (size_t)older->properties.n + newer->properties.n + newer->required.n) ||
        !covers_required(cover, older, newer) || !covers_old_fields(cover, older, newer) ||
        !covers_new_fields(cover, older, newer))
        return false;
    if (!node_covers(cover, older->other, newer->other))
        return schema_fault_in(cover->fault, "(any other field)");
    return covers_names(cover, older, newer) &&
           covers_count(cover, count, newer->n_members, "field");
}

static bool covers_node(struct cover *cover, const struct node *older, const struct node *newer)
{
    const unsigned kinds = older->kinds, lost = kinds & ~(unsigned)newer->kinds;

    if (kinds == 0)
        return true;
    if (older->has_choices)
        return covers_choices(cover, older, newer);
    if (newer->kinds == 0)
        return NARROWER(cover, "is no longer allowed");
    if (lost != 0)
        return NARROWER(cover, "may no longer be %s", kinds_text(lost).text);
    if (newer->has_choices)
        return covers_by_listing(cover, older, newer);
    return ((kinds & KIND_NUMBER) == 0 || covers_numbers(cover, older, newer)) &&
           ((kinds & KIND_STRING) == 0 || covers_strings(cover, older, newer)) &&
           ((kinds & KIND_ARRAY) == 0 || covers_arrays(cover, older, newer)) &&
           ((kinds & KIND_OBJECT) == 0 || covers_objects(cover, older, newer));
}

bool node_covers(struct cover *cover, place older, place newer)
{
    return newer == NODE_ANY ||
           (spend(cover, 1) && covers_node(cover, compiled_node(cover->older, older),
                                           compiled_node(cover->newer, newer)));
}
