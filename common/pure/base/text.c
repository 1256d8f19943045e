#include "common/pure/base/text.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/utf8.h"

#define MARK "\xef\xbb\xbf"
#define NO_BREAK_SPACE "\xc2\xa0"
#define NARROW_NO_BREAK_SPACE "\xe2\x80\xaf"
constexpr unsigned HEX_BYTES_MAX = 64;

static bool begins_with(struct span bytes, const char *start, size_t size)
{
    return bytes.size >= size && memcmp(bytes.data, start, size) == 0;
}

enum text_encoding text_encoding_of(struct span bytes)
{
    unsigned zeros = 0; /* a bit for each of the first bytes */

    if (begins_with(bytes, "\xff\xfe\0\0", 4) || begins_with(bytes, "\0\0\xfe\xff", 4))
        return TEXT_UTF32;
    if (begins_with(bytes, "\xff\xfe", 2))
        return TEXT_UTF16_LE;
    if (begins_with(bytes, "\xfe\xff", 2))
        return TEXT_UTF16_BE;
    for (unsigned i = 0; i < 4 && i < bytes.size; i++)
        zeros |= bytes.data[i] == 0 ? 1u << i : 0;
    if (zeros == 0xa || zeros == 0x5)
        return zeros == 0xa ? TEXT_UTF16_LE : TEXT_UTF16_BE;
    if (zeros == 0xe || zeros == 0x7)
        return TEXT_UTF32;
    return zeros == 0 ? TEXT_UTF8 : TEXT_BINARY;
}

struct span text_without_mark(struct span text)
{
    while (begins_with(text, MARK, 3))
        text = span_of(text.data + 3, text.size - 3);
    return text;
}

static size_t put_utf8(uint32_t point, uint8_t *out)
{
    static const uint8_t lead[] = {0, 0x00, 0xc0, 0xe0, 0xf0};
    size_t size = 1u + (point >= 0x80) + (point >= 0x800) + (point >= 0x10000);

    for (size_t i = size - 1; i > 0; i--, point >>= 6)
        out[i] = (uint8_t)(0x80 | (point & 0x3f));
    out[0] = (uint8_t)(lead[size] | point);
    return size;
}

static uint32_t unit_at(const uint8_t *at, enum text_encoding encoding)
{
    return encoding == TEXT_UTF16_LE ? (uint32_t)at[1] << 8 | at[0] : (uint32_t)at[0] << 8 | at[1];
}

static bool from_utf16(struct span bytes, enum text_encoding encoding, uint8_t *out,
                       size_t *ret_size)
{
    size_t size = 0;

    if (bytes.size % 2 != 0)
        return false;
    for (size_t i = 0; i < bytes.size; i += 2) {
        uint32_t point = unit_at(bytes.data + i, encoding);
        if ((point & 0xf800) == 0xd800) { /* a surrogate: the high one, then the low one */
            i += 2;
            uint32_t low = i < bytes.size ? unit_at(bytes.data + i, encoding) : 0;
            if (point >= 0xdc00 || (low & 0xfc00) != 0xdc00)
                return false;
            point = 0x10000 + ((point & 0x3ff) << 10 | (low & 0x3ff));
        }
        size += put_utf8(point, out + size);
    }
    *ret_size = size;
    return true;
}

bool text_decode(struct span bytes, uint8_t *out, size_t *ret_size)
{
    const enum text_encoding encoding = text_encoding_of(bytes);
    size_t size = 0;

    if (encoding == TEXT_UTF32 || encoding == TEXT_BINARY)
        return false;
    if (encoding != TEXT_UTF8) {
        if (!from_utf16(bytes, encoding, out, &bytes.size))
            return false;
        bytes.data = out;
    }
    bytes = text_without_mark(bytes);
    for (size_t i = 0; i < bytes.size; i++) {
        if (bytes.data[i] != '\r' || i + 1 == bytes.size || bytes.data[i + 1] != '\n')
            out[size++] = bytes.data[i];
    }
    *ret_size = size;
    return true;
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
