#include "common/pure/event/joint.h"

#include "common/pure/base/hash.h"
#include "common/pure/cert/cert.h"

#define EIGHT_BYTES 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff
const struct key joint_root_key = {{EIGHT_BYTES, EIGHT_BYTES, EIGHT_BYTES, EIGHT_BYTES}};

static bool is_name_character(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
}

struct joint_name joint_name_of(struct span text)
{
    struct joint_name name = {""};

    if (text.size > JOINT_NAME_MAX ||
        span_eq(text, span_of(JOINT_ROOT_TEXT, strlen(JOINT_ROOT_TEXT))))
        return name;
    for (size_t i = 0; i < text.size; i++) {
        if (!is_name_character(text.data[i]))
            return (struct joint_name){""};
        name.text[i] = (char)text.data[i];
    }
    return name;
}

struct joint_name joint_name_in_id(struct span id, char separator)
{
    const uint8_t *end =
        id.size > 0 && id.data[0] == JOINT_ID_MARK ? memchr(id.data, separator, id.size) : nullptr;

    if (end == nullptr)
        return (struct joint_name){""};
    return joint_name_of(span_of(id.data + 1, (size_t)(end - id.data) - 1));
}

void joint_consent_statement(const struct joint_consent *consent,
                             uint8_t ret_bytes[JOINT_CONSENT_BYTES])
{
    const struct hash parts[] = {consent->chain, hash_bytes(consent->space),
                                 hash_bytes(consent->member)};

    memcpy(ret_bytes, JOINT_CONSENT_TAG, sizeof(JOINT_CONSENT_TAG));
    memcpy(ret_bytes + sizeof(JOINT_CONSENT_TAG), parts, sizeof(parts));
}

bool joint_consent_verify(const struct joint_consent *consent, const struct key *key,
                          const struct sig *signature)
{
    uint8_t statement[JOINT_CONSENT_BYTES];

    joint_consent_statement(consent, statement);
    return sig_check_ed25519(key, span_of(statement, sizeof(statement)), signature);
}
