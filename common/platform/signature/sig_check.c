#include "common/platform/signature/sig_check.h"

#include <sodium.h>

#include "common/platform/signature/edge_cases.h"
#include "common/platform/signature/key_tables.h"
#include "common/pure/base/must.h"

#if FIELD_HAS_MULX
#include <cpuid.h>
#endif

/* A program that has made this many checks has spent as long on them as the test takes. */
constexpr unsigned CHECKS_BEFORE_TEST = 100;

static_assert(KEY_TABLES_LARGE_MAX > VALIDATORS_MAX, "actors have room beside the validators");

static struct key_tables tables;
static struct sig_check_setup setup;
static enum field_path best_path;
static pthread_once_t path_once = PTHREAD_ONCE_INIT, test_once = PTHREAD_ONCE_INIT;
static atomic_bool is_tested;
static _Atomic uint64_t n_with_table, n_without_table, n_overruled;

static bool libsodium_accepts(const struct key *key, struct span message, const struct sig *sig)
{
    return crypto_sign_verify_detached(sig->b, message.data, message.size, key->b) == 0;
}

/* ---- the start ---- */

static void find_best_path(void)
{
#if FIELD_HAS_MULX
    unsigned eax, features, ecx, edx;

    if (__get_cpuid_count(7, 0, &eax, &features, &ecx, &edx) != 0 && (features & bit_BMI2) != 0 &&
        (features & bit_ADX) != 0)
        best_path = FIELD_MULX;
#endif
}

enum field_path sig_check_best_path(void)
{
    MUST(pthread_once(&path_once, find_best_path) == 0);
    return best_path;
}

static const char *first_fault_of_libsodium(void)
{
    for (size_t i = 0; i < edge_cases_count(); i++) {
        const struct edge_case edge = edge_case_at(i);
        if (libsodium_accepts(&edge.key, edge.message, &edge.sig) != edge.is_valid)
            return edge.name;
    }
    return nullptr;
}

static bool is_table_right(const struct edge_case *edge)
{
    return key_tables_check(&tables, &edge->key, edge->message, &edge->sig) !=
           (edge->is_valid ? TABLE_INVALID : TABLE_VALID);
}

/* Borrows the process's tables, which nobody uses yet. A large one hides a small one. */
static bool passes_edge_cases(enum field_path path)
{
    bool passes = true;

    key_tables_init(&tables, &(struct key_tables_config){.path = path, .n_places = {1, 1}});
    for (size_t i = 0; i < edge_cases_count() && passes; i++) {
        const struct edge_case edge = edge_case_at(i);
        for (unsigned n = 0; n < KEY_TABLES_SMALL_EARNED; n++)
            key_tables_credit(&tables, &edge.key);
        passes = is_table_right(&edge);
    }
    for (size_t i = 0; i < edge_cases_count() && passes; i++) {
        const struct edge_case edge = edge_case_at(i);
        key_tables_pin(&tables, &edge.key, 1);
        passes = is_table_right(&edge) &&
                 ed25519_verify(path, &edge.key, edge.message, &edge.sig) == edge.is_valid;
    }
    key_tables_release(&tables);
    return passes;
}

static void run_test(void)
{
    struct key_tables_config config = {.path = sig_check_best_path(),
                                       .n_places = {[ED25519_SMALL] = KEY_TABLES_SMALL_MAX,
                                                    [ED25519_LARGE] = KEY_TABLES_LARGE_MAX}};

    MUST(sodium_init() >= 0);
    if (!passes_edge_cases(config.path)) {
        config.path = FIELD_PORTABLE;
        MUST(passes_edge_cases(FIELD_PORTABLE));
    }
    setup = (struct sig_check_setup){config.path, first_fault_of_libsodium()};
    randombytes_buf(config.seed, sizeof(config.seed));
    key_tables_init(&tables, &config);
    atomic_store(&is_tested, true);
}

struct sig_check_setup sig_check_start(void)
{
    MUST(pthread_once(&test_once, run_test) == 0);
    return setup;
}

void sig_check_pin(const struct key *keys, uint32_t n)
{
    (void)sig_check_start();
    key_tables_pin(&tables, keys, n);
}

/* ---- checks ---- */

static void count(_Atomic uint64_t *counter)
{
    atomic_fetch_add_explicit(counter, 1, memory_order_relaxed);
}

static bool is_accepted_before_test(const struct key *key, struct span message,
                                    const struct sig *sig)
{
    return !atomic_load(&is_tested) && atomic_load(&n_without_table) < CHECKS_BEFORE_TEST &&
           ed25519_verify(sig_check_best_path(), key, message, sig);
}

static bool check_without_table(const struct key *key, struct span message, const struct sig *sig)
{
    bool is_valid = setup.libsodium_fault == nullptr
                        ? libsodium_accepts(key, message, sig)
                        : ed25519_verify(setup.path, key, message, sig);

    count(&n_without_table);
    if (is_valid)
        key_tables_credit(&tables, key);
    return is_valid;
}

bool sig_check_ed25519(const struct key *key, struct span message, const struct sig *sig)
{
    if (is_accepted_before_test(key, message, sig)) {
        count(&n_without_table);
        return true;
    }
    (void)sig_check_start();
    enum table_verdict verdict = key_tables_check(&tables, key, message, sig);
    if (verdict == TABLE_MISSING)
        return check_without_table(key, message, sig);
    count(&n_with_table);
    if (verdict == TABLE_VALID)
        return true;
    if (setup.libsodium_fault != nullptr || !libsodium_accepts(key, message, sig))
        return false;
    count(&n_overruled);
    return true;
}

struct sig_check_counts sig_check_count(void)
{
    return (struct sig_check_counts){
        .with_table = atomic_load(&n_with_table),
        .without_table = atomic_load(&n_without_table),
        .overruled = atomic_load(&n_overruled),
        .tables = atomic_load(&is_tested) ? key_tables_count(&tables, ED25519_SMALL) +
                                                key_tables_count(&tables, ED25519_LARGE)
                                          : 0,
    };
}
