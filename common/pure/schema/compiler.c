#include "common/pure/schema/compiler.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"

/* Each node has up to four lists, and each list is padded. */
#define NODE_BYTES_MAX (sizeof(struct node) + 5 * PLACE_BYTES)
#define STEP_BYTES_MAX (sizeof(struct compiled_step) + DEFINITION_NAME_MAX + NODE_BYTES_MAX)
_Static_assert(DEFINITION_BYTES_MAX + NODES_MAX * NODE_BYTES_MAX +
                       ENTRIES_MAX * sizeof(struct property) + ATOMS_MAX * sizeof(struct atom) +
                       DEFINITION_STEPS_MAX * STEP_BYTES_MAX + 2 * KIB <=
                   DEFINITION_SIZE_MAX,
               "the largest definition fits, with 2 KiB for its head, states and keys");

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

    for (size_t i = 0; names[i] != NULL; i++) {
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

    for (size_t i = 0; names[i] != NULL; i++)
        ret_values[i] = (struct span){NULL, 0};
    if (value_kind(map) != READER_MAP)
        return COMPILER_FAIL(compiler, KEYWORD, "must be a JSON object");
    for (uint32_t n = reader_map(&reader, UINT32_MAX); n > 0; n--) {
        const struct span name = reader_str(&reader, SIZE_MAX);
        const struct span value = value_take(&reader);
        size_t i = 0;
        while (names[i] != NULL && !value_is_text(name, names[i]))
            i++;
        if (names[i] != NULL)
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
