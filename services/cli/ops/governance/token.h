/*
 * token - an invitation as people pass it on: one word to copy.
 *
 * "apm2-" and, in base64 that survives shells and mails, an `invitation` record and a checksum. It
 * names the node that gave it, so that the new one needs to know nothing else.
 */
#ifndef APM2_CLI_TOKEN_H
#define APM2_CLI_TOKEN_H

#include "common/platform/keys/card.h"
#include "services/cli/ops/base/target.h"

#define TOKEN_TEXT_MAX 1024u

#define ROLE_VALIDATOR "validator"

struct token {
    struct hash chain;
    char id[ID_BYTES_MAX + 1];
    char role[ID_BYTES_MAX + 1];
    char address[CARD_ADDRESS_MAX + 1]; /* of the node that gave it */
    uint16_t client_port;
    struct curve_key curve;
    struct hash secret;
};

void token_print(const struct token *token, char out[TOKEN_TEXT_MAX]);

/* USAGE: it is damaged, or none. */
[[nodiscard]] enum apm_err token_read(const char *text, struct token *ret_token,
                                      struct command_error *ret_error);

#endif
