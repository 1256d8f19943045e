#include "common/pure/stream/stream_cursor.h"

#include <stdio.h>

#include "common/pure/base/hash.h"

constexpr unsigned CHECK_BYTES = 4;

struct stream_cursor_text stream_cursor_print(const struct stream_cursor *cursor,
                                              const struct hash *chain, const char *space)
{
    struct stream_cursor_text out;
    int size =
        snprintf(out.text, sizeof(out.text), "%llu-%llu-%llu-", (unsigned long long)cursor->epoch,
                 (unsigned long long)cursor->next, (unsigned long long)cursor->offset);
    const struct span parts[] = {hash_span(chain), span_of(out.text, (size_t)size),
                                 span_of(space, strlen(space))};
    const struct hash check = hash_tagged("apm2/cursor/1", parts, N_ELEMENTS(parts));

    hex_encode(check.b, CHECK_BYTES, out.text + size);
    return out;
}

/* Returns what follows the digits. nullptr: there are none, or JSON could not hold the number. */
static const char *read_number(const char *text, uint64_t *ret_number)
{
    const char *at = text;
    uint64_t number = 0;

    for (; *at >= '0' && *at <= '9'; at++) {
        uint64_t digit = (uint64_t)(*at - '0');
        if (number > (INT64_MAX - digit) / 10)
            return nullptr;
        number = 10 * number + digit;
    }
    *ret_number = number;
    return at > text ? at : nullptr;
}

enum stream_cursor_verdict stream_cursor_read(const char *text, const struct hash *chain,
                                              const char *space, struct stream_cursor *ret_cursor)
{
    uint64_t numbers[3];
    uint8_t check[CHECK_BYTES];
    const char *at = text;

    for (size_t i = 0; i < N_ELEMENTS(numbers); i++) {
        at = read_number(at, &numbers[i]);
        if (i == 0 && at != nullptr && *at == 0) {
            *ret_cursor = (struct stream_cursor){.next = numbers[0]};
            return CURSOR_NUMBER;
        }
        if (at == nullptr || *at++ != '-')
            return CURSOR_MALFORMED;
    }
    if (!hex_decode(at, sizeof(check), check))
        return CURSOR_MALFORMED;
    const struct stream_cursor cursor = {numbers[0], numbers[1], numbers[2]};
    if (strcmp(stream_cursor_print(&cursor, chain, space).text, text) != 0)
        return CURSOR_FOREIGN;
    *ret_cursor = cursor;
    return CURSOR_OK;
}
