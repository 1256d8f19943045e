#include "services/consensus/reads/forms/read_reply.h"

#include "common/platform/json/read_json.h"

static void send_typed(struct clients *clients, const struct client_ref *client,
                       const struct typed_reply *reply)
{
    if (reply->kind == REPLY_PAGE) {
        const struct wire_page_reply page = page_reply_of(client->request, &reply->page);
        clients_send_message(clients, client, WIRE_page_reply, &page);
    } else if (reply->kind == REPLY_STREAM) {
        const struct wire_stream_reply page = stream_reply_of(client->request, &reply->stream);
        clients_send_message(clients, client, WIRE_stream_reply, &page);
    } else {
        struct wire_position_reply position = reply->position;
        position.request = client->request;
        clients_send_message(clients, client, WIRE_position_reply, &position);
    }
}

static void send_json(struct clients *clients, const struct client_ref *client,
                      const struct typed_reply *reply)
{
    struct buf body;

    buf_init(&body, LARGE_JSON_BYTES_MAX);
    if (reply->kind == REPLY_STREAM)
        read_json_print_stream_page(&reply->stream, &body);
    else
        read_json_print_position(&reply->position, &body);
    clients_answer(clients, client, APM_OK, buf_span(&body));
    buf_release(&body);
}

void read_reply_send(struct clients *clients, const struct client_ref *client,
                     const struct typed_reply *reply, bool is_typed)
{
    if (is_typed) {
        send_typed(clients, client, reply);
    } else if (reply->kind == REPLY_PAGE) {
        struct wire_page page = reply->page;
        page.request = client->request;
        clients_send_message(clients, client, WIRE_page, &page);
    } else {
        send_json(clients, client, reply);
    }
}
