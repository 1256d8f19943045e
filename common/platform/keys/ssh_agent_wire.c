/* Encodes and decodes the agent's messages, which consist of big-endian lengths and strings. */
#include "common/platform/keys/ssh_agent_wire.h"

#include <endian.h>

#include "common/pure/base/ssh_key.h"

constexpr int IDENTITIES_ANSWER = 12;
constexpr int SIGN_REQUEST = 13;
/* The message's type, the length of the rest, the algorithm, and the signature's length. */
#define SIGNATURE_HEAD "\x0e\0\0\0\x53\0\0\0\x0b" SSH_KEY_TYPE "\0\0\0\x40"
#define SIGNATURE_HEAD_BYTES (sizeof(SIGNATURE_HEAD) - 1)

static uint8_t *put_number(uint8_t *out, size_t number)
{
    const uint32_t word = htobe32((uint32_t)number);

    return mempcpy(out, &word, sizeof(word));
}

void ssh_agent_write_sign(const struct key *key, struct span statement, uint8_t *out)
{
    const struct ssh_key_blob blob = ssh_key_blob_of(key);

    out = put_number(out, SSH_AGENT_SIGN_OVERHEAD + statement.size - sizeof(uint32_t));
    *out++ = SIGN_REQUEST;
    out = mempcpy(put_number(out, sizeof(blob)), &blob, sizeof(blob));
    out = mempcpy(put_number(out, statement.size), statement.data, statement.size);
    (void)put_number(out, 0); /* no flags */
}

bool ssh_agent_read_signature(struct span reply, struct sig *ret_sig)
{
    if (reply.size != SIGNATURE_HEAD_BYTES + sizeof(ret_sig->b) ||
        memcmp(reply.data, SIGNATURE_HEAD, SIGNATURE_HEAD_BYTES) != 0)
        return false;
    memcpy(ret_sig->b, reply.data + SIGNATURE_HEAD_BYTES, sizeof(ret_sig->b));
    return true;
}

static bool take_bytes(struct span *rest, size_t size, struct span *ret_bytes)
{
    if (size > rest->size)
        return false;
    *ret_bytes = span_of(rest->data, size);
    *rest = span_of(rest->data + size, rest->size - size);
    return true;
}

static bool take_number(struct span *rest, uint32_t *ret_number)
{
    struct span bytes;
    uint32_t word;

    if (!take_bytes(rest, sizeof(word), &bytes))
        return false;
    memcpy(&word, bytes.data, sizeof(word));
    *ret_number = be32toh(word);
    return true;
}

static bool take_string(struct span *rest, struct span *ret_string)
{
    uint32_t size;

    return take_number(rest, &size) && take_bytes(rest, size, ret_string);
}

enum ssh_agent_listing ssh_agent_read_list(struct span reply, const struct key *key)
{
    const struct ssh_key_blob wanted = ssh_key_blob_of(key);
    struct span type, blob, comment;
    uint32_t n_keys;

    if (!take_bytes(&reply, 1, &type) || type.data[0] != IDENTITIES_ANSWER ||
        !take_number(&reply, &n_keys))
        return SSH_AGENT_NO_LIST;
    for (uint32_t i = 0; i < n_keys; i++) {
        if (!take_string(&reply, &blob) || !take_string(&reply, &comment))
            return SSH_AGENT_NO_LIST;
        if (span_eq(blob, span_of(&wanted, sizeof(wanted))))
            return SSH_AGENT_HAS_KEY;
    }
    return n_keys == 0 ? SSH_AGENT_EMPTY : SSH_AGENT_LACKS_KEY;
}
