#include "common/platform/keys/consent.h"

#include <sodium.h>
#include <stdio.h>

#include "common/platform/keys/pem.h"
#include "common/platform/keys/ssh_agent.h"
#include "common/pure/base/must.h"

#define LABEL "APM2 CONSENT"
#define BYTES_MAX (sizeof(struct sig) + JOINT_NAME_MAX)
constexpr int LINE_CHARACTERS = 64;

enum apm_err consent_give(const struct sign_pair *pair, const struct hash *chain, const char *space,
                          struct consent *consent, struct error_detail *ret_detail)
{
    const struct joint_consent terms = {*chain, span_of(space, strlen(space)),
                                        joint_name_span(&consent->member)};
    uint8_t statement[JOINT_CONSENT_BYTES];

    joint_consent_statement(&terms, statement);
    return sign_pair_sign(pair, span_of(statement, sizeof(statement)), &consent->signature,
                          ret_detail);
}

struct consent consent_sign(const struct sign_pair *pair, const struct hash *chain,
                            const char *space, const struct joint_name *member)
{
    struct consent consent = {.member = *member};

    MUST(sign_pair_has_secret(pair) &&
         consent_give(pair, chain, space, &consent, nullptr) == APM_OK);
    return consent;
}

bool consent_is_for(const struct consent *consent, const struct key *key, const struct hash *chain,
                    const char *space)
{
    const struct joint_consent terms = {*chain, span_of(space, strlen(space)),
                                        joint_name_span(&consent->member)};

    return joint_name_is_set(&consent->member) &&
           joint_consent_verify(&terms, key, &consent->signature);
}

bool consent_read(struct span text, struct consent *ret_consent)
{
    const uint32_t n_blocks = pem_count(text, LABEL);
    struct consent consent = {.member = {""}};
    uint8_t bytes[BYTES_MAX];
    const size_t size = n_blocks == 1 ? pem_decode(text, LABEL, bytes, sizeof(bytes)) : 0;

    if (size > sizeof(struct sig)) {
        memcpy(consent.signature.b, bytes, sizeof(struct sig));
        consent.member =
            joint_name_of(span_of(bytes + sizeof(struct sig), size - sizeof(struct sig)));
    }
    if (n_blocks > 0 && !joint_name_is_set(&consent.member))
        return false;
    *ret_consent = consent;
    return true;
}

void consent_write(const struct consent *consent, char out[CONSENT_TEXT_BYTES])
{
    const struct span name = joint_name_span(&consent->member);
    uint8_t bytes[BYTES_MAX];
    char lines[2 * LINE_CHARACTERS + 1];

    memcpy(bytes, consent->signature.b, sizeof(struct sig));
    memcpy(bytes + sizeof(struct sig), name.data, name.size);
    (void)sodium_bin2base64(lines, sizeof(lines), bytes, sizeof(struct sig) + name.size,
                            sodium_base64_VARIANT_ORIGINAL);
    (void)snprintf(out, CONSENT_TEXT_BYTES,
                   "-----BEGIN " LABEL "-----\n%.*s\n%s\n-----END " LABEL "-----\n",
                   LINE_CHARACTERS, lines, lines + LINE_CHARACTERS);
}
