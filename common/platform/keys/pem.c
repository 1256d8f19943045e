#include "common/platform/keys/pem.h"

#include <sodium.h>
#include <stdio.h>

#include "common/pure/base/must.h"

#define LINE_BYTES 48u
#define IGNORED " \t\r\n>"

/* Cuts the text at the next boundary line. False: there is none. */
static bool cut(struct span *text, const char *word, const char *label, struct span *ret_before)
{
    char line[64];
    int size = snprintf(line, sizeof(line), "-----%s %s-----", word, label);

    MUST(size > 0 && (size_t)size < sizeof(line));
    const uint8_t *at = text->size > 0 ? memmem(text->data, text->size, line, (size_t)size) : NULL;
    if (at == NULL)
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

size_t pem_decode(struct span text, const char *label, uint8_t *out, size_t capacity)
{
    struct span body;
    size_t size = 0;

    if (!cut(&text, "BEGIN", label, &body) || !cut(&text, "END", label, &body))
        return 0;
    int rc = sodium_base642bin(out, capacity, (const char *)body.data, body.size, IGNORED, &size,
                               NULL, sodium_base64_VARIANT_ORIGINAL);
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
