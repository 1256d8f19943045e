/*
 * differential - common/pure/ed25519 beside OpenSSL's big numbers and libsodium. Each kind of case
 * runs on every path that the processor has, and stops the program at the first difference.
 */
#ifndef APM2_TESTS_DIFFERENTIAL_H
#define APM2_TESTS_DIFFERENTIAL_H

#include <openssl/bn.h>

#include "common/pure/ed25519/ed25519.h"
#include "tests/signature/forge.h"

#define PATHS_MAX 2u

struct trial {
    struct forge forge;
    uint64_t seed, number; /* of the case within its kind */
    const char *kind;
    unsigned n_paths; /* enum field_path counts from 0 */
    uint64_t n_accepted;

    BN_CTX *context;
    BIGNUM *prime, *a, *b, *result;

    struct ed25519_base bases[PATHS_MAX];
    struct ed25519_table *tables[PATHS_MAX][ED25519_SIZES];
    struct forged_point key; /* whose tables those are, if it can have any */
    bool has_tables;
};

#define EXPECT(trial, condition) ((condition) ? (void)0 : trial_fail(trial, #condition))
[[noreturn]] void trial_fail(const struct trial *trial, const char *condition);

/* Often near a power of two, p or 2p, or made of limbs that make carries run far. */
struct field awkward_field(struct forge *forge);

void arithmetic_case(struct trial *trial);
void inversion_case(struct trial *trial);
void screening_case(struct trial *trial);
void point_case(struct trial *trial);
void scalar_case(struct trial *trial);
void signature_case(struct trial *trial);

#endif
