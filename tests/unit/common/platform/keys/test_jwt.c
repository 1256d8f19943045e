/* The rules of docs/reference/oidc.md for a token's form, kind, times and signature, and for keys.
 */
#include <stdio.h>

#include "common/platform/keys/issuer_key.h"
#include "common/platform/keys/jwt.h"
#include "tests/support/token_maker.h"
#include "tests/support/unit.h"

constexpr unsigned NOW_MS = 1000000;
#define CLAIMS(more) "{\"iss\":\"i\",\"sub\":\"s\",\"exp\":2000" more "}"
#define HEADER(more) "{\"alg\":\"EdDSA\"" more "}"

static EVP_PKEY *pair;
static json_t *key;

static void set_up(void)
{
    pair = made_key("Ed25519", "k", &key);
}

static void tear_down(void)
{
    EVP_PKEY_free(pair);
    json_decref(key);
}

static void use_key(const char *kind)
{
    tear_down();
    pair = made_key(kind, "k", &key);
}

/* Takes the reference of the list of keys. */
static enum jwt_verdict judge_with(json_t *listed, const char *token)
{
    json_t *set = json_pack("{s:o*}", "keys", listed), *keys = issuer_keys_of(set);
    struct jwt jwt;

    enum jwt_verdict verdict = jwt_read(span_of_text(token), NOW_MS, &jwt);
    if (verdict == JWT_GOOD)
        verdict = jwt_verify(&jwt, keys);
    jwt_release(&jwt);
    json_decref(keys);
    json_decref(set);
    return verdict;
}

static enum jwt_verdict judge(const char *token)
{
    return judge_with(json_pack("[O]", key), token);
}

static const char *token_by(const char *algorithm, const char *named)
{
    char header[64];

    (void)snprintf(header, sizeof(header), "{\"alg\":\"%s\"}", named);
    return made_token(pair, algorithm, header, CLAIMS(""));
}

