/* What people hand in: the JSON values in a text, and a duration or size. */
#include <stdlib.h>

#include "common/platform/json/json_split.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/quantity.h"
#include "tests/fuzz/fuzz.h"

/* Parts are not empty, follow each other, and lie inside the text. */
static void check_parts(struct span text)
{
    struct json_split split = {.rest = text};
    struct json_part part;
    const uint8_t *end = text.data;

    while (json_split_next(&split, &part)) {
        MUST(part.text.size > 0 && part.text.data >= end);
        end = part.text.data + part.text.size;
        MUST(end <= text.data + text.size);
    }
    MUST(split.flaw.text[0] != 0 || split.rest.size == 0);
}

static void check_quantity(const char *text, const struct unit *units)
{
    uint64_t value;

    MUST(!quantity_read(text, units, &value) || quantity_flaw(text, units) == nullptr);
}

static void run(struct span input)
{
    char *text = mem_new(input.size + 1, 1);

    memcpy(text, input.size > 0 ? (const char *)input.data : "", input.size);
    check_parts(span_of(text, input.size));
    check_quantity(text, duration_units);
    check_quantity(text, size_units);
    free(text);
}

/* jansson parses one part at a time, and "[[[" is its costliest text. */
const struct fuzz_target fuzz_target = {.run = run, .heap_base = 4 * KIB, .heap_per_byte = 160};
