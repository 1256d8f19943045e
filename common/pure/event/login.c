#include "common/pure/event/login.h"

#include "common/pure/base/hash.h"
#include "common/pure/cert/cert.h"

#define MARK_BYTES (sizeof(LOGIN_ID_MARK) - 1)
constexpr unsigned TAIL_HASH_BYTES = 16;
constexpr unsigned TAIL_BYTES = 2 + 2 * TAIL_HASH_BYTES;

struct login_id login_id_of(const struct key *key)
{
    struct login_id id = {LOGIN_ID_MARK};

    hex_encode(key->b, LOGIN_ID_KEY_BYTES, id.text + MARK_BYTES);
    return id;
}

struct login_id login_part_id(const struct key *key, uint32_t part)
{
    struct login_id id = login_id_of(key);
    char *end = id.text + MARK_BYTES + 2 * LOGIN_ID_KEY_BYTES;

    if (part > 0) {
        end[0] = '.';
        end[1] = (char)('0' + part);
    }
    return id;
}

uint32_t login_part_of(const struct key *key, struct span id)
{
    for (uint32_t part = 0; part < LOGIN_PARTS_MAX; part++) {
        const struct login_id own = login_part_id(key, part);
        if (span_eq(id, span_of_text(own.text)))
            return part;
    }
    return LOGIN_PARTS_MAX;
}

bool login_id_is_reserved(struct span id)
{
    return id.size >= MARK_BYTES && memcmp(id.data, LOGIN_ID_MARK, MARK_BYTES) == 0;
}

static void write_tail(struct span subject, char tail[TAIL_BYTES + 1])
{
    const struct hash hash = hash_bytes(subject);

    tail[0] = tail[1] = '%';
    hex_encode(hash.b, TAIL_HASH_BYTES, tail + 2);
}

struct login_identity login_identity_of(struct span subject)
{
    struct login_identity identity = {""};
    size_t size = 0, tail_at = 0;

    for (size_t i = 0; i < subject.size; i++) {
        const uint8_t byte = subject.data[i];
        const bool is_escaped = byte < ' ' || byte == '(' || byte == ')' || byte == '%';
        const bool begins_character = (byte & 0xc0) != 0x80;
        if (begins_character && size + TAIL_BYTES <= EVENT_LOGIN_MAX)
            tail_at = size;
        if (size + (is_escaped ? 3 : 1) > EVENT_LOGIN_MAX) {
            write_tail(subject, identity.text + tail_at);
            break;
        }
        identity.text[size++] = (char)(is_escaped ? '%' : byte);
        if (is_escaped) {
            hex_encode(&byte, 1, identity.text + size);
            size += 2;
        }
    }
    return identity;
}

void login_consent_statement(const struct login_consent *consent,
                             uint8_t ret_bytes[LOGIN_CONSENT_BYTES])
{
    const struct hash parts[] = {
        consent->place.chain, hash_bytes(consent->place.space), hash_bytes(consent->place.member),
        hash_bytes(span_of(consent->voucher.b, sizeof(struct key))), hash_bytes(consent->identity)};

    memcpy(ret_bytes, LOGIN_CONSENT_TAG, sizeof(LOGIN_CONSENT_TAG));
    memcpy(ret_bytes + sizeof(LOGIN_CONSENT_TAG), parts, sizeof(parts));
}

bool login_consent_verify(const struct login_consent *consent, const struct key *key,
                          const struct sig *signature)
{
    uint8_t statement[LOGIN_CONSENT_BYTES];

    login_consent_statement(consent, statement);
    return sig_check_ed25519(key, span_of(statement, sizeof(statement)), signature);
}