static const struct {
    enum jwt_verdict verdict;
    const char *header, *claims;
} tokens[] = {
    {JWT_GOOD, HEADER(",\"kid\":\"k\",\"typ\":\"JWT\""), CLAIMS(",\"typ\":\"ID\"")},
    {JWT_GOOD, HEADER(",\"typ\":\"jose\""), CLAIMS(",\"typ\":\"Bearer\"")},
    {JWT_GOOD, HEADER(",\"typ\":\"Application/AT+JWT\""), CLAIMS(",\"events\":{\"party\":1}")},
    {JWT_GOOD, HEADER(""), CLAIMS(",\"events\":[\"a:b\"],\"n\":1e999,\"n\":\"\\u0000\"")},
    {JWT_GOOD, HEADER(""), CLAIMS(",\"nbf\":1060")},
    {JWT_GOOD, HEADER(""), CLAIMS(",\"nbf\":-5")},
    {JWT_GOOD, HEADER(""), "{\"iss\":\"i\",\"sub\":\"s\",\"exp\":1000.5}"},
    {JWT_GOOD, HEADER(""), "{\"iss\":\"i\",\"sub\":\"s\",\"exp\":999999999999}"},
    {JWT_NOT_JSON, "[]", CLAIMS("")},
    {JWT_NOT_JSON, HEADER(""), CLAIMS(",")},
    {JWT_ENCRYPTED, "{\"alg\":\"dir\",\"enc\":\"A256GCM\"}", ""},
    {JWT_UNSIGNED, "{\"alg\":\"none\"}", CLAIMS("")},
    {JWT_OTHER_ALGORITHM, "{\"alg\":\"HS256\"}", CLAIMS("")},
    {JWT_OTHER_ALGORITHM, "{\"alg\":\"eddsa\"}", CLAIMS("")},
    {JWT_OTHER_ALGORITHM, HEADER(",\"alg\":\"EdDSA\""), CLAIMS("")},
    {JWT_CRITICAL, HEADER(",\"crit\":[\"b64\"]"), CLAIMS("")},
    {JWT_GOOD, HEADER(",\"typ\":\"Bearer\""), CLAIMS("")},
    {JWT_OTHER_TYPE, HEADER(",\"typ\":\"refresh\""), CLAIMS("")},
    {JWT_OTHER_TYPE, HEADER(",\"typ\":\"logout+jwt\""), CLAIMS("")},
    {JWT_OTHER_TYPE, HEADER(",\"typ\":\"application/secevent+jwt\""), CLAIMS("")},
    {JWT_OTHER_TYPE, HEADER(",\"typ\":\"dpop+jwt\""), CLAIMS("")},
    {JWT_OTHER_TYPE, HEADER(",\"typ\":\"logout+jwt\",\"typ\":\"JWT\""), CLAIMS("")},
    {JWT_OTHER_TYPE, HEADER(""), CLAIMS(",\"typ\":\"Refresh\"")},
    {JWT_EVENT, HEADER(""),
     CLAIMS(",\"events\":{\"a\":1,\"http://schemas.openid.net/event/backchannel-logout\":{}}")},
    {JWT_INCOMPLETE, HEADER(""), "{\"sub\":\"s\",\"exp\":2000}"},
    {JWT_INCOMPLETE, HEADER(""), "{\"iss\":\"i\",\"exp\":2000}"},
    {JWT_INCOMPLETE, HEADER(""), "{\"iss\":\"i\",\"sub\":\"s\",\"exp\":\"2000\"}"},
    {JWT_INCOMPLETE, HEADER(""), "{\"iss\":\"i\",\"sub\":\"s\\u0000x\",\"exp\":2000}"},
    {JWT_INCOMPLETE, HEADER(""), CLAIMS(",\"sub\":\"t\"")},
    {JWT_ENDLESS, HEADER(""), "{\"iss\":\"i\",\"sub\":\"s\",\"exp\":1000000000000}"},
    {JWT_ENDLESS, HEADER(""), CLAIMS(",\"nbf\":\"1\"")},
    {JWT_EXPIRED, HEADER(""), "{\"iss\":\"i\",\"sub\":\"s\",\"exp\":1000}"},
    {JWT_EXPIRED, HEADER(""), "{\"iss\":\"i\",\"sub\":\"s\",\"exp\":-1}"},
    {JWT_EARLY, HEADER(""), CLAIMS(",\"nbf\":1061")},
    {JWT_EARLY, HEADER(""), CLAIMS(",\"nbf\":1e300")},
    {JWT_UNKNOWN_KEY, HEADER(",\"kid\":\"other\""), CLAIMS("")},
    {JWT_UNKNOWN_KEY, "{\"alg\":\"Ed448\"}", CLAIMS("")},
    {JWT_UNKNOWN_KEY, "{\"alg\":\"RS256\"}", CLAIMS("")},
};

START_TEST(a_token_gets_its_verdict)
{
    ck_assert_str_eq(
        jwt_verdict_text(judge(made_token(pair, "EdDSA", tokens[_i].header, tokens[_i].claims))),
        jwt_verdict_text(tokens[_i].verdict));
}
END_TEST

START_TEST(a_token_has_three_parts_in_base64)
{
    static const char *const malformed[] = {
        "",           "e30",        "e30.e30",       "e3*.e30.AA",
        "e30.e3*.AA", "e30.e30.A*", "e30.e30.AA.AA", "e30=.e30.AA"};

    for (size_t i = 0; i < N_ELEMENTS(malformed); i++)
        ck_assert_msg(judge(malformed[i]) == JWT_MALFORMED, "%s", malformed[i]);
    ck_assert_int_eq(judge("e30.e30."), JWT_UNSIGNED);
    ck_assert_int_eq(judge_with(nullptr, token_by("EdDSA", "EdDSA")), JWT_NO_KEYS);
}
END_TEST

