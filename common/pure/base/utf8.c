#include "common/pure/base/utf8.h"

static bool is_continuation(uint8_t byte)
{
    return (byte & 0xc0) == 0x80;
}

/* The bounds on the second byte are those of Unicode's table 3-7. */
size_t utf8_sequence_size(struct span text)
{
    uint8_t first = text.data[0];
    size_t size = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;

    if (size == 1)
        return 1;
    if (first < 0xc2 || first > 0xf4 || size > text.size)
        return 0;

    uint8_t low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
    uint8_t high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
    if (text.data[1] < low || text.data[1] > high)
        return 0;

    for (size_t i = 2; i < size; i++) {
        if (!is_continuation(text.data[i]))
            return 0;
    }
    return size;
}

/* Nearly all text is. The last word may overlap the one before it. */
static bool is_ascii(struct span text)
{
    uint64_t bits = 0, word;

    if (text.size < sizeof(word)) {
        for (size_t i = 0; i < text.size; i++)
            bits |= text.data[i];
        return bits < 0x80;
    }
    memcpy(&bits, text.data + text.size - sizeof(bits), sizeof(bits));
    for (size_t i = 0; i + sizeof(word) < text.size; i += sizeof(word)) {
        memcpy(&word, text.data + i, sizeof(word));
        bits |= word;
    }
    return (bits & UINT64_C(0x8080808080808080)) == 0;
}

bool utf8_is_valid(struct span text)
{
    if (is_ascii(text))
        return true;
    while (text.size > 0) {
        size_t size = utf8_sequence_size(text);
        if (size == 0)
            return false;
        text.data += size;
        text.size -= size;
    }
    return true;
}

uint32_t utf8_take(struct span *text)
{
    uint32_t character = text->data[0];
    size_t size = 1;

    if (character >= 0x80) {
        size = 2u + (character >= 0xe0) + (character >= 0xf0);
        character &= 0x7fu >> size;
    }
    for (size_t i = 1; i < size; i++)
        character = character << 6 | (text->data[i] & 0x3fu);
    *text = span_of(text->data + size, text->size - size);
    return character;
}

/* The Python verifier's _text.py has the same table. */
bool utf8_is_hidden(uint32_t character)
{
    static const uint32_t ranges[][2] = {
        {0, 0x1f},        {0x7f, 0xa0},       {0xad, 0xad},       {0x34f, 0x34f},
        {0x61c, 0x61c},   {0x115f, 0x1160},   {0x1680, 0x1680},   {0x17b4, 0x17b5},
        {0x180e, 0x180e}, {0x2000, 0x200f},   {0x2028, 0x202f},   {0x205f, 0x206f},
        {0x2800, 0x2800}, {0x3164, 0x3164},   {0xfeff, 0xfeff},   {0xffa0, 0xffa0},
        {0xfff0, 0xfffb}, {0x1bca0, 0x1bca3}, {0x1d173, 0x1d17a}, {0xe0000, 0xe0fff}};

    for (size_t i = 0; i < N_ELEMENTS(ranges) && character >= ranges[i][0]; i++)
        if (character <= ranges[i][1])
            return true;
    return false;
}
