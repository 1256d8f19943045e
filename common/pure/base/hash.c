#include "common/pure/base/hash.h"

#include <sodium.h>

#include "common/pure/base/must.h"

static const char hex_digits[] = "0123456789abcdef";

struct hash hash_bytes(struct span bytes)
{
    struct hash hash;
    int failed =
        crypto_generichash_blake2b(hash.b, sizeof(hash.b), bytes.data, bytes.size, nullptr, 0);
    MUST(failed == 0);
    return hash;
}

static_assert(sizeof(struct hashing) >= sizeof(crypto_generichash_blake2b_state) &&
                  alignof(struct hashing) >= alignof(crypto_generichash_blake2b_state),
              "libsodium's state fits");

static crypto_generichash_blake2b_state *state_of(struct hashing *hashing)
{
    return (crypto_generichash_blake2b_state *)(void *)hashing;
}

void hashing_add(struct hashing *hashing, struct span part)
{
    int failed = crypto_generichash_blake2b_update(state_of(hashing), part.data, part.size);
    MUST(failed == 0);
}

void hashing_start(struct hashing *hashing, const char *tag)
{
    int failed =
        crypto_generichash_blake2b_init(state_of(hashing), nullptr, 0, sizeof(struct hash));
    MUST(failed == 0);

    /* The string's own final zero separates the tag from what follows. */
    hashing_add(hashing, span_of(tag, strlen(tag) + 1));
}

struct hash hashing_end(struct hashing *hashing)
{
    struct hash hash;
    int failed = crypto_generichash_blake2b_final(state_of(hashing), hash.b, sizeof(hash.b));
    MUST(failed == 0);
    return hash;
}

struct hash hash_tagged(const char *tag, const struct span *parts, size_t n_parts)
{
    UNCLEARED struct hashing hashing;

    hashing_start(&hashing, tag);
    for (size_t i = 0; i < n_parts; i++)
        hashing_add(&hashing, parts[i]);
    return hashing_end(&hashing);
}

/* Pages of watches travel in hex. libsodium's functions run in constant time, and take three times
 * as long as these tables. */
void hex_encode(const void *bytes, size_t size, char *out)
{
    const uint8_t *in = bytes;

    for (size_t i = 0; i < size; i++) {
        out[2 * i] = hex_digits[in[i] >> 4];
        out[2 * i + 1] = hex_digits[in[i] & 0x0f];
    }
    out[2 * size] = '\0';
}

/* Each digit's value plus one, and 0 for any other character. */
static const uint8_t hex_values[256] = {
    ['0'] = 1,  ['1'] = 2,  ['2'] = 3,  ['3'] = 4,  ['4'] = 5,  ['5'] = 6,  ['6'] = 7,  ['7'] = 8,
    ['8'] = 9,  ['9'] = 10, ['a'] = 11, ['b'] = 12, ['c'] = 13, ['d'] = 14, ['e'] = 15, ['f'] = 16,
    ['A'] = 11, ['B'] = 12, ['C'] = 13, ['D'] = 14, ['E'] = 15, ['F'] = 16,
};

/* Stops at the first character that is no digit, so a short text is never read
 * past its end. */
static bool is_hex_of(const uint8_t *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (hex_values[text[2 * i]] == 0 || hex_values[text[2 * i + 1]] == 0)
            return false;
    }
    return text[2 * size] == '\0';
}

bool hex_decode(const char *text, size_t size, void *ret_bytes)
{
    const uint8_t *in = (const uint8_t *)text;

    if (!is_hex_of(in, size))
        return false;

    uint8_t *out = ret_bytes;
    for (size_t i = 0; i < size; i++)
        out[i] = (uint8_t)(16 * (hex_values[in[2 * i]] - 1) + hex_values[in[2 * i + 1]] - 1);
    return true;
}

struct hash_text hash_to_text(const struct hash *hash)
{
    struct hash_text text;
    hex_encode(hash->b, sizeof(hash->b), text.text);
    return text;
}
