#include "services/cli/governance/ask_inviter.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/net/client_listener.h"
#include "common/platform/net/zmq_hooks.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/admin.h"
#include "common/pure/base/must.h"
#include "common/pure/wire/wire.h"
#include "services/cli/cluster/ask.h"

#define TIMEOUT_MS 10000u
#define POLL_MS 5 /* until it is connected, and then until the answer comes */
#define REQUEST 1u

/* An answer: its body as JSON. False: not here yet. */
static bool receive(struct client_connection *line, enum apm_err *ret_err, json_t **ret_body)
{
    struct wire_answer answer;
    zmq_msg_t frame;

    if (!client_connection_receive(line, &frame))
        return false;
    const struct span bytes = span_of(zmq_msg_data(&frame), zmq_msg_size(&frame));
    bool is_answer = wire_decode_as(WIRE_answer, bytes, &answer) == WIRE_OK;
    if (is_answer) {
        *ret_err = admin_err_named(answer.error);
        *ret_body =
            json_loadb((const char *)answer.body.data, answer.body.size, JSON_DECODE_ANY, NULL);
    }
    zmq_msg_close(&frame);
    return is_answer;
}

static enum apm_err exchange(struct client_connection *line, struct span frame, json_t **ret_body)
{
    zmq_pollitem_t item = {client_connection_socket(line), 0, ZMQ_POLLIN, 0};
    uint64_t end_ms = clock_mono_ms() + TIMEOUT_MS;
    enum apm_err err = APM_ERR_UNREACHABLE;
    bool is_sent = false;

    while (clock_mono_ms() < end_ms) {
        is_sent = is_sent || client_connection_send(line, frame) == APM_OK;
        if (receive(line, &err, ret_body))
            break;
        (void)zmq_poll(&item, 1, POLL_MS);
    }
    return err;
}

static enum apm_err ask_over(void *zmq, const struct token *token, struct span frame,
                             json_t **ret_body)
{
    struct client_connection *line = NULL;
    const struct client_target target = {token->address, token->client_port, &token->curve,
                                         CLIENT_QUEUE_FEW};
    enum apm_err err = client_connection_new(zmq, &target, &line);

    if (err == APM_OK)
        err = exchange(line, frame, ret_body);
    client_connection_destroy(&line);
    return err;
}

enum apm_err ask_host(const struct token *token, const char *verb, const json_t *args,
                      json_t **ret_body, struct error_detail *ret_detail)
{
    void *zmq = NULL;
    enum apm_err err = zmq_hooks_context_new(1, &zmq, ret_detail);

    if (err != APM_OK)
        return err;
    char *text = json_dumps(args, JSON_COMPACT);
    const struct wire_query query = {REQUEST, log_text(verb), log_text(text)};
    size_t max = wire_encoded_max(WIRE_query, &query);
    uint8_t *bytes = mem_new(max, 1);
    size_t size = wire_encode(WIRE_query, &query, bytes, max);

    MUST(size > 0);
    err = ask_over(zmq, token, span_of(bytes, size), ret_body);
    zmq_ctx_term(zmq);
    free(bytes);
    free(text);
    return err;
}

enum apm_err ask_inviter(const struct token *token, const char *verb, json_t *args,
                         json_t **ret_body, struct command_error *ret_error)
{
    char who[CARD_ADDRESS_MAX + 16];
    json_t *body = NULL;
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
