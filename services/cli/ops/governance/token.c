#include "services/cli/ops/governance/token.h"

#include <sodium.h>

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/base/text.h"
#include "common/pure/wire/wire.h"

#define PREFIX "apm2-"
constexpr unsigned CHECK_BYTES = 4;
constexpr unsigned BYTES_MAX = 640;
#define WRAPPING " \t\r\n" /* what a mail program or a terminal adds to a long line */
#define VARIANT sodium_base64_VARIANT_URLSAFE_NO_PADDING

static_assert(sizeof(PREFIX) + sodium_base64_ENCODED_LEN(BYTES_MAX, VARIANT) <= TOKEN_TEXT_MAX,
              "every token fits");

void token_print(const struct token *token, char out[TOKEN_TEXT_MAX])
{
    uint8_t bytes[BYTES_MAX];
    struct wire_invitation record = {
        .chain = token->chain,
        .id = span_of(token->id, strlen(token->id)),
        .role = span_of(token->role, strlen(token->role)),
        .address = span_of(token->address, strlen(token->address)),
        .client_port = token->client_port,
        .secret = token->secret,
    };

    memcpy(record.curve.b, token->curve.b, sizeof(record.curve.b));
    size_t size = wire_encode(WIRE_invitation, &record, bytes, sizeof(bytes) - CHECK_BYTES);
    MUST(size > 0);
    const struct hash check = hash_bytes(span_of(bytes, size));
    memcpy(bytes + size, check.b, CHECK_BYTES);
    memcpy(out, PREFIX, sizeof(PREFIX));
    (void)sodium_bin2base64(out + strlen(PREFIX), TOKEN_TEXT_MAX - strlen(PREFIX), bytes,
                            size + CHECK_BYTES, VARIANT);
}

static bool take_record(struct span bytes, struct token *token)
{
    struct wire_invitation record;

    if (wire_decode_as(WIRE_invitation, bytes, &record) != WIRE_OK ||
        !span_to_text(record.id, token->id, sizeof(token->id)) || !card_id_is_valid(token->id) ||
        !span_to_text(record.role, token->role, sizeof(token->role)) ||
        !card_id_is_valid(token->role) ||
        !span_to_text(record.address, token->address, sizeof(token->address)) ||
        !card_address_is_valid(token->address) || record.client_port == 0 ||
        record.client_port > UINT16_MAX)
        return false;
    token->chain = record.chain;
    token->client_port = (uint16_t)record.client_port;
    memcpy(token->curve.b, record.curve.b, sizeof(token->curve.b));
    token->secret = record.secret;
    return true;
}

enum apm_err token_read(const char *text, struct token *ret_token, struct command_error *ret_error)
{
    uint8_t bytes[BYTES_MAX];
    size_t size = 0;

    text = text_skip_blanks(text);
    if (strncmp(text, PREFIX, strlen(PREFIX)) != 0)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--token: an invitation begins with " PREFIX
                            "; `apm2 consensus invite` prints one");
    bool is_base64 =
        sodium_base642bin(bytes, sizeof(bytes), text + strlen(PREFIX),
                          strlen(text) - strlen(PREFIX), WRAPPING, &size, nullptr, VARIANT) == 0 &&
        size > CHECK_BYTES;
    const struct span record = span_of(bytes, is_base64 ? size - CHECK_BYTES : 0);
    const struct hash check = hash_bytes(record);
    if (!is_base64 || memcmp(check.b, bytes + record.size, CHECK_BYTES) != 0)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--token: the invitation is incomplete or damaged: copy it as a whole");
    if (!take_record(record, ret_token))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--token: the invitation is of another version of apm2: install the "
                            "one that the cluster runs");
    return APM_OK;
}
