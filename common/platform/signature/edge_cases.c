#include "common/platform/signature/edge_cases.h"

#include <sodium.h>

#include "common/pure/base/must.h"

/* [a]B for some a, and the same plus a point of order 8. */
#define ORDINARY_KEY "2e3e4b4bbf638db481cca9de0251c23933f71d5c4953c063671717c8cf2a2455"
#define MIXED_KEY "4f8cc6338d183b44b2a8b70eebb45400ef1cb5a8209070a4fb8a96d8be9a96b3"

/* Each has S = r + k a. Its message is the first number whose k has the wanted effect on the parts
 * of small order. */
static const struct row {
    const char *name;
    bool is_valid;
    const char *message, *key, *sig;
} rows[] = {
    {"an ordinary signature", true, "0", ORDINARY_KEY,
     "4669bbae1196961fa9b9c57e88788e60d4d38b911c5ed967e07d6a7e71f3dceb"
     "b381c98f179ab64c5e9a3f677007b5d40678c5a4d3d4c4b776be078bb243380d"},
    {"S plus L", false, "0", ORDINARY_KEY,
     "5506f430a30c2afd35aa402d6fc518a065dbef9ade7b93c514a48f6363bd77d3"
     "e1e668b04a35519e79cdf9a1f2fce6161ea307561e838402afcd77727946d113"},
    {"S plus 8 L", false, "0", ORDINARY_KEY,
     "06fb9eef33756185c0f1139bddbf7947824ce028f7eb44089fc6ae9e3adfaaee"
     "c500cd7ee1371df8fa4203377b4bf0ac746bc12688eb5f47e5b14bbd938e5188"},
    {"R off by a point of order 2", false, "0", ORDINARY_KEY,
     "2e083e163b2d65d82611267be02ffcea2e26df230b53b4bd9c9e23f6d2b1c2e8"
     "b3700e2c7e523d96eb496903d1305977ccfea0672d20ca693a7aec96ffc76102"},
    {"R off by a point of order 4", false, "0", ORDINARY_KEY,
     "a0fad69d742bbe2ba1f6b33793e5369169854b7eee2daa69829dd74351739917"
     "4660b4b6dd0996fbc8bf398e545ade9b0c8e19f7186d04e4b5d119d7998a7601"},
    {"R off by a point of order 8", false, "0", ORDINARY_KEY,
     "2cb49820cbb602fcbfac77e6c9de4bbbb214285b84121ce80798812c3e71080e"
     "f72ad6d79c5887c8baef40c5afc5a9c209bd8a9341d2ffebd2e3918a6b254f05"},
    {"R neutral", false, "0", ORDINARY_KEY,
     "0100000000000000000000000000000000000000000000000000000000000000"
     "f0004388793d824bfa270385c8ce404d24c72e114f7e8fcedd7a55ed08985b0c"},
    {"R neutral, with a sign", false, "0", ORDINARY_KEY,
     "0100000000000000000000000000000000000000000000000000000000000080"
     "e1721a32bbacf0ddce29822e54e729af61d35223b13393df522b7f77e2eea802"},
    {"R neutral, with y above p", false, "0", ORDINARY_KEY,
     "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f"
     "d6425bdec3ad487ec82f38fcea13887420bf52a8ee97d8631f2356c72f5f170a"},
    {"a key of mixed order", true, "13", MIXED_KEY,
     "68d3fcaef5f07decc9f04b7208a8703646ec5116a5c0a0270f2efb14787d5295"
     "9728c79b8af08cdbff952c663c795d561ffe9957adf9467772f3779da7a6cc0d"},
    {"key and R of mixed order", true, "20", MIXED_KEY,
     "30b85c12f4a7e21cd14ebc72e7c01d46959844fba6e53bbd2ba5d2376e35b720"
     "b7d1aa7990e938f5ea23e4d7027a18a638e25a557e7361d4ed16d8761e676105"},
    {"a key of mixed order, valid only with the cofactor", false, "0", MIXED_KEY,
     "bdc64fe34ed57a1e76bc2152240477489f29a9170fd2236c8cd6ab5b383d5b53"
     "2d61bc93aa9a2e1b66509c7ae16d012600ca952c8f1cffaf8c20ebafb18fbf0e"},
    {"R of order 8", false, "0", MIXED_KEY,
     "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a"
     "85c8c96d41af64a40ab7698d32572791fea18efd1760c953a35fc6f506e3ee09"},
    {"a neutral key", false, "0",
     "0100000000000000000000000000000000000000000000000000000000000000",
     "4c017692a304b2b1415e376324b95ccf170ec30a4fc6bc3c293f26603847bf8c"
     "8be3702e2310e751f65c92279471ff027929a9757fedff69e652caed88b77b0e"},
    {"a key of order 2", false, "4",
     "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
     "fe0bac0b56d47aacbdf8d519bd5c62add7e11f33f7646745a53464614549c586"
     "44f146fe036aba78e7074fba49c9d7744de6fa76df728a750e48bc84c0bc450e"},
    {"a key of order 8", false, "5",
     "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
     "898159f44522f579ec570e32e71722cf9e94771faa557a48cb09173df96d7688"
     "50ea3000fddcf49cac04c3752d041f46229cbf3e233564208ebe75d60e0e6607"},
    {"a neutral key, with a sign", false, "0",
     "0100000000000000000000000000000000000000000000000000000000000080",
     "e17228d8836c75170ac64d7069449805151010f173c4f4bb6c79f8bdbb2ce9bd"
     "42da2ee3da8680eb222f3d46a378edcea192db194e9710d32933e02ce6dbc004"},
    {"a neutral key, with y above p", false, "0",
     "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
     "2e8bfd345af60730d32fb0dc6ee87ad27f82b54ce0c0b8328cfa4c1eabdb9fad"
     "f6685ac4857a7c50a856ca2ce365b5434dcf85a993d90bf769041cd7c1667602"},
};

size_t edge_cases_count(void)
{
    return N_ELEMENTS(rows);
}

static void read_hex(const char *hex, uint8_t *ret_bytes, size_t size)
{
    MUST(strlen(hex) == 2 * size &&
         sodium_hex2bin(ret_bytes, size, hex, 2 * size, nullptr, nullptr, nullptr) == 0);
}

struct edge_case edge_case_at(size_t i)
{
    MUST(i < N_ELEMENTS(rows));
    const struct row *row = &rows[i];
    struct edge_case edge = {.name = row->name,
                             .is_valid = row->is_valid,
                             .message = span_of(row->message, strlen(row->message))};

    read_hex(row->key, edge.key.b, sizeof(edge.key.b));
    read_hex(row->sig, edge.sig.b, sizeof(edge.sig.b));
    return edge;
}
