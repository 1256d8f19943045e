/* The PEM text of a private or a public key. */
#include "common/platform/keys/key_text.h"
#include "common/platform/keys/pkcs8.h"
#include "tests/fuzz/fuzz.h"

static void check_public(struct span input)
{
    struct key key, again;
    char text[PEM_SHORT_BYTES_MAX];

    if (!key_text_read_public(input, &key))
        return;
    size_t size = key_text_write_public(&key, text);
    MUST(key_text_read_public(span_of(text, size), &again) && key_eq(&key, &again));
}

static void run(struct span input)
{
    struct pkcs8_key key, again;
    char text[PKCS8_PEM_BYTES_MAX];

    check_public(input);
    if (!pkcs8_decode(input, &key))
        return;
    size_t size = pkcs8_encode(&key, text);
    MUST(size <= sizeof(text));
    MUST(pkcs8_decode(span_of(text, size), &again));
    MUST(again.kind == key.kind && memcmp(again.secret, key.secret, sizeof(key.secret)) == 0);
}

const struct fuzz_target fuzz_target = {.run = run};
