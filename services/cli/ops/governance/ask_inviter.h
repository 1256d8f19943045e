/*
 * ask_inviter - questions to the node that gave an invitation, which answers them to nobody else.
 *
 * Over its client port. The token has the node's key, so that nobody can answer in its place.
 */
#ifndef APM2_CLI_ASK_INVITER_H
#define APM2_CLI_ASK_INVITER_H

#include <jansson.h>

#include "services/cli/ops/governance/token.h"

/* The token's secret goes with the arguments, which are consumed. ret_body: a new reference.
 * UNREACHABLE, or what the node says. */
[[nodiscard]] enum apm_err ask_inviter(const struct token *token, const char *verb, json_t *args,
                                       json_t **ret_body, struct command_error *ret_error);

/* A question that is answered to everybody, to the node at the token's address that has its key.
 * ret_detail is written only if the fault lies with this process, which then has sent nothing. */
[[nodiscard]] enum apm_err ask_host(const struct token *token, const char *verb, const json_t *args,
                                    json_t **ret_body, struct error_detail *ret_detail);

#endif
