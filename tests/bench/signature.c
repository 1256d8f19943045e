/* signature: the CPU time of one signature check, in each way that a node has. */
#include <sodium.h>
#include <stdlib.h>
#include <time.h>

#include "common/platform/signature/sig_check.h"
#include "common/pure/base/must.h"
#include "common/pure/ed25519/ed25519.h"

constexpr unsigned KEYS = 64;
constexpr unsigned CHECKS = 2048;
constexpr unsigned ROUNDS = 5;
constexpr unsigned MESSAGE_BYTES = 78; /* as for a bundle */

struct work {
    enum field_path path;
    struct key keys[KEYS];
    uint8_t messages[CHECKS][MESSAGE_BYTES];
    struct sig sigs[CHECKS]; /* the keys sign in turn */
    struct ed25519_base base;
    enum ed25519_size size;
    struct ed25519_table *tables[KEYS];
};

static bool by_libsodium(struct work *work, unsigned i)
{
    return crypto_sign_verify_detached(work->sigs[i].b, work->messages[i], MESSAGE_BYTES,
                                       work->keys[i % KEYS].b) == 0;
}

static bool without_table(struct work *work, unsigned i)
{
    return ed25519_verify(work->path, &work->keys[i % KEYS],
                          span_of(work->messages[i], MESSAGE_BYTES), &work->sigs[i]);
}

static bool with_table(struct work *work, unsigned i)
{
    return ed25519_verify_by_table(&work->base, work->tables[i % KEYS],
                                   span_of(work->messages[i], MESSAGE_BYTES), &work->sigs[i]);
}

static bool build_table(struct work *work, unsigned i)
{
    return ed25519_table_init(work->path, &work->keys[i], work->size, work->tables[i]);
}

static double cpu_us(void)
{
    struct timespec now;

    MUST(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now) == 0);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

/* Prints the fastest round. */
static void measure(struct work *work, const char *name, bool (*run)(struct work *, unsigned),
                    unsigned n)
{
    double best_us = 0;

    for (unsigned round = 0; round < ROUNDS; round++) {
        const double start_us = cpu_us();
        for (unsigned i = 0; i < n; i++)
            MUST(run(work, i));
        const double took_us = (cpu_us() - start_us) / n;
        if (round == 0 || took_us < best_us)
            best_us = took_us;
    }
    printf("%-24s %7.1f us\n", name, best_us);
}

static void measure_tables(struct work *work, enum ed25519_size size, const char *name)
{
    work->size = size;
    for (unsigned i = 0; i < KEYS; i++) {
        work->tables[i] = aligned_alloc(alignof(struct ed25519_table), ed25519_table_bytes(size));
        MUST(work->tables[i] != nullptr);
    }
    printf("  a %s table\n", name);
    measure(work, "    building it", build_table, KEYS);
    measure(work, "    check with it", with_table, CHECKS);
    for (unsigned i = 0; i < KEYS; i++)
        free(work->tables[i]);
}

int main(void)
{
    static struct work work;
    static uint8_t secrets[KEYS][crypto_sign_SECRETKEYBYTES];

    MUST(sodium_init() >= 0);
    const double start_us = cpu_us();
    const enum field_path best = sig_check_start().path;
    printf("%-24s %7.1f us\n", "test at the start", cpu_us() - start_us);
    randombytes_buf(work.messages, sizeof(work.messages));
    for (unsigned i = 0; i < KEYS; i++)
        MUST(crypto_sign_keypair(work.keys[i].b, secrets[i]) == 0);
    for (unsigned i = 0; i < CHECKS; i++)
        MUST(crypto_sign_detached(work.sigs[i].b, nullptr, work.messages[i], MESSAGE_BYTES,
                                  secrets[i % KEYS]) == 0);
    measure(&work, "libsodium", by_libsodium, CHECKS);
    for (work.path = FIELD_PORTABLE; work.path <= best; work.path++) {
        printf("%s\n", work.path == FIELD_MULX ? "mulx" : "portable");
        ed25519_base_init(work.path, &work.base);
        measure(&work, "  check without a table", without_table, CHECKS);
        measure_tables(&work, ED25519_SMALL, "small");
        measure_tables(&work, ED25519_LARGE, "large");
    }
    return EXIT_SUCCESS;
}
