/* Checks a value against unions and the other applicators. compiler_count_passes bounds the work.
 */
#include <stdio.h>
#include <string.h>

#include "common/pure/schema/automaton.h"
#include "common/pure/schema/node_check.h"

#define MISMATCH(check, ...) schema_fail((check)->fault, SCHEMA_FLAW_MISMATCH, __VA_ARGS__)

struct check {
    const struct definition *definition;
    struct span value;
    unsigned kind;
    struct schema_fault *fault;
};

static unsigned kind_of(struct span value)
{
    struct reader reader = reader_of(value);
    const enum reader_type type = reader_peek(&reader);

    if (type == READER_MAP || type == READER_ARRAY)
        return type == READER_MAP ? KIND_OBJECT : KIND_ARRAY;
    if (type == READER_NIL || type == READER_BOOL)
        return type == READER_NIL ? KIND_NULL : KIND_BOOLEAN;
    if (type == READER_STR)
        return KIND_STRING;
    return value_number_is_whole(value_read_number(&reader)) ? KIND_INTEGER : KIND_FRACTION;
}

static bool fits(const struct check *check, place node, struct span value,
                 struct schema_fault *fault)
{
    return node_check(check->definition, compiled_node(check->definition, node), value, fault);
}

static bool check_tagged(const struct check *check, const struct alternatives *own)
{
    const struct span name = compiled_piece(check->definition, own->tag);
    const struct property *rows = compiled_at(check->definition, own->by_tag.at);
    const struct property *row =
        compiled_search(check->definition, own->by_tag, value_field(check->value, name));
    char text[128] = "";
    size_t size = 0;

    if (row != nullptr)
        return fits(check, row->node, check->value, check->fault);
    for (uint32_t i = 0; check->fault != nullptr && i < own->by_tag.n && size < sizeof(text); i++)
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%s%s", i > 0 ? ", " : "",
                                 value_brief(compiled_piece(check->definition, rows[i].name)).text);
    return MISMATCH(check, "must be one of %s%s", text, size < sizeof(text) ? "" : "...") ||
           schema_fault_in_field(check->fault, name);
}

/* The branch whose fault lies deepest is probably the one that was meant. */
static bool fail_union(const struct check *check, struct list branches)
{
    struct schema_fault nearest = {.flaw = SCHEMA_FLAW_MISMATCH}, fault;
    uint32_t n_tried = 0;

    for (uint32_t i = 0; i < branches.n; i++) {
        const struct node *branch = compiled_branch(check->definition, branches, i);
        if ((branch->kinds & check->kind) == 0 ||
            node_check(check->definition, branch, check->value, &fault))
            continue;
        if (n_tried++ == 0 || strlen(fault.where) >= strlen(nearest.where))
            nearest = fault;
    }
    *check->fault = nearest;
    return n_tried > 1 &&
           MISMATCH(check, "fits none of its %u alternatives; in one of them, %s%s", branches.n,
                    nearest.where[0] == 0 ? "it " : "", schema_fault_text(&nearest).text);
}

static bool check_union(const struct check *check, const struct alternatives *own,
                        bool is_exclusive)
{
    uint32_t n_fitting = 0;

    if (check->kind == KIND_OBJECT && own->by_tag.n > 0)
        return check_tagged(check, own);
    for (uint32_t i = 0; i < own->branches.n && n_fitting <= is_exclusive; i++) {
        const struct node *branch = compiled_branch(check->definition, own->branches, i);
        n_fitting += (branch->kinds & check->kind) != 0 &&
                     node_check(check->definition, branch, check->value, nullptr);
    }
    if (n_fitting > 1)
        return MISMATCH(check, "fits several alternatives of `oneOf`, but must fit exactly one");
    return n_fitting == 1 || own->branches.n == 0 ||
           (check->fault != nullptr && fail_union(check, own->branches));
}

static bool check_contained(const struct check *check, const struct applicators *own)
{
    struct reader reader = reader_of(check->value);
    uint32_t count = 0;

    for (uint32_t n = reader_array(&reader, UINT32_MAX); n > 0; n--)
        count += fits(check, own->contained, value_take(&reader), nullptr);
    const bool is_short = count < own->n_contained.min;
    return (!is_short && count <= own->n_contained.max) ||
           MISMATCH(check, "at %s %u of its items must fit `contains`, not %u",
                    is_short ? "least" : "most",
                    is_short ? own->n_contained.min : own->n_contained.max, count);
}

bool applicators_match_name(const struct definition *definition, const struct node *node,
                            struct span name)
{
    const struct list list = compiled_applicators(definition, node)->patterned;
    const struct patterned *all = compiled_at(definition, list.at);

    for (uint32_t i = 0; i < list.n; i++)
        if (automaton_matches(compiled_at(definition, all[i].automaton), name))
            return true;
    return false;
}

static bool check_patterned(const struct check *check, struct list list)
{
    const struct patterned *all = compiled_at(check->definition, list.at);
    struct reader reader = reader_of(check->value);

    for (uint32_t n = reader_map(&reader, UINT32_MAX); n > 0; n--) {
        const struct span name = reader_str(&reader, SIZE_MAX), value = value_take(&reader);
        for (uint32_t i = 0; i < list.n; i++)
            if (automaton_matches(compiled_at(check->definition, all[i].automaton), name) &&
                !fits(check, all[i].node, value, check->fault))
                return schema_fault_in_field(check->fault, name);
    }
    return true;
}

bool applicators_check(const struct definition *definition, const struct node *node,
                       struct span value, struct schema_fault *ret_fault)
{
    const struct applicators *own = compiled_applicators(definition, node);
    const struct check check = {definition, value, kind_of(value), ret_fault};

    for (uint32_t i = 0; i < own->all_of.n; i++)
        if (!fits(&check, compiled_place(definition, own->all_of, i), value, ret_fault))
            return false;
    if (own->has_negated && fits(&check, own->negated, value, nullptr))
        return MISMATCH(&check, "must not fit the schema in `not`");
    return check_union(&check, &own->any_of, false) && check_union(&check, &own->one_of, true) &&
           (check.kind != KIND_ARRAY || !own->has_contained || check_contained(&check, own)) &&
           (check.kind != KIND_OBJECT || own->patterned.n == 0 ||
            check_patterned(&check, own->patterned));
}
