#include "services/consensus/reads/forms/read_request.h"

bool read_request_of(const struct wire_message *message, struct read_request *ret_request)
{
    const struct wire_query *query = &message->query;
    const struct wire_read *read = &message->read;
    const struct wire_page_request *page = &message->page_request;
    const struct wire_stream_request *stream = &message->stream_request;

    if (message->id == WIRE_query)
        *ret_request = (struct read_request){query->request, query_named(query->verb),
                                             .args.text = query->args};
    else if (message->id == WIRE_read)
        *ret_request = (struct read_request){read->request, query_named(read->verb), read->actor,
                                             read->proof, .args.text = read->args};
    else if (message->id == WIRE_page_request)
        *ret_request =
            (struct read_request){page->request, QUERY_page, page->actor, .proof = page->proof};
    else if (message->id == WIRE_stream_request)
        *ret_request = (struct read_request){stream->request, QUERY_stream, stream->actor,
                                             .proof = stream->proof};
    else
        return false;
    ret_request->message = message;
    return true;
}

bool read_request_is_typed(const struct read_request *request)
{
    return request->message->id == WIRE_page_request || request->message->id == WIRE_stream_request;
}

bool read_request_space(struct read_request *request, struct span *ret_space)
{
    if (read_request_is_typed(request)) {
        *ret_space = request->id == QUERY_page ? request->message->page_request.space
                                               : request->message->stream_request.space;
        return true;
    }
    const json_t *name = json_object_get(query_json(&request->args), "namespace");
    if (!json_is_string(name) || json_string_length(name) > ID_BYTES_MAX)
        return false;
    *ret_space = span_of(json_string_value(name), json_string_length(name));
    return true;
}
