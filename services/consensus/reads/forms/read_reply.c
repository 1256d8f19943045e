#include "services/consensus/reads/forms/read_reply.h"

void read_reply_send(struct clients *clients, const struct client_ref *client,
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
