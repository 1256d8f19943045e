#include "services/gateway/etcd/etcd_request.h"

#include <endian.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "services/libapm2/apm2_command.h"

#define CONTENT_TYPE "application/json"
/* A write may still be ordered for so long after its request has timed out. That allows for a
 * gateway whose clock is behind block time. */
#define LATE_WRITE_MS 2000u
/* Of names and values. More would not fit into an answer as base64. */
#define LIST_BYTES_MAX (EXCHANGE_ANSWER_BYTES_MAX / 4 * 3)

static uint64_t number_of(const uint8_t *bytes)
{
    uint64_t number;

    memcpy(&number, bytes, sizeof(number));
    return be64toh(number);
}

uint64_t etcd_member_id(const char *url)
{
    const struct span part = log_text(url);

    return number_of(hash_tagged("apm2/etcd-member/1", &part, 1).b);
}

void etcd_request_begin(struct etcd_request *request, struct exchange *exchange)
{
    struct caller *caller = exchange_caller(exchange);
    const char *prefix = caller != NULL ? caller_prefix(caller) : "";

    *request = (struct etcd_request){
        .exchange = exchange,
        .caller = caller,
        .memory = caller != NULL ? etcd_memory_of(caller) : NULL,
        .parser = {.fields = &request->fields, .prefix = prefix},
        .json = {.prefix = prefix},
        .deadline_ms = exchange_arrived_ms(exchange) + exchange_timeout_ms(exchange),
    };
    buf_init(&request->json.text, EXCHANGE_ANSWER_BYTES_MAX);
    if (exchange_route(exchange) == NULL)
        return;
    request->json.cluster_id = number_of(apm2_cluster_chain(exchange_cluster(exchange)));
    request->json.member_id = etcd_member_id(exchange_base_url(exchange));
}

void etcd_request_release(struct etcd_request *request)
{
    etcd_fields_release(&request->fields);
    buf_release(&request->json.text);
}

bool etcd_request_is_valid(struct etcd_request *request)
{
    if (!etcd_fields_are_good(&request->fields))
        etcd_request_fail(request, &request->fields.error);
    return etcd_fields_are_good(&request->fields);
}

/* The library adds the same to the timeout of each call. */
static uint64_t stretch_ms(const struct etcd_request *request)
{
    return apm2_session_stretch_ms(caller_session(request->caller));
}

bool etcd_request_is_late(const struct etcd_request *request)
{
    return clock_mono_ms() >= request->deadline_ms + stretch_ms(request);
}

uint64_t etcd_request_left_ms(const struct etcd_request *request)
{
    uint64_t now_ms = clock_mono_ms();

    return request->deadline_ms > now_ms ? request->deadline_ms - now_ms : 1;
}

void etcd_request_extend(struct etcd_request *request)
{
    request->deadline_ms = clock_mono_ms() + exchange_timeout_ms(request->exchange);
}

/* ---- answers ---- */

void etcd_request_begin_answer(struct etcd_request *request, uint64_t revision)
{
    if (revision != ETCD_NO_REVISION)
        etcd_memory_see(request->memory, revision);
    etcd_json_open(&request->json, NULL, '{');
    etcd_json_header(&request->json, revision);
}

void etcd_request_end_answer(struct etcd_request *request)
{
    etcd_json_close(&request->json, '}');
    etcd_request_answer(request);
}

void etcd_request_answer(struct etcd_request *request)
{
    if (request->json.text.overflow)
        etcd_request_refuse(request, ETCD_ANSWER_TOO_LARGE);
    else
        exchange_answer_bytes(request->exchange, 200, CONTENT_TYPE, buf_span(&request->json.text));
}

void etcd_request_fail(struct etcd_request *request, const struct etcd_error *error)
{
    struct buf *text = &request->json.text;

    buf_clear(text);
    etcd_json_error(&request->json, error, request->is_streaming);
    if (!request->is_streaming) {
        exchange_answer_bytes(request->exchange, etcd_error_row(error->kind)->status, CONTENT_TYPE,
                              buf_span(text));
        return;
    }
    buf_char(text, '\n');
    (void)exchange_send(request->exchange, buf_span(text));
    exchange_end_stream(request->exchange);
}

void etcd_request_refuse(struct etcd_request *request, enum etcd_error_kind kind)
{
    etcd_request_fail(request, &(struct etcd_error){.kind = kind});
}

void etcd_request_fail_for(struct etcd_request *request, const struct apm2_error_detail *why)
{
    struct etcd_error error;

    (void)etcd_error_explain(&error, etcd_error_of_name(why->error), "%s (%s)", why->text,
                             why->error);
    etcd_request_fail(request, &error);
}

bool etcd_request_check(struct etcd_request *request, const struct apm2_call *call)
{
    struct apm2_error_detail why;

    if (!apm2_call_result(call, &why)) {
        etcd_request_fail_for(request, &why);
        return false;
    }
    const struct apm2_objects *list = apm2_call_objects(call);
    etcd_memory_see(request->memory, list != NULL ? list->revision : apm2_call_revision(call));
    return true;
}

bool etcd_call_failed_with(const struct apm2_call *call, const char *error)
{
    struct apm2_error_detail why;

    return !apm2_call_result(call, &why) && strcmp(why.error, error) == 0;
}

/* ---- calls ---- */

struct apm2_selection etcd_selection_of(const struct etcd_range *range)
{
    if (range->kind == ETCD_RANGE_ONE)
        return (struct apm2_selection){.name = range->from.text};
    return (struct apm2_selection){
        .from = range->from.text,
        .to = strcmp(range->to.text, ETCD_NAMES_END) != 0 ? range->to.text : NULL,
    };
}

void etcd_request_list(struct etcd_request *request, struct apm2_selection selection,
                       struct etcd_sequel sequel)
{
    struct apm2_error_detail why;
    struct apm2_call *call;

    selection.size = sizeof(selection);
    selection.timeout_ms = etcd_request_left_ms(request);
    if (selection.bytes_max == 0)
        selection.bytes_max = LIST_BYTES_MAX;
    if (apm2_call_list(caller_session(request->caller), &selection, &call, &why))
        pending_start(sequel.pending, call, sequel.done, sequel.state);
    else
        etcd_request_fail_for(request, &why);
}

void etcd_request_probe(struct etcd_request *request, struct etcd_sequel sequel)
{
    /* Any name will do. This one is no key's. */
    etcd_request_list(request, (struct apm2_selection){.name = "~", .omits_values = true}, sequel);
}

void etcd_request_change(struct etcd_request *request, struct apm2_transaction transaction,
                         struct etcd_sequel sequel)
{
    struct apm2_error_detail why;
    struct apm2_call *call;

    transaction.size = sizeof(transaction);
    transaction.timeout_ms = etcd_request_left_ms(request);
    transaction.before_ms =
        clock_wall_ms() + transaction.timeout_ms + stretch_ms(request) + LATE_WRITE_MS;
    if (apm2_call_change(caller_session(request->caller), &transaction, &call, &why))
        pending_start(sequel.pending, call, sequel.done, sequel.state);
    else
        etcd_request_fail_for(request, &why);
}
