#include "common/pure/schema/node_cover.h"

#include <stdio.h>

#include "common/pure/schema/node_check.h"
#include "common/pure/schema/automaton.h"

bool cover_spend(struct cover *cover, size_t work)
{
    cover->work += (uint32_t)work;
    return cover->work <= cover->work_max ||
           NARROWER(cover, "is too costly to compare; change fewer fields in one version");
}

/* If the older schema accepts this value, the newer one must. */
static bool covers_value(struct cover *cover, const struct node *older, const struct node *newer,
                         struct span value)
{
    struct schema_fault reason;

    if (!cover_spend(cover, (value.size + 4) * (older->passes + newer->passes - 1u)))
        return false;
    if (!node_check(cover->older, older, value, nullptr) ||
        node_check(cover->newer, newer, value, nullptr))
        return true;
    if (cover->fault == nullptr)
        return false;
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
    const bool has_unit = older->divisor.size > 0 || (older->kinds & KIND_FRACTION) == 0;
    return (has_unit && value_number_divides(now, before)) ||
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

static struct matcher matcher_of(const struct definition *definition, const struct node *node)
{
    return (struct matcher){node->automaton != 0 ? compiled_at(definition, node->automaton)
                                                 : nullptr,
                            pattern_of(definition, node)};
}

static bool covers_pattern(struct cover *cover, const struct node *older, const struct node *newer)
{
    const struct matcher before = matcher_of(cover->older, older),
                         now = matcher_of(cover->newer, newer);

    if (before.automaton == nullptr && now.automaton == nullptr)
        return pattern_covers(now.pattern, before.pattern);
    return newer->pattern.size == 0 ||
           span_eq(compiled_piece(cover->older, older->pattern),
                   compiled_piece(cover->newer, newer->pattern)) ||
           matcher_covers(&now, &before, cover->work_max, &cover->work);
}

static bool covers_strings(struct cover *cover, const struct node *older, const struct node *newer)
{
    const struct span source = compiled_piece(cover->newer, newer->pattern);

    if (newer->is_hex && !older->is_hex)
        return NARROWER(cover, "must now be bytes in hex");
    if (!cover_spend(cover, older->atoms.n + newer->atoms.n))
        return false;
    if (!covers_pattern(cover, older, newer))
        return NARROWER(cover, "must now match %.*s, which may refuse strings that were accepted",
                        SCHEMA_NAME(source));
    return covers_count(cover, older->length, newer->length, "character");
}

static bool covers_contained(struct cover *cover, const struct applicators *before,
                             const struct applicators *now)
{
    const struct count_range had = before->n_contained, has = now->n_contained;

    if (!now->has_contained)
        return true;
    if (has.min > 0 && !(before->has_contained && had.min >= has.min &&
                         cover_try(cover, before->contained, now->contained)))
        return NARROWER(cover, "may now lack items that `contains` demands");
    return has.max == COUNT_ENDLESS ||
           (before->has_contained && had.max <= has.max &&
            cover_try_reverse(cover, before->contained, now->contained)) ||
           NARROWER(cover, "may now have more items than `maxContains` allows");
}

static bool covers_arrays(struct cover *cover, const struct node *older, const struct node *newer)
{
    const struct applicators *before = compiled_applicators(cover->older, older);
    const struct applicators *now = compiled_applicators(cover->newer, newer);
    struct count_range count = older->n_items;
    uint32_t i = 0;

    if (compiled_node(cover->older, older->item)->kinds == 0 && count.max > before->prefix_items.n)
        count.max = before->prefix_items.n;
    if (!covers_count(cover, count, newer->n_items, "item"))
        return false;
    if (newer->is_unique && !older->is_unique && count.max > 1)
        return NARROWER(cover, "may no longer have an item twice");
    for (; i < count.max && (i < before->prefix_items.n || i < now->prefix_items.n); i++)
        if (!cover_spend(cover, 1) || !node_covers(cover, compiled_item(cover->older, older, i),
                                                   compiled_item(cover->newer, newer, i)))
            return schema_fault_in_item(cover->fault, i);
    if (i < count.max && !node_covers(cover, older->item, newer->item))
        return schema_fault_in(cover->fault, "[]");
    return covers_contained(cover, before, now);
}

/* References can bring a long name into many comparisons. */
static size_t work_of_name(const struct cover *cover, struct span name)
{
    return cover->older->is_extended || cover->newer->is_extended ? 1 + name.size / 64 : 0;
}

static bool covers_required(struct cover *cover, const struct node *older, const struct node *newer)
{
    const struct piece *before = compiled_at(cover->older, older->required.at);
    const struct piece *now = compiled_at(cover->newer, newer->required.at);

    for (uint32_t i = 0; i < newer->required.n; i++) {
        const struct span name = compiled_piece(cover->newer, now[i]);
        if (!cover_spend(cover, work_of_name(cover, name)))
            return false;
        if (!pieces_contain(definition_bytes(cover->older).data, before, older->required.n, name)) {
            (void)NARROWER(cover, "is now required, but could be left out");
            return schema_fault_in_field(cover->fault, name);
        }
    }
    return true;
}

/* ---- patternProperties ---- */

struct field_schemas {
    uint32_t n;
    place all[DEFINITION_PASSES_MAX + 1]; /* each pattern takes a pass */
};

/* All schemas that apply to the field: at least one. */
static struct field_schemas schemas_of(const struct definition *definition, const struct node *node,
                                       struct span name)
{
    const struct list list = compiled_applicators(definition, node)->patterned;
    const struct patterned *patterned = compiled_at(definition, list.at);
    const struct property *property = compiled_property(definition, node, name);
    struct field_schemas found = {.n = 0};

