#include "services/anti-entropy/requests/request.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/admin.h"
#include "common/pure/base/must.h"

struct request *request_new(const struct client_request *message)
{
    const size_t size = message->frame.size;
    struct request *request = mem_new(1, sizeof(*request) + size);

    request->ticket = message->ticket;
    request->came_ms = request->tried_ms = clock_mono_ms();
    memcpy(request->frame, message->frame.data, size);
    MUST(client_request_decode(span_of(request->frame, size), &request->relay, &request->payers));
    return request;
}

void request_destroy(struct request *request)
{
    free(request->proof);
    json_decref(request->proven);
    json_decref(request->args);
    free(request);
}

void request_reply(const struct merged_host *host, const struct request *request, enum apm_err err,
                   struct span body)
{
    host->emit(host->context,
               &(struct to_loop){.kind = TO_LOOP_REPLY, .reply = {request->ticket, err, body}});
}

void request_reply_error(const struct merged_host *host, const struct request *request,
                         enum apm_err err, const char *text)
{
    struct buf body;

    buf_init(&body, 4u * KIB);
    admin_error_body(&body, text, nullptr);
    request_reply(host, request, err, buf_span(&body));
    buf_release(&body);
}
