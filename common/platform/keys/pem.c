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

size_t pem_decode(struct span text, const char *label, uint8_t *out, size_t capacity)
{
    char base64[BASE64_BYTES_MAX];
    struct span body;
    size_t n = 0, size = 0;

    if (!cut(&text, "BEGIN", label, &body) || !cut(&text, "END", label, &body) ||
        body.size > sizeof(base64))
        return 0;
    /* The secrets of CI systems have \n in place of line ends. libsodium would take a byte beyond
     * ASCII for a digit. The END line follows the body, so the byte after it can be read. */
    for (size_t i = 0; i < body.size; i++)
        if (body.data[i] == '\\' && (body.data[i + 1] == 'n' || body.data[i + 1] == 'r'))
            i++;
        else if (body.data[i] < 0x80)
            base64[n++] = (char)body.data[i];
    const int rc = sodium_base642bin(out, capacity, base64, n, " \t\r\n>", &size, nullptr,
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
