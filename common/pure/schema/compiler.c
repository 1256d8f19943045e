#include "common/pure/schema/compiler.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"

/* With the padding of its list, no entry takes more than one place. */
constexpr unsigned NODE_BYTES_MAX = 120;
#define STEP_BYTES_MAX (sizeof(struct compiled_step) + DEFINITION_NAME_MAX + NODE_BYTES_MAX)
static_assert(sizeof(struct node) <= 64 && sizeof(struct applicators) <= NODE_BYTES_MAX - 64,
              "a node fits");
static_assert(DEFINITION_BYTES_MAX + NODES_MAX * NODE_BYTES_MAX + ENTRIES_MAX * PLACE_BYTES +
                      ATOMS_MAX * sizeof(struct atom) + AUTOMATA_CELLS_MAX * sizeof(uint16_t) +
                      DEFINITION_STEPS_MAX * STEP_BYTES_MAX + 2 * KIB <=
                  DEFINITION_SIZE_MAX,
              "the largest definition fits, with 2 KiB for its head, states and keys");
static_assert(sizeof(struct compiler_scratch) <=
                  sizeof(struct definition_room) - DEFINITION_SIZE_MAX,
              "the scratch memory fits");

void *compiler_add(struct compiler *compiler, uint32_t n, size_t size, struct list *ret_list)
{
    struct definition *definition = compiler->definition;
    const size_t bytes = (n * size + PLACE_BYTES - 1) / PLACE_BYTES * PLACE_BYTES;
    uint8_t *added = (uint8_t *)definition + definition->size;

    MUST(definition->size + bytes <= DEFINITION_SIZE_MAX);
    memset(added, 0, bytes);
    *ret_list = (struct list){(place)(definition->size / PLACE_BYTES), (uint16_t)n};
    definition->size += (uint32_t)bytes;
    return added;
}

static bool fail_member(struct compiler *compiler, const char *const *names)
{
    char text[96] = "";

    for (size_t i = 0; names[i] != nullptr; i++) {
        const size_t size = strlen(text);
        (void)snprintf(text + size, sizeof(text) - size, "%s, ", names[i]);
    }
    return COMPILER_FAIL(compiler, KEYWORD, "is an unknown keyword; known here are %sdescription",
                         text);
}

static bool check_remark(struct compiler *compiler, struct span name, struct span value,
                         const char *const *names)
{
    if (!value_is_text(name, "description") && !value_is_text(name, "$comment"))
        return fail_member(compiler, names);
    return value_kind(value) == READER_STR || COMPILER_FAIL(compiler, KEYWORD, "must be a string");
}

bool compiler_members(struct compiler *compiler, struct span map, const char *const *names,
                      struct span *ret_values)
{
    struct reader reader = reader_of(map);

    for (size_t i = 0; names[i] != nullptr; i++)
        ret_values[i] = (struct span){nullptr, 0};
    if (value_kind(map) != READER_MAP)
        return COMPILER_FAIL(compiler, KEYWORD, "must be a JSON object");
    for (uint32_t n = reader_map(&reader, UINT32_MAX); n > 0; n--) {
        const struct span name = reader_str(&reader, SIZE_MAX);
        const struct span value = value_take(&reader);
        size_t i = 0;
        while (names[i] != nullptr && !value_is_text(name, names[i]))
            i++;
        if (names[i] != nullptr)
            ret_values[i] = value;
        else if (!check_remark(compiler, name, value, names))
            return schema_fault_in_field(compiler->fault, name);
    }
    return true;
}

bool compiler_flag(struct compiler *compiler, struct span value, bool *ret_flag)
{
    struct reader reader = reader_of(value);

    if (value_kind(value) != READER_BOOL)
        return COMPILER_FAIL(compiler, KEYWORD, "must be true or false");
    *ret_flag = reader_bool(&reader);
    return true;
}

bool compiler_integer(struct compiler *compiler, struct span value, uint64_t max,
                      uint64_t *ret_integer)
{
    struct reader reader = reader_of(value);
    const uint64_t integer = reader_u64(&reader);

    if (integer == 0 || integer > max)
        return COMPILER_FAIL(compiler, KEYWORD, "must be an integer from 1 to %" PRIu64, max);
    *ret_integer = integer;
    return true;
}

bool compiler_extend(struct compiler *compiler)
{
    compiler->definition->is_extended = true;
    if (compiler->scratch != nullptr)
        return true;
    (void)COMPILER_FAIL(compiler, KEYWORD,
                        "is beyond the basic language, and needs version 4 of the rules");
    return false;
}

bool compiler_count_entries(struct compiler *compiler, uint32_t n)
{
    compiler->n_entries += n;
    if (compiler->n_entries > ENTRIES_MAX)
        return COMPILER_FAIL(
            compiler, TOO_LARGE,
            "a definition may have at most %u entries in properties, required, enum and unions",
            ENTRIES_MAX);
    return compiler->n_entries <= BASIC_ENTRIES_MAX || compiler_extend(compiler);
}

bool compiler_automaton(struct compiler *compiler, struct span source, place *ret_automaton)
{
    struct definition *definition = compiler->definition;
    const uint32_t n_cells_before = compiler->automata.n_cells;

    if (!compiler_extend(compiler))
        return false;
    struct property *known = compiler->scratch->automata;
    for (uint32_t i = 0; i < compiler->n_automata; i++) {
        if (span_eq(source, piece_span(compiler->bytes, known[i].name))) {
            *ret_automaton = known[i].node;
            return true;
        }
    }
    const char *flaw = automaton_build(source, &compiler->scratch->builder, &compiler->automata,
                                       (void *)((uint8_t *)definition + definition->size));
    if (flaw != nullptr)
        return COMPILER_FAIL(compiler, KEYWORD, "is not a supported pattern: %s", flaw);
    *ret_automaton = (place)(definition->size / PLACE_BYTES);
    definition->size +=
        2 * (compiler->automata.n_cells - n_cells_before) / PLACE_BYTES * PLACE_BYTES;
    known[compiler->n_automata++] =
        (struct property){piece_of(compiler->bytes, source), *ret_automaton};
    return true;
}