START_TEST(the_limits_are_exact)
{
    static char claims[10000];
    bool has_met_limit = false;

    for (int size = 1024; size <= 1025; size++) {
        (void)snprintf(claims, sizeof(claims), "{\"iss\":\"i\",\"exp\":2000,\"sub\":\"%*s\"}", size,
                       "");
        ck_assert_int_eq(judge(made_token(pair, "EdDSA", HEADER(""), claims)),
                         size == 1024 ? JWT_GOOD : JWT_INCOMPLETE);
    }
    for (int size = 9090; size < 9110; size++) {
        (void)snprintf(claims, sizeof(claims), CLAIMS("%*s"), size, "");
        const char *token = made_token(pair, "EdDSA", HEADER(""), claims);
        ck_assert_int_eq(judge(token), strlen(token) <= 12288 ? JWT_GOOD : JWT_TOO_LARGE);
        has_met_limit |= strlen(token) == 12288;
    }
    ck_assert(has_met_limit);
}
END_TEST

static const char *const algorithms[][2] = {
    {"RS256", "RSA"},      {"RS384", "RSA"},   {"RS512", "RSA"},     {"PS256", "RSA"},
    {"PS384", "RSA"},      {"PS512", "RSA"},   {"ES256", "P-256"},   {"ES384", "P-384"},
    {"ES512", "P-521"},    {"EdDSA", "Ed448"}, {"EdDSA", "Ed25519"}, {"Ed448", "Ed448"},
    {"Ed25519", "Ed25519"}};

START_TEST(each_algorithm_verifies_only_its_own_signatures)
{
    const char *algorithm = algorithms[_i][0];
    char token[1024];

    use_key(algorithms[_i][1]);
    const int size = snprintf(token, sizeof(token), "%s", token_by(algorithm, algorithm));
    ck_assert_int_eq(judge(token), JWT_GOOD);
    token[size - 9] = token[size - 9] == 'A' ? 'B' : 'A';
    ck_assert_int_eq(judge(token), JWT_BAD_SIGNATURE);
    for (size_t i = 0; i < N_ELEMENTS(algorithms); i++)
        if (strcmp(algorithms[i][0], algorithm) != 0 && algorithm[1] == 'S')
            ck_assert_int_eq(judge(token_by(algorithm, algorithms[i][0])),
                             _i < 6 && i < 6 ? JWT_BAD_SIGNATURE : JWT_UNKNOWN_KEY);
    (void)json_object_set_new(key, "alg", json_string(algorithm));
    ck_assert_int_eq(judge(token_by(algorithm, algorithm)), JWT_GOOD);
    (void)json_object_set_new(key, "alg", json_string(_i == 0 ? "PS256" : "RS256"));
    ck_assert_int_eq(judge(token_by(algorithm, algorithm)), JWT_UNKNOWN_KEY);
}
END_TEST

START_TEST(an_ecdsa_signature_has_nothing_behind_it)
{
    char token[1024];

    use_key("P-384");
    (void)snprintf(token, sizeof(token), "%sAAAA", token_by("ES384", "ES384"));
    ck_assert_int_eq(judge(token), JWT_BAD_SIGNATURE);
}
END_TEST

/* Whether the key counts after these members have been set. It takes their reference. */
static bool counts_with(json_t *members)
{
    json_t *changed = json_deep_copy(key), *set = json_pack("{s:[o]}", "keys", changed);

    ck_assert_int_eq(json_object_update_new(changed, members), 0);
    json_t *keys = issuer_keys_of(set);
    const bool counts = json_array_size(keys) == 1;
    ck_assert_ptr_null(json_object_get(json_array_get(keys, 0), "d"));
    json_decref(keys);
    json_decref(set);
    return counts;
}

START_TEST(a_key_counts_only_for_its_purpose)
{
    static const char *const good[] = {"{\"d\":\"secret\"}", "{\"use\":\"sig\"}",
                                       "{\"use\":\"jwt-svid\"}",
                                       "{\"key_ops\":[\"sign\",\"verify\",\"x\"]}"};
    static const char *const bad[] = {"{\"use\":\"enc\"}",
                                      "{\"use\":\"x509-svid\"}",
                                      "{\"use\":1}",
                                      "{\"key_ops\":[]}",
                                      "{\"key_ops\":\"verify\"}",
                                      "{\"use\":\"sig\",\"key_ops\":[\"encrypt\",\"wrapKey\"]}",
                                      "{\"alg\":\"ECDH-ES\"}",
                                      "{\"use\":\"enc\",\"key_ops\":[\"verify\"]}",
                                      "{\"crv\":\"X25519\"}",
                                      "{\"crv\":\"Ed448\"}",
                                      "{\"kty\":\"oct\"}",
                                      "{\"x\":\"*\"}"};

    for (size_t i = 0; i < N_ELEMENTS(good); i++)
        ck_assert_msg(counts_with(json_loads(good[i], 0, nullptr)), "%s", good[i]);
    for (size_t i = 0; i < N_ELEMENTS(bad); i++)
        ck_assert_msg(!counts_with(json_loads(bad[i], 0, nullptr)), "%s", bad[i]);
}
END_TEST

