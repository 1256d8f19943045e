#include "common/pure/base/text.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/utf8.h"

#define MARK "\xef\xbb\xbf"
#define NO_BREAK_SPACE "\xc2\xa0"
#define NARROW_NO_BREAK_SPACE "\xe2\x80\xaf"
constexpr unsigned HEX_BYTES_MAX = 64;

struct span text_without_mark(struct span text)
{
    while (span_begins_with_text(text, MARK))
        text = span_of(text.data + 3, text.size - 3);
    return text;
}

uint64_t text_first_bad_line(struct span text)
{
    for (uint64_t number = 1; text.size > 0; number++) {
        const uint8_t *end = memchr(text.data, '\n', text.size);
        size_t size = end != nullptr ? (size_t)(end - text.data) + 1 : text.size;
        if (!utf8_is_valid(span_of(text.data, size)) || memchr(text.data, 0, size) != nullptr)
            return number;
        text = span_of(text.data + size, text.size - size);
    }
    return 0;
}

static size_t blank_size(const char *text)
{
    static const char *const blanks[] = {
        " ", "\t", "\r", "\n", NO_BREAK_SPACE, NARROW_NO_BREAK_SPACE, MARK};

    for (size_t i = 0; i < N_ELEMENTS(blanks); i++)
        if (strncmp(text, blanks[i], strlen(blanks[i])) == 0)
            return strlen(blanks[i]);
    return 0;
}

const char *text_skip_blanks(const char *text)
{
    for (size_t size = blank_size(text); size > 0; size = blank_size(text))
        text += size;
    return text;
}

static bool is_hex_digit(char c)
{
    return (c >= '0' && c <= '9') || (text_lower(c) >= 'a' && text_lower(c) <= 'f');
}

size_t text_hex_digits(const char *typed, char *out, size_t capacity)
{
    const char *digits = text_skip_blanks(typed);
    size_t n = 0;

    if (digits[0] == '0' && text_lower(digits[1]) == 'x')
        digits += 2;
    while (is_hex_digit(digits[n]))
        n++;
    if (n == 0 || n >= capacity || *text_skip_blanks(digits + n) != 0)
        return 0;
    for (size_t i = 0; i < n; i++)
        out[i] = text_lower(digits[i]);
    out[n] = 0;
    return n;
}

bool text_hex_read(const char *typed, size_t size, void *ret_bytes)
{
    char digits[2 * HEX_BYTES_MAX + 1];

    return text_hex_digits(typed, digits, sizeof(digits)) > 0 &&
           hex_decode(digits, size, ret_bytes);
}
