/* A definition, then a payload, then a newer version: three msgpack values, of which the last two
 * may be missing or broken. */
#include "common/pure/schema/definition.h"
#include "common/pure/schema/value.h"
#include "tests/fuzz/fuzz.h"
#include "common/pure/base/utf8.h"
#include <string.h>

static struct definition_room rooms[2];

static void check_told(const struct schema_fault *fault)
{
    const struct schema_fault_text told = schema_fault_text(fault);

    MUST(fault->why[0] != 0);
    for (struct span rest = span_of(told.text, strlen(told.text)); rest.size > 0;) {
        MUST(utf8_sequence_size(rest) > 0);
        const uint32_t character = utf8_take(&rest);
        MUST(!utf8_is_hidden(character));
    }
}

/* What is not one value is taken whole. */
static struct span next_part(struct span *rest)
{
    struct reader reader = reader_of(*rest);
    struct span part = value_take(&reader);

    *rest = span_of(reader.at, (size_t)(reader.end - reader.at));
    return part;
}

/* The block is moved, which would break any pointer in it. */
static const struct definition *read_checked(struct span bytes, struct definition_room *room)
{
    struct schema_fault fault = {0};
    const struct definition *definition = definition_read(bytes, room, &fault);

    if (definition == nullptr) {
        check_told(&fault);
        MUST(definition_read(bytes, room, nullptr) == nullptr);
        return nullptr;
    }
    const size_t size = definition_size(definition);
    MUST(size % 8 == 0 && size <= DEFINITION_SIZE_OF(definition_weight(definition)) &&
         size + 8 <= sizeof(*room));
    definition = memmove(room->bytes + 8, definition, size);
    MUST(span_eq(definition_bytes(definition), bytes));
    MUST(definition_is_compatible(definition, definition, nullptr));
    return definition;
}

static bool accepts(const struct definition *definition, uint32_t step, struct span payload)
{
    struct schema_fault fault = {0};
    const bool is_accepted = definition_check_payload(definition, step, payload, &fault);

    MUST(is_accepted == definition_check_payload(definition, step, payload, nullptr));
    if (is_accepted)
        MUST(value_check(payload, nullptr) && value_kind(payload) == READER_MAP);
    else
        check_told(&fault);
    return is_accepted;
}

static void run(struct span input)
{
    const struct definition *older = read_checked(next_part(&input), &rooms[0]);
    const struct span payload = next_part(&input);
    const struct definition *newer = read_checked(input, &rooms[1]);
    struct schema_fault fault = {0};

    if (older == nullptr)
        return;
    const bool is_compatible = newer != nullptr && definition_is_compatible(older, newer, &fault);
    if (newer != nullptr && !is_compatible)
        check_told(&fault);
    for (uint32_t i = 0; i < definition_n_steps(older); i++) {
        const struct span name = definition_step(older, i).name;
        MUST(definition_find_step(older, name) == i);
        if (accepts(older, i, payload) && is_compatible)
            MUST(accepts(newer, definition_find_step(newer, name), payload));
    }
}

const struct fuzz_target fuzz_target = {.run = run};
