/* Requests for pages as a node checks them, and replies as a client keeps them, in both forms. */
#include <stdlib.h>

#include "common/platform/json/json_read.h"
#include "common/platform/json/read_json.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/consensus/reads/forms/page_question.h"
#include "services/consensus/streams/stream_question.h"
#include "tests/fuzz/form.h"

static bool is_accepted(const struct wire_message *message)
{
    struct page_question page = {.height = 0};
    struct stream_question stream;
    struct read_request request;

    if (!read_request_of(message, &request))
        return false;
    const char *flaw = request.id == QUERY_stream ? stream_question_read(&request, &stream)
                                                  : page_question_read(&request, &page);
    query_args_release(&request.args);
    return flaw == nullptr;
}

static bool is_accepted_as_json(const char *verb, struct span args)
{
    return is_accepted(
        &(struct wire_message){WIRE_read, .read = {.verb = log_text(verb), .args = args}});
}

/* The typed form lets nothing pass that would be refused as JSON. */
static void translate(const struct typed_read *read)
{
    struct buf args;

    buf_init(&args, JSON_BYTES_MAX);
    read_json_print_args(read, &args);
    MUST(is_accepted_as_json(read_json_verb(read), buf_span(&args)) ||
         !json_has_few_values(buf_span(&args)));
    buf_release(&args);
}

static void keep(const struct typed_reply *reply)
{
    struct typed_reply *copy =
        typed_reply_copy(reply, mem_resize(nullptr, typed_reply_size(reply)));

    if (reply->kind == REPLY_PAGE)
        MUST(span_eq(copy->page.facts, reply->page.facts) &&
             span_eq(copy->page.details, reply->page.details));
    if (reply->kind == REPLY_STREAM)
        MUST(span_eq(copy->stream.items.raw, reply->stream.items.raw) &&
             span_eq(copy->stream.eras, reply->stream.eras));
    free(copy);
}

static void run(struct span input)
{
    struct wire_message message;
    struct typed_reply reply;

    if (wire_decode(input, &message) != WIRE_OK) {
        (void)is_accepted_as_json("page", input);
        (void)is_accepted_as_json("stream", input);
    } else if (typed_reply_of_message(&message, &reply)) {
        keep(&reply);
    } else if (message.id == WIRE_page_request && is_accepted(&message)) {
        translate(&(struct typed_read){.page = message.page_request});
    } else if (message.id == WIRE_stream_request && is_accepted(&message)) {
        translate(&(struct typed_read){.is_stream = true, .stream = message.stream_request});
    }
}

const struct fuzz_target fuzz_target = {.run = run,
                                        .heap_base = JSON_COST_BASE + 16 * KIB,
                                        .heap_per_byte = JSON_COST_PER_BYTE + 8,
                                        .mutate = form_mutate};
