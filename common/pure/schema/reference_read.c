/* Compiles a definition's $defs. All references to one of them share its node. */
#include <string.h>

#include "common/pure/schema/compiler.h"

#define BAD(compiler, ...) COMPILER_FAIL(compiler, KEYWORD, __VA_ARGS__)

bool compiler_count_expanded(struct compiler *compiler, uint32_t n, uint32_t height)
{
    const uint32_t depth = compiler->depth + height;

    compiler->deepest = depth > compiler->deepest ? depth : compiler->deepest;
    compiler->n_expanded += n;
    if (depth > DEFINITION_DEPTH_MAX)
        return COMPILER_FAIL(compiler, TOO_LARGE, "schemas may be nested at most %u levels deep",
                             DEFINITION_DEPTH_MAX);
    if (compiler->n_expanded > DEFINITION_EXPANDED_MAX)
        return COMPILER_FAIL(compiler, TOO_LARGE, "references expand to more than %u schemas",
                             DEFINITION_EXPANDED_MAX);
    return depth <= BASIC_DEPTH_MAX || compiler_extend(compiler);
}

bool compiler_shared(struct compiler *compiler, struct span schemas)
{
    struct reader reader = reader_of(schemas);

    if (!compiler_extend(compiler))
        return false;
    compiler->n_shared = reader_map(&reader, DEFINITION_SHARED_MAX);
    if (reader.verdict != WIRE_OK)
        return BAD(compiler, "must be an object with at most %u schemas", DEFINITION_SHARED_MAX);
    compiler->definition->shared = piece_of(compiler->bytes, schemas);
    for (uint32_t i = 0; i < compiler->n_shared; i++) {
        const struct span name = reader_str(&reader, SIZE_MAX), source = value_take(&reader);
        if (value_member(source, "$ref").size > 0)
            return BAD(compiler, "must be a schema, not a reference") ||
                   schema_fault_in_field(compiler->fault, name);
        compiler->scratch->shared[i] = (struct shared_schema){
            .name = piece_of(compiler->bytes, name), .source = piece_of(compiler->bytes, source)};
    }
    return true;
}

static bool compile_shared(struct compiler *compiler, struct shared_schema *shared)
{
    const uint32_t deepest = compiler->deepest, n_expanded = compiler->n_expanded;

    shared->is_begun = true;
    compiler->deepest = compiler->depth;
    shared->is_done =
        compiler_schema(compiler, piece_span(compiler->bytes, shared->source), &shared->node);
    shared->height = compiler->deepest - compiler->depth;
    shared->n_expanded = compiler->n_expanded - n_expanded;
    compiler->deepest = deepest;
    compiler->n_expanded = n_expanded;
    return shared->is_done;
}

/* nullptr: there is none. Names that a JSON pointer would escape cannot be referred to. */
static struct shared_schema *find_shared(const struct compiler *compiler, struct span target)
{
    static const char lead[] = "#/$defs/";
    struct span text;

    if (!value_as_text(target, &text) || text.size < sizeof(lead) ||
        memcmp(text.data, lead, strlen(lead)) != 0)
        return nullptr;
    const struct span name = span_of(text.data + strlen(lead), text.size - strlen(lead));
    for (size_t i = 0; i < name.size; i++)
        if (name.data[i] == '/' || name.data[i] == '~' || name.data[i] == '%' || name.data[i] == 0)
            return nullptr;
    for (uint32_t low = 0, high = compiler->n_shared; low < high;) {
        const uint32_t middle = (low + high) / 2;
        struct shared_schema *shared = &compiler->scratch->shared[middle];
        const int order = value_compare(name, piece_span(compiler->bytes, shared->name));
        if (order == 0)
            return shared;
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return nullptr;
}

bool compiler_reference(struct compiler *compiler, struct span target, place *ret_node)
{
    struct shared_schema *shared = find_shared(compiler, target);

    if (shared == nullptr)
        return BAD(compiler, "must be \"#/$defs/NAME\", with a name from the definition's $defs") ||
               schema_fault_in(compiler->fault, "$ref");
    if (shared->is_begun && !shared->is_done)
        return BAD(compiler, "is a cyclic reference") || schema_fault_in(compiler->fault, "$ref");
    if (!shared->is_done && !compile_shared(compiler, shared))
        return false;
    *ret_node = shared->node;
    return compiler_count_expanded(compiler, shared->n_expanded, shared->height);
}

bool compiler_unused(struct compiler *compiler)
{
    for (uint32_t i = 0; i < compiler->n_shared; i++) {
        struct shared_schema *shared = &compiler->scratch->shared[i];
        if (!shared->is_done && !compile_shared(compiler, shared))
            return schema_fault_in_field(compiler->fault,
                                         piece_span(compiler->bytes, shared->name));
    }
    return true;
}