static bool counts_with_number(const char *name, size_t n_zeros, size_t size)
{
    uint8_t bytes[1100] = {0};
    json_t *members = json_object();

    memset(bytes + n_zeros, 0xc1, size);
    made_set(members, name, span_of(bytes, n_zeros + size));
    return counts_with(members);
}

static bool counts_with_modulus_from(uint8_t first_byte)
{
    json_t *members = json_object();
    uint8_t bytes[256];

    memset(bytes, 0xc1, sizeof(bytes));
    bytes[0] = first_byte;
    made_set(members, "n", span_of(bytes, sizeof(bytes)));
    return counts_with(members);
}

START_TEST(a_key_is_neither_weak_nor_costly)
{
    use_key("RSA");
    ck_assert(counts_with_number("n", 0, 256) && counts_with_number("n", 1, 1024));
    ck_assert(!counts_with_number("n", 1, 255) && !counts_with_number("n", 0, 1025));
    ck_assert(counts_with_modulus_from(0x80) && !counts_with_modulus_from(0x7f));
    ck_assert(counts_with_number("e", 0, 1) && counts_with_number("e", 0, 8));
    ck_assert(!counts_with_number("e", 1, 0) && !counts_with_number("e", 0, 9));
    ck_assert(!counts_with(json_pack("{s:s}", "e", "AQ")));
    ck_assert(!counts_with(json_pack("{s:s}", "e", "AQAB*")));
    use_key("P-256");
    ck_assert(!counts_with_number("x", 0, 32) && !counts_with_number("x", 0, 33));
    ck_assert(!counts_with_number("y", 0, 0));
}
END_TEST

/* The right key comes after so many others. */
static json_t *keys_before(int n, const char *id)
{
    json_t *listed = json_array(), *other = nullptr;

    EVP_PKEY_free(made_key("Ed25519", id, &other));
    while (n-- > 0)
        (void)json_array_append(listed, other);
    (void)json_array_append(listed, key);
    json_decref(other);
    return listed;
}

START_TEST(few_keys_are_tried)
{
    const char *token = token_by("EdDSA", "EdDSA");

    ck_assert_int_eq(judge_with(keys_before(7, "other"), token), JWT_GOOD);
    ck_assert_int_eq(judge_with(keys_before(8, "other"), token), JWT_UNNAMED_KEY);
    token = made_token(pair, "EdDSA", HEADER(",\"kid\":\"k\""), CLAIMS(""));
    ck_assert_int_eq(judge_with(keys_before(99, "other"), token), JWT_GOOD);
    ck_assert_int_eq(judge_with(keys_before(100, "other"), token), JWT_NO_KEYS);
    (void)json_object_del(key, "kid");
    ck_assert_int_eq(judge(token), JWT_GOOD);
}
END_TEST

UNIT_MAIN("jwt", set_up, tear_down, {
    tcase_add_loop_test(tc, a_token_gets_its_verdict, 0, N_ELEMENTS(tokens));
    tcase_add_test(tc, a_token_has_three_parts_in_base64);
    tcase_add_test(tc, the_limits_are_exact);
    tcase_add_loop_test(tc, each_algorithm_verifies_only_its_own_signatures, 0,
                        N_ELEMENTS(algorithms));
    tcase_add_test(tc, an_ecdsa_signature_has_nothing_behind_it);
    tcase_add_test(tc, a_key_counts_only_for_its_purpose);
    tcase_add_test(tc, a_key_is_neither_weak_nor_costly);
    tcase_add_test(tc, few_keys_are_tried);
})
