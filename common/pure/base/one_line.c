#include "common/pure/base/one_line.h"
#include "common/pure/base/utf8.h"

#include <stdint.h>
#include <string.h>

/* U+0080 to U+009F are control characters, too: one of them begins a terminal's commands. */
static size_t control_size(const uint8_t *at)
{
    if (at[0] <= ' ' || at[0] == 0x7f)
        return 1;
    return at[0] == 0xc2 && at[1] >= 0x80 && at[1] <= 0x9f ? 2 : 0;
}

void one_line(const char *text, char *ret_line, size_t capacity)
{
    const uint8_t *at = (const uint8_t *)text;
    size_t used = 0;

    while (*at != 0 && used + 1 < capacity) {
        bool has_gap = false, has_end = false;
        for (size_t size = control_size(at); *at != 0 && size > 0; size = control_size(at)) {
            has_gap = true;
            has_end |= *at == '\n';
            at += size;
        }
        if (*at == 0)
            break;
        if (has_end && used > 0 && used + 1 < capacity)
            ret_line[used++] = ';';
        if (has_gap && used > 0 && used + 1 < capacity)
            ret_line[used++] = ' ';
        if (used + 1 < capacity)
            ret_line[used++] = (char)*at++;
    }
    ret_line[used] = 0;
}

/* Of a character that changes the direction of the text behind it; otherwise 0. */
static size_t direction_size(const char *at)
{
    struct span text = span_of(at, at[1] != 0 ? 3 : 1);
    const uint32_t c = utf8_sequence_size(text) == 3 ? utf8_take(&text) : 0;

    return (c >= 0x202a && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069) ? 3 : 0;
}

void one_line_mask(char *text, bool keeps_lines)
{
    for (char *at = text; *at != 0; at++) {
        bool is_kept = *at == ' ' || (keeps_lines && (*at == '\n' || *at == '\t'));
        if (!is_kept)
            memset(at, '?', *at == '\xe2' ? direction_size(at) : control_size((const uint8_t *)at));
    }
}
