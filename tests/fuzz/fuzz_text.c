/* What people hand in: its encoding, the JSON values in it, and a duration or size. */
#include <stdlib.h>

#include "common/platform/json/json_split.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/quantity.h"
#include "common/pure/base/text.h"
#include "common/pure/base/utf8.h"
#include "tests/fuzz/fuzz.h"

/* Parts are not empty, follow each other, and lie inside the text. */
static void check_parts(struct span text)
{
    struct json_split split = json_split_begin(text);
    struct json_part part;
    const uint8_t *end = text.data;

    while (json_split_next(&split, &part)) {
        MUST(part.text.size > 0 && part.text.data >= end);
        end = part.text.data + part.text.size;
        MUST(end <= text.data + text.size);
    }
    MUST(split.flaw != nullptr || split.rest.size == 0);
}

static void check_quantity(const char *text, const struct unit *units)
{
    uint64_t value;

    MUST(!quantity_read(text, units, &value) || quantity_flaw(text, units) == nullptr);
}

static void run(struct span input)
{
    uint8_t *text = mem_new(TEXT_DECODED_BYTES_MAX(input.size) + 1, 1);
    size_t size = 0;

    if (text_decode(input, text, &size)) {
        MUST(size <= TEXT_DECODED_BYTES_MAX(input.size));
        MUST(text_encoding_of(input) == TEXT_UTF8 || utf8_is_valid(span_of(text, size)));
        text[size] = 0;
        check_parts(span_of(text, size));
        check_quantity((const char *)text, duration_units);
        check_quantity((const char *)text, size_units);
    }
    free(text);
}

const struct fuzz_target fuzz_target = {.run = run, .heap_base = KIB, .heap_per_byte = 2};
