#include "common/pure/read/typed_read.h"

/* Initializes a field from the one of the same name in another message. */
#define SAME_FIELD(source, kind, field, limit) .field = (source).field,

bool typed_reply_of_message(const struct wire_message *message, struct typed_reply *ret_reply)
{
    if (message->id == WIRE_page_reply)
        *ret_reply = (struct typed_reply){REPLY_PAGE, message->page_reply.request,
                                          .page = {FIELDS_page(SAME_FIELD, message->page_reply)}};
    else if (message->id == WIRE_position_reply)
        *ret_reply = (struct typed_reply){REPLY_POSITION, message->position_reply.request,
                                          .position = message->position_reply};
    else if (message->id == WIRE_stream_reply)
        *ret_reply =
            (struct typed_reply){REPLY_STREAM, message->stream_reply.request,
                                 .stream = {FIELDS_stream_page(SAME_FIELD, message->stream_reply)}};
    else
        return false;
    return true;
}

size_t typed_reply_size(const struct typed_reply *reply)
{
    if (reply->kind == REPLY_PAGE)
        return sizeof(*reply) + reply->page.facts.size + reply->page.details.size;
    if (reply->kind == REPLY_STREAM)
        return sizeof(*reply) + reply->stream.eras.size + reply->stream.items.raw.size;
    return sizeof(*reply);
}

static void move_bytes(struct span *bytes, uint8_t **room)
{
    if (bytes->size > 0)
        memcpy(*room, bytes->data, bytes->size);
    bytes->data = *room;
    *room += bytes->size;
}

struct typed_reply *typed_reply_copy(const struct typed_reply *reply, void *room)
{
    struct typed_reply *copy = room;
    uint8_t *bytes = (uint8_t *)(copy + 1);

    *copy = *reply;
    if (copy->kind == REPLY_PAGE) {
        move_bytes(&copy->page.facts, &bytes);
        move_bytes(&copy->page.details, &bytes);
    } else if (copy->kind == REPLY_STREAM) {
        move_bytes(&copy->stream.eras, &bytes);
        move_bytes(&copy->stream.items.raw, &bytes);
    }
    return copy;
}

struct wire_page_reply page_reply_of(uint64_t request, const struct wire_page *page)
{
    struct wire_page_reply reply = {FIELDS_page(SAME_FIELD, *page)};

    reply.request = request;
    return reply;
}

struct wire_stream_reply stream_reply_of(uint64_t request, const struct wire_stream_page *page)
{
    return (struct wire_stream_reply){.request = request, FIELDS_stream_page(SAME_FIELD, *page)};
}
