/* Random bytes from the running job's stream, and cheap signatures. Replaces sig_check.c. */
#include <sodium.h>

#include "common/platform/signature/sig_check.h"
#include "common/pure/cert/cert.h"
#include "tests/support/fake_sig.h"
#include "tests/whole/system/job.h"
#include "tests/whole/system/wrap.h"

static const char *name_of_source(void)
{
    return "seed";
}

static uint32_t random_word(void)
{
    return (uint32_t)rng_next(&this_job->chance.bytes);
}

static void random_bytes(void *ret_bytes, size_t size)
{
    for (size_t i = 0; i < size; i++)
        ((uint8_t *)ret_bytes)[i] = (uint8_t)random_word();
}

void crypto_use_chance(void)
{
    static randombytes_implementation source = {
        .implementation_name = name_of_source, .random = random_word, .buf = random_bytes};

    MUST(sodium_init() >= 0 && randombytes_set_implementation(&source) == 0);
}

WRAP(int, crypto_sign_detached, struct sig *ret_sig, unsigned long long *ret_size,
     const uint8_t *message, unsigned long long size, const uint8_t *secret)
{
    *ret_sig =
        fake_sign((const struct key *)(secret + crypto_sign_SEEDBYTES), span_of(message, size));
    return 0;
}

bool sig_check_ed25519(const struct key *key, struct span message, const struct sig *sig)
{
    return fake_check(key, message, sig);
}

struct sig_check_setup sig_check_start(void)
{
    return (struct sig_check_setup){.libsodium_fault = nullptr};
}

void sig_check_pin(const struct key *keys, uint32_t n)
{
}

struct sig_check_counts sig_check_count(void)
{
    return (struct sig_check_counts){.tables = 0};
}

/* libsodium's takes constant time, which is long for a journal. */
WRAP(int, sodium_is_zero, const uint8_t *bytes, size_t size)
{
    return size == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0);
}
