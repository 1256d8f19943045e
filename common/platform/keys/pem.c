#include "common/platform/keys/pem.h"

#include <sodium.h>
#include <stdio.h>

#include "common/pure/base/must.h"

constexpr unsigned LINE_BYTES = 48;
/* More than the base64 of an RSA key of 16,384 bits. */
constexpr unsigned BASE64_BYTES_MAX = 16384;

/* Cuts the text at the next boundary line. False: there is none. */
static bool cut(struct span *text, const char *word, const char *label, struct span *ret_before)
{
    char line[64];
    int size = snprintf(line, sizeof(line), "-----%s %s-----", word, label);

    MUST(size > 0 && (size_t)size < sizeof(line));
    const uint8_t *at =
        text->size > 0 ? memmem(text->data, text->size, line, (size_t)size) : nullptr;
    if (at == nullptr)
        return false;
    *ret_before = span_of(text->data, (size_t)(at - text->data));
    *text = span_of(at + size, text->size - ret_before->size - (size_t)size);
    return true;
}

uint32_t pem_count(struct span text, const char *label)
{
    struct span before;
    uint32_t n = 0;

    while (cut(&text, "BEGIN", label, &before))
        n++;
    return n;
}

struct span pem_skip(struct span text, const char *label)
{
    struct span before;

    return cut(&text, "BEGIN", label, &before) && cut(&text, "END", label, &before)
               ? text
               : span_of("", 0);
}

/* How many bytes at the beginning of the text, which is not empty, are layout; 0: none. */
static size_t layout_size(struct span text)
{
    static const char *const layouts[] = {" ", "\t", "\r", "\n", ">", "\xc2\xa0", "\\n", "\\r"};

    for (size_t i = 0; i < N_ELEMENTS(layouts); i++) {
        if (text.data[0] != (uint8_t)layouts[i][0])
            continue;
        const size_t size = strlen(layouts[i]);
        if (size <= text.size && memcmp(text.data, layouts[i], size) == 0)
            return size;
    }
    return 0;
}

/* Returns the size of the body without its layout. 0: it does not fit, or it is not ASCII, which
 * libsodium would take for base64. */
static size_t strip_layout(struct span body, char out[BASE64_BYTES_MAX])
{
    size_t size = 0;

    for (size_t at = 0; at < body.size;) {
        const size_t skipped = layout_size(span_of(body.data + at, body.size - at));
        at += skipped;
        if (skipped > 0)
            continue;
        if (size == BASE64_BYTES_MAX || body.data[at] >= 0x80)
            return 0;
        out[size++] = (char)body.data[at++];
    }
    return size;
}

size_t pem_decode(struct span text, const char *label, uint8_t *out, size_t capacity)
{
    char base64[BASE64_BYTES_MAX];
    struct span body;
    size_t size = 0;

    if (!cut(&text, "BEGIN", label, &body) || !cut(&text, "END", label, &body))
        return 0;
    const size_t n_digits = strip_layout(body, base64);
    int rc = sodium_base642bin(out, capacity, base64, n_digits, nullptr, &size, nullptr,
                               sodium_base64_VARIANT_ORIGINAL);
    sodium_memzero(base64, sizeof(base64));
    return rc == 0 ? size : 0;
}

size_t pem_encode(struct span bytes, const char *label, char out[PEM_SHORT_BYTES_MAX])
{
    char base64[sodium_base64_ENCODED_LEN(LINE_BYTES, sodium_base64_VARIANT_ORIGINAL)];

    MUST(bytes.size <= LINE_BYTES);
    sodium_bin2base64(base64, sizeof(base64), bytes.data, bytes.size,
                      sodium_base64_VARIANT_ORIGINAL);
    int size = snprintf(out, PEM_SHORT_BYTES_MAX, "-----BEGIN %s-----\n%s\n-----END %s-----\n",
                        label, base64, label);
    MUST(size > 0 && (unsigned)size < PEM_SHORT_BYTES_MAX);
    sodium_memzero(base64, sizeof(base64));
    return (size_t)size;
}
