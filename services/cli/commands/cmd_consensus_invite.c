#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/token.h"

constexpr unsigned LIFE_MS = 86400000; /* a day: also the most that a node allows */

static enum apm_err take_token(const json_t *answer, const char *id, struct token *ret_token,
                               struct command_error *error)
{
    struct token token;

    if (!json_field_hex(answer, "secret", sizeof(token.secret), token.secret.b) ||
        !json_field_hex(answer, "chain_id", sizeof(token.chain), token.chain.b) ||
        !json_field_hex(answer, "curve", sizeof(token.curve), token.curve.b) ||
        !json_field_text(answer, "address", token.address, sizeof(token.address)) ||
        !json_field_port(answer, "client_port", &token.client_port))
        return command_fail(error, APM_ERR_FAILED, "the node's answer is malformed");
    (void)snprintf(token.id, sizeof(token.id), "%s", id);
    (void)snprintf(token.role, sizeof(token.role), "%s", ROLE_VALIDATOR);
    *ret_token = token;
    return APM_OK;
}

static enum apm_err ask_for(const struct invocation *invocation, json_t **ret_answer,
                            struct command_error *error)
{
    const char *role = invocation->option[OPTION_role];
    uint64_t ttl_ms = LIFE_MS;

    if (role != nullptr && strcmp(role, ROLE_VALIDATOR) != 0)
        return command_fail(error, APM_ERR_USAGE, "--role %s: the only role is " ROLE_VALIDATOR,
                            role);
    enum apm_err err = parse_ms(invocation, OPTION_ttl, &ttl_ms, error);
    if (err != APM_OK)
        return err;
    json_t *args = json_pack("{s:s, s:I, s:b}", "id", invocation->option[OPTION_id], "ttl_ms",
                             (json_int_t)ttl_ms, "revoke", has_option(invocation, OPTION_revoke));
    err = ask(&invocation->target, "invite", args, ret_answer, error);
    json_decref(args);
    return err;
}

static void warn_of_earlier(const char *id, const json_t *earlier)
{
    const json_t *places = json_object_get(earlier, "asked_from"), *place = nullptr;
    size_t i = 0;

    if (json_flag(earlier, "is_replaced"))
        (void)fprintf(stderr, "the invitation that %s had is no longer good\n", id);
    json_array_foreach(places, i, place)(void)
        fprintf(stderr,
                "%s has asked already, from %s: if T0 approves both cards, the later one "
                "counts, and the other's key is used up\n",
                id, json_string_value(place));
}

static void report(const struct invocation *invocation, const struct token *token,
                   const json_t *answer)
{
    const uint64_t expires_at_ms = json_u64(answer, "expires_at_ms");
    char text[TOKEN_TEXT_MAX];

    token_print(token, text);
    if (say_is_json(invocation)) {
        (void)printf("{\"token\": \"%s\", \"id\": \"%s\", \"role\": \"%s\", \"expires_at_ms\": "
                     "%llu}\n",
                     text, token->id, token->role, (unsigned long long)expires_at_ms);
        return;
    }
    (void)printf("%s\n", text);
    (void)fflush(stdout);
    warn_of_earlier(token->id, json_object_get(answer, "earlier"));
    (void)fprintf(stderr,
                  "next, on the host of %s, once, and before the invitation expires:\n"
                  "    apm2 node join --token TOKEN\n",
                  token->id);
}

int cmd_consensus_invite(const struct invocation *invocation)
{
    const char *id = invocation->option[OPTION_id];
    struct command_error error = {0};
    json_t *answer = nullptr;
    struct token token;

    enum apm_err err = ask_for(invocation, &answer, &error);
    if (err == APM_OK && has_option(invocation, OPTION_revoke)) {
        json_decref(answer);
        if (say_is_json(invocation))
            (void)printf("{\"id\": \"%s\", \"revoked\": true}\n", id);
        else
            (void)printf("the invitation of %s is revoked\n", id);
        return 0;
    }
    if (err == APM_OK)
        err = take_token(answer, id, &token, &error);
    if (err == APM_OK)
        report(invocation, &token, answer);
    json_decref(answer);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
