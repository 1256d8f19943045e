#include "services/cli/ops/governance/ask_inviter.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/must.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/libapm2/apm2_command.h"

constexpr unsigned TIMEOUT_MS = 10000;

enum apm_err ask_host(const struct token *token, const char *verb, const json_t *args,
                      json_t **ret_body, struct error_detail *ret_detail)
{
    struct apm2_setup setup = {
        .cluster = apm2_cluster_of_host(token->address, token->client_port, token->curve.b),
        .stretch_max_ms = APM2_FOREVER};
    struct apm2_error_detail why = {"OK", ""};
    char *text = json_dumps(args, JSON_COMPACT), *reply = nullptr;

    (void)apm2_query_node(setup, &(struct apm2_question){verb, text, TIMEOUT_MS}, &reply, &why);
    enum apm_err err = apm_err_named(why.error);
    if (reply != nullptr)
        *ret_body = json_loads(reply, JSON_DECODE_ANY, nullptr);
    else if (err != APM_ERR_UNREACHABLE)
        err = explain(ret_detail, err, "%s", why.text);
    apm2_cluster_close(&setup.cluster);
    free(reply);
    free(text);
    return err;
}

enum apm_err ask_inviter(const struct token *token, const char *verb, json_t *args,
                         json_t **ret_body, struct command_error *ret_error)
{
    char who[CARD_ADDRESS_MAX + 16];
    json_t *body = nullptr;
    struct error_detail local = {""};

    (void)snprintf(who, sizeof(who), "%s port %u", token->address, token->client_port);
    MUST(json_object_set_new(args, "secret", json_of_hex(token->secret.b, 32)) == 0);
    enum apm_err err = ask_host(token, verb, args, &body, &local);
    json_decref(args);
    if (local.text[0] != 0)
        return command_fail(ret_error, err, "%s", local.text);
    if (err != APM_ERR_UNREACHABLE)
        return ask_take(who, err, body, ret_body, ret_error);
    (void)command_fail(ret_error, err, "%s, which gave the invitation, does not answer", who);
    command_hint(ret_error, "does that node run, and may this host reach the port? Another node "
                            "can give another invitation");
    return err;
}