    if (property != nullptr)
        found.all[found.n++] = property->node;
    for (uint32_t i = 0; i < list.n; i++)
        if (automaton_matches(compiled_at(definition, patterned[i].automaton), name))
            found.all[found.n++] = patterned[i].node;
    if (found.n == 0)
        found.all[found.n++] = node->other;
    return found;
}

static bool covers_field(struct cover *cover, const struct node *older, const struct node *newer,
                         struct span name)
{
    const size_t n_patterns = (size_t)compiled_applicators(cover->older, older)->patterned.n +
                              compiled_applicators(cover->newer, newer)->patterned.n;

    if (!cover_spend(cover, n_patterns * (1 + name.size / 4) + work_of_name(cover, name)))
        return false;
    const struct field_schemas before = schemas_of(cover->older, older, name);
    const struct field_schemas now = schemas_of(cover->newer, newer, name);
    for (uint32_t i = 0; i < now.n; i++) {
        uint32_t k = 1;
        while (k < before.n && !cover_try(cover, before.all[k], now.all[i]))
            k++;
        if (k == before.n && !node_covers(cover, before.all[0], now.all[i]))
            return false;
    }
    return true;
}

/* The patternProperties of one version. */
struct name_patterns {
    const struct definition *definition;
    const struct patterned *all;
    uint32_t n;
};

static struct name_patterns name_patterns_of(const struct definition *definition,
                                             const struct node *node)
{
    const struct list list = compiled_applicators(definition, node)->patterned;

    return (struct name_patterns){definition, compiled_at(definition, list.at), list.n};
}

static struct span source_at(struct name_patterns patterns, uint32_t i)
{
    return compiled_piece(patterns.definition, patterns.all[i].source);
}

static struct matcher matcher_at(struct name_patterns patterns, uint32_t i)
{
    return (struct matcher){.automaton =
                                compiled_at(patterns.definition, patterns.all[i].automaton)};
}

/* Does one of the patterns match every name that `part` matches? */
static bool has_wider_pattern(struct cover *cover, struct name_patterns patterns,
                              struct matcher part)
{
    for (uint32_t i = 0; cover->method >= COVER_PATTERNS && i < patterns.n; i++) {
        const struct matcher whole = matcher_at(patterns, i);
        if (matcher_covers(&whole, &part, cover->work_max, &cover->work))
            return true;
    }
    return false;
}

/* An added pattern applies to fields that had the schema `other`, or that of an old pattern. */
static bool covers_added_pattern(struct cover *cover, struct name_patterns before, place other,
                                 struct matcher added, place schema)
{
    if (!has_wider_pattern(cover, before, added) && !node_covers(cover, other, schema))
        return false;
    for (uint32_t k = 0; k < before.n; k++) {
        const struct matcher old = matcher_at(before, k);
        if (cover->method >= COVER_PATTERNS &&
            matchers_are_disjoint(&old, &added, cover->work_max, &cover->work))
            continue;
        if (!node_covers(cover, before.all[k].node, schema))
            return false;
    }
    return true;
}

static bool fault_in_pattern(const struct cover *cover, struct span source)
{
    return schema_fault_in_field(cover->fault, source) ||
           schema_fault_in(cover->fault, "patternProperties");
}

/* For the fields that neither version lists. A pattern is kept if its text is the same. The fields
 * of a removed one fall to additionalProperties, unless a new pattern takes them all. */
static bool covers_patterned(struct cover *cover, const struct node *older,
                             const struct node *newer)
{
    const struct name_patterns before = name_patterns_of(cover->older, older);
    const struct name_patterns now = name_patterns_of(cover->newer, newer);
    bool is_kept[DEFINITION_PASSES_MAX + 1] = {false};

    if (before.n + now.n > 0 && !cover_spend(cover, (size_t)(before.n + 1) * (now.n + 1)))
        return schema_fault_in(cover->fault, "patternProperties");
    for (uint32_t i = 0; i < now.n; i++) {
        uint32_t same = 0;
        while (same < before.n && !span_eq(source_at(before, same), source_at(now, i)))
            same++;
        is_kept[same] = true;
        if (same < before.n ? !node_covers(cover, before.all[same].node, now.all[i].node)
                            : !covers_added_pattern(cover, before, older->other, matcher_at(now, i),
                                                    now.all[i].node))
            return fault_in_pattern(cover, source_at(now, i));
    }
    for (uint32_t k = 0; k < before.n; k++)
        if (!is_kept[k] && !has_wider_pattern(cover, now, matcher_at(before, k)) &&
            !node_covers(cover, before.all[k].node, newer->other))
            return fault_in_pattern(cover, source_at(before, k));
    return true;
}

/* ---- objects ---- */

static bool covers_old_fields(struct cover *cover, const struct node *older,
                              const struct node *newer)
{
    const struct property *fields = compiled_at(cover->older, older->properties.at);

    for (uint32_t i = 0; i < older->properties.n; i++) {
        const struct span name = compiled_piece(cover->older, fields[i].name);
        if (older == cover->limited && cover_spend(cover, work_of_name(cover, name)) &&
            node_of_field(cover->newer, cover->limit, name)->kinds == 0)
            continue;
        if (!covers_field(cover, older, newer, name))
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
        if (compiled_property(cover->older, older, name) != nullptr ||
            covers_field(cover, older, newer, name))
            continue;
        if (older->other == NODE_ANY && cover->work <= cover->work_max)
            (void)NARROWER(cover, "could have any value, because the last version lacks "
                                  "\"additionalProperties\": false; its schema can only be {}");
        return schema_fault_in_field(cover->fault, name);
    }
    return true;
}

static bool covers_names(struct cover *cover, const struct node *older, const struct node *newer)
{
    struct node names = *compiled_node(cover->older, older->names);

    names.kinds &= KIND_STRING;
    return newer->names == NODE_ANY ||
           cover_whole(cover, &names, compiled_node(cover->newer, newer->names)) ||
           schema_fault_in(cover->fault, "(a field's name)");
}

static bool covers_objects(struct cover *cover, const struct node *older, const struct node *newer)
{
    struct count_range count = older->n_members;

    if (count.min < older->required.n)
        count.min = older->required.n;
    if (compiled_node(cover->older, older->other)->kinds == 0 && count.max > older->properties.n &&
        compiled_applicators(cover->older, older)->patterned.n == 0)
        count.max = older->properties.n;
    if (!cover_spend(cover,
                     (size_t)older->properties.n + newer->properties.n + newer->required.n) ||
        !covers_required(cover, older, newer) || !covers_old_fields(cover, older, newer) ||
        !covers_new_fields(cover, older, newer))
        return false;
    if (!node_covers(cover, older->other, newer->other))
        return schema_fault_in(cover->fault, "(any other field)");
    return covers_patterned(cover, older, newer) && covers_names(cover, older, newer) &&
           covers_count(cover, count, newer->n_members, "field");
}

bool cover_keywords(struct cover *cover, const struct node *older, const struct node *newer)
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
           (cover_spend(cover, 1) && cover_whole(cover, compiled_node(cover->older, older),
                                                 compiled_node(cover->newer, newer)));
}

bool cover_try(struct cover *cover, place older, place newer)
{
    struct cover quiet = *cover;

    quiet.fault = nullptr;
    const bool is_covered = node_covers(&quiet, older, newer);
    cover->work = quiet.work;
    return is_covered;
}

struct cover cover_reversed(const struct cover *cover)
{
    return (struct cover){.older = cover->newer,
                          .newer = cover->older,
                          .work = cover->work,
                          .work_max = cover->work_max,
                          .method = cover->method};
}

bool cover_try_reverse(struct cover *cover, place older, place newer)
{
    struct cover reverse = cover_reversed(cover);
    const place part = newer, whole = older;
    const bool is_covered = node_covers(&reverse, part, whole);

    cover->work = reverse.work;
    return is_covered;
}
