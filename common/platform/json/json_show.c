#include "common/platform/json/json_show.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/buf.h"
#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"

/* By way of jansson, which does not depend on the program's locale. */
static void put_real(struct buf *out, struct span token)
{
    json_t *real = json_loadb((const char *)token.data, token.size, JSON_DECODE_ANY, nullptr);
    const bool is_subnormal = !__builtin_isnormal(json_real_value(real));
    char text[40];

    for (size_t digits = is_subnormal ? 1 : 15; digits < 17; digits++) {
        const size_t size =
            json_dumpb(real, text, sizeof(text), JSON_ENCODE_ANY | JSON_REAL_PRECISION(digits));
        json_t *again = json_loadb(text, size, JSON_DECODE_ANY, nullptr);
        const bool is_exact = json_equal(real, again);
        json_decref(again);
        if (is_exact) {
            token = span_of(text, size);
            break;
        }
    }
    (void)buf_append_span(out, token);
    json_decref(real);
}

static void put_escape(struct buf *out, uint32_t character)
{
    if (character < 0x10000)
        (void)buf_printf(out, "\\u%04X", character);
    else
        (void)buf_printf(out, "\\u%04X\\u%04X", 0xd7c0 + (character >> 10),
                         0xdc00 + (character & 0x3ff));
}

/* Text that needs no change is copied only when something behind it does. */
struct rewriting {
    const char *uncopied;
    struct buf out;
};

static struct buf *replace(struct rewriting *rewriting, const char *from, const char *to)
{
    (void)buf_append(&rewriting->out, rewriting->uncopied, (size_t)(from - rewriting->uncopied));
    rewriting->uncopied = to;
    return &rewriting->out;
}

static const char *pass_string(struct rewriting *rewriting, const char *at)
{
    for (at++; *at != '"';) {
        if ((uint8_t)*at < 0x7f) {
            at += *at == '\\' ? 2 : 1;
            continue;
        }
        struct span rest = span_of(at, strnlen(at, 4));
        const uint32_t character = utf8_take(&rest);
        if (utf8_is_hidden(character))
            put_escape(replace(rewriting, at, (const char *)rest.data), character);
        at = (const char *)rest.data;
    }
    return at + 1;
}

static const char *pass_number(struct rewriting *rewriting, const char *at)
{
    const size_t size = strspn(at, "0123456789.eE+-");

    if (strspn(at, "0123456789") < size)
        put_real(replace(rewriting, at, at + size), span_of(at, size));
    return at + size;
}

char *json_show(const json_t *json, size_t flags)
{
    char *text = json != nullptr ? json_dumps(json, flags | JSON_ENCODE_ANY) : nullptr;
    struct rewriting rewriting = {.uncopied = text};
    const char *at = text;

    if (text == nullptr)
        return nullptr;
    buf_init(&rewriting.out, SIZE_MAX / 8);
    while (*at != 0) {
        if (*at == '"')
            at = pass_string(&rewriting, at);
        else
            at = *at >= '0' && *at <= '9' ? pass_number(&rewriting, at) : at + 1;
    }
    if (rewriting.uncopied == text)
        return text;
    MUST(buf_text(&rewriting.out, rewriting.uncopied));
    free(text);
    return (char *)rewriting.out.data;
}

void json_show_line(const json_t *json, FILE *file, size_t flags)
{
    char *text = json_show(json, flags);

    (void)fprintf(file, "%s\n", text != nullptr ? text : "");
    free(text);
}

json_t *json_of_bytes(const char *bytes)
{
    struct buf quoted;

    buf_init(&quoted, 6 * strlen(bytes) + 3);
    MUST(buf_json_string(&quoted, span_of_text(bytes)));
    json_t *string = json_loads(buf_str(&quoted), JSON_DECODE_ANY, nullptr);
    buf_release(&quoted);
    return string;
}
