#include "services/gateway/etcd/request/etcd_request.h"

#include <endian.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/object/object_edit.h"
#include "services/libapm2/apm2_command.h"
#include "services/gateway/etcd/message/etcd_json.h"
#include "services/gateway/etcd/plan/etcd_rights.h"

#define CONTENT_TYPE "application/json"
/* A write may still be ordered for so long after its request has timed out. That allows for a
 * gateway whose clock is behind block time. */
constexpr unsigned LATE_WRITE_MS = 2000;
/* Of the names and values in one list from the validators. */
#define LIST_BYTES_MAX (EXCHANGE_ANSWER_BYTES_MAX / 4 * 3)
constexpr unsigned LEADER_CHECK_MS = 1000;
/* Below the second that probes of health usually allow. */
constexpr unsigned SURVEY_WAIT_MS = 700;
constexpr unsigned JSON_MESSAGES_MAX = 128;
/* An answer may hold the whole mirror, and a transaction may repeat some of it. */
constexpr unsigned ANSWER_SLACK_BYTES = 272u * 1024u * 1024u;
constexpr unsigned ANSWER_BYTES_MAX = 1536u * 1024u * 1024u;
/* Base64, and the names of each key's fields, make JSON longer than the keys and values. */
constexpr unsigned JSON_GROWTH = 2;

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
    const struct key_space *space = caller != nullptr ? caller_key_space(caller) : nullptr;

    *request = (struct etcd_request){
        .exchange = exchange,
        .caller = caller,
        .memory = exchange_caller_state(exchange),
        .parser = {.arena = &request->arena,
                   .prefix = space != nullptr ? space->lease_prefix : "",
                   .space = space},
        .header = ETCD__RESPONSE_HEADER__INIT,
        .deadline_ms = exchange_arrived_ms(exchange) + exchange_timeout_ms(exchange),
    };
    buf_init(&request->text, EXCHANGE_ANSWER_BYTES_MAX);
    if (exchange_route(exchange) == nullptr)
        return;
    request->header.cluster_id = number_of(apm2_cluster_chain(exchange_cluster(exchange)));
    request->header.member_id = etcd_member_id(exchange_base_url(exchange));
    request->header.raft_term = ETCD_RAFT_TERM;
    if (caller != nullptr && caller_session(caller) != nullptr)
        etcd_mirror_use(&request->memory->mirror);
}

void etcd_request_release(struct etcd_request *request)
{
    timer_cancel(&request->leader_check);
    etcd_arena_release(&request->arena);
    buf_release(&request->text);
}

bool etcd_request_is_valid(struct etcd_request *request)
{
    if (!etcd_arena_is_good(&request->arena))
        etcd_request_fail(request, &request->arena.error);
    return etcd_arena_is_good(&request->arena);
}

bool etcd_request_may(const struct etcd_request *request, const struct etcd_range *range,
                      bool is_write)
{
    return etcd_rights_cover(caller_key_rights(request->caller), caller_prefix(request->caller),
                             range, is_write);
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

uint64_t etcd_request_wait_ms(const struct etcd_request *request)
{
    return etcd_request_left_ms(request) + stretch_ms(request);
}

void etcd_request_extend(struct etcd_request *request)
{
    request->deadline_ms = clock_mono_ms() + exchange_timeout_ms(request->exchange);
}

bool etcd_request_stay_in_line(struct etcd_request *request)
{
    if (!etcd_lacks_leader(request->exchange))
        etcd_request_extend(request);
    return !etcd_request_is_late(request);
}

bool etcd_request_count_waiter(struct etcd_request *request)
{
    request->is_waiter = request->is_waiter || exchange_count_watch(request->exchange);
    if (!request->is_waiter)
        exchange_refuse(request->exchange, REFUSAL_TOO_MANY,
                        "this caller has too many watches and waiters for locks; close some");
    return request->is_waiter;
}

/* ---- outages ---- */

bool etcd_demands_leader(const struct exchange *exchange)
{
    const char *demand = exchange_header(exchange, "Grpc-Metadata-Hasleader");

    return demand != nullptr && strcmp(demand, "true") == 0;
}

bool etcd_lacks_leader(const struct exchange *exchange)
{
    const struct etcd_memory *memory = exchange_caller_state(exchange);

    return memory != nullptr ? etcd_mirror_lacks_leader(&memory->mirror)
                             : exchange_lacks_quorum(exchange);
}

/* ---- reading ---- */

/* The tree is freed at once, so only one exists at a time. */
static void read_json(struct etcd_request *request, const ProtobufCMessageDescriptor *type,
                      size_t n_max)
{
    json_t *list = etcd_json_split(&request->arena, exchange_body(request->exchange), n_max);

    request->n_messages = json_array_size(list);
    request->messages = etcd_arena_new(&request->arena, request->n_messages, sizeof(void *));
    for (size_t i = 0; i < request->n_messages; i++)
        request->messages[i] = etcd_json_read(&request->arena, type, json_array_get(list, i));
    json_decref(list);
}

/* The body is counted already, and most messages are about as large. */
static bool accept_read(struct etcd_request *request)
{
    size_t n_counted = exchange_body(request->exchange).size;

    if (request->arena.n_bytes > n_counted)
        exchange_charge(request->exchange, request->arena.n_bytes - n_counted);
    return etcd_request_is_valid(request);
}

void *etcd_request_read(struct etcd_request *request, const ProtobufCMessageDescriptor *type)
{
    struct exchange *exchange = request->exchange;
    void *message;

    if (exchange_is_grpc(exchange)) {
        message = etcd_message_unpack(&request->arena, type, exchange_body(exchange));
    } else if (exchange_json(exchange) != nullptr) {
        message = etcd_json_read(&request->arena, type, exchange_json(exchange));
    } else {
        read_json(request, type, 1);
        message = request->n_messages > 0 ? request->messages[0]
                                          : etcd_message_new(&request->arena, type);
    }
    return accept_read(request) ? message : nullptr;
}

static void check_leader(void *state)
{
    struct etcd_request *request = state;

    if (etcd_lacks_leader(request->exchange))
        etcd_request_refuse(request, ETCD_NO_LEADER);
    else
        timer_start(&request->leader_check, request->caller, LEADER_CHECK_MS, check_leader,
                    request);
}

bool etcd_request_listen(struct etcd_request *request, const ProtobufCMessageDescriptor *type,
                         void (*on_input)(void *state), void (*on_room)(void *state))
{
    if (etcd_demands_leader(request->exchange))
        check_leader(request);
    request->is_streaming = exchange_is_grpc(request->exchange);
    if (request->is_streaming)
        return exchange_begin_stream(
            request->exchange,
            &(struct stream_options){.has_room = on_room, .has_input = on_input});
    read_json(request, type, JSON_MESSAGES_MAX);
    return accept_read(request);
}

void *etcd_request_next(struct etcd_request *request, const ProtobufCMessageDescriptor *type,
                        struct etcd_arena *arena)
{
    struct span bytes;

    if (!exchange_is_grpc(request->exchange))
        return request->n_taken < request->n_messages ? request->messages[request->n_taken++]
                                                      : nullptr;
    if (!exchange_next_message(request->exchange, &bytes))
        return nullptr;
    void *message = etcd_message_unpack(arena, type, bytes);
    if (message == nullptr)
        etcd_request_fail(request, &arena->error);
    return message;
}

bool etcd_request_has_read_all(const struct etcd_request *request)
{
    return exchange_is_grpc(request->exchange) ? exchange_has_read_all(request->exchange)
                                               : request->n_taken == request->n_messages;
}

void etcd_request_survey(struct etcd_request *request, struct etcd_wait *wait, bool wants_size)
{
    etcd_survey_await(&request->memory->survey, wait, wants_size,
                      exchange_is_ready(request->exchange) ? SURVEY_WAIT_MS : 0);
}

/* ---- answers ---- */

size_t etcd_request_answer_max(const struct etcd_request *request)
{
    uint64_t n = request->memory->mirror.follower.store.n_bytes + ANSWER_SLACK_BYTES;

    return n < ANSWER_BYTES_MAX ? n : ANSWER_BYTES_MAX;
}

static void write_response(struct etcd_request *request, ProtobufCMessage *response,
                           uint64_t revision)
{
    void *header = &request->header;

    if (revision != ETCD_NO_REVISION)
        etcd_memory_see(request->memory, revision);
    etcd_header_set_revision(&request->header, revision);
    memcpy((char *)response + response->descriptor->fields[0].offset, (const void *)&header,
           sizeof(header));
    if (!exchange_is_grpc(request->exchange)) {
        etcd_json_write(&request->text, response);
        return;
    }
    uint8_t *out =
        exchange_add_message(request->exchange, protobuf_c_message_get_packed_size(response));
    if (out != nullptr)
        (void)protobuf_c_message_pack(response, out);
}

void etcd_request_answer(struct etcd_request *request, void *response, uint64_t revision)
{
    if (revision != ETCD_NO_REVISION)
        request->text.max = JSON_GROWTH * etcd_request_answer_max(request);
    write_response(request, response, revision);
    etcd_request_end_stream(request);
}

bool etcd_request_begin_stream(struct etcd_request *request, void (*on_room)(void *state))
{
    if (request->is_streaming)
        return true;
    exchange_add_header(request->exchange, "X-Accel-Buffering", "no"); /* or nginx holds it back */
    request->is_streaming = exchange_begin_stream(
        request->exchange,
        &(struct stream_options){.content_type = CONTENT_TYPE, .has_room = on_room});
    return request->is_streaming;
}

bool etcd_request_try_send(struct etcd_request *request, void *response, uint64_t revision)
{
    struct buf *text = &request->text;

    if (exchange_is_grpc(request->exchange)) {
        write_response(request, response, revision);
        return true;
    }
    buf_text(text, "{\"result\":");
    write_response(request, response, revision);
    buf_text(text, "}\n");
    if (!request->is_streaming)
        return true;
    const bool fits = !text->overflow;
    if (fits)
        (void)exchange_send(request->exchange, buf_span(text));
    buf_release(text); /* an idle stream keeps no buffer */
    buf_init(text, EXCHANGE_ANSWER_BYTES_MAX);
    return fits;
}

void etcd_request_send(struct etcd_request *request, void *response, uint64_t revision)
{
    if (!etcd_request_try_send(request, response, revision))
        etcd_request_refuse(request, ETCD_ANSWER_TOO_LARGE);
}

void etcd_request_end_stream(struct etcd_request *request)
{
    if (exchange_is_grpc(request->exchange))
        exchange_end_call(request->exchange, 0, "");
    else if (request->is_streaming)
        exchange_end_stream(request->exchange);
    else if (request->text.overflow)
        etcd_request_refuse(request, request->has_written ? ETCD_UNDECIDED : ETCD_ANSWER_TOO_LARGE);
    else
        exchange_answer_large(request->exchange, CONTENT_TYPE, &request->text);
}

/* ---- errors ---- */

/* Clients match etcd's texts exactly, so over gRPC a hint can only go into the log. */
static void fail_call(const struct etcd_request *request, const struct etcd_error *error)
{
    const struct etcd_error_text message = etcd_error_text(error);

    if (message.hint[0] != 0)
        LOG_WARN("call_refused",
                 F_STR("caller", request->caller != nullptr ? caller_name(request->caller) : ""),
                 F_STR("error", message.text), F_STR("hint", message.hint));
    exchange_end_call(request->exchange, etcd_error_row(error->kind)->code, message.text);
}

void etcd_request_fail(struct etcd_request *request, const struct etcd_error *error)
{
    struct buf *text = &request->text;

    if (exchange_is_grpc(request->exchange)) {
        fail_call(request, error);
        return;
    }
    buf_clear(text);
    etcd_json_write_error(text, error, request->is_streaming);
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
    etcd_memory_see(request->memory, list != nullptr ? list->revision : apm2_call_revision(call));
    return true;
}

enum outcome etcd_call_rejection(const struct apm2_call *call)
{
    struct apm2_error_detail why;

    return apm2_call_result(call, &why) ? OUTCOME_APPLIED : error_code_of(why.error).outcome;
}

/* ---- calls ---- */

void etcd_request_list(struct etcd_request *request, struct apm2_selection selection,
                       struct etcd_callback callback)
{
    struct apm2_error_detail why;
    struct apm2_call *call;

    selection.size = sizeof(selection);
    selection.timeout_ms = etcd_request_left_ms(request);
    if (selection.bytes_max == 0)
        selection.bytes_max = LIST_BYTES_MAX;
    if (apm2_call_list(caller_session(request->caller), &selection, &call, &why))
        pending_start(callback.pending, call, callback.done, callback.state);
    else
        etcd_request_fail_for(request, &why);
}

static void note_write(const struct etcd_request *request, const struct object_edits *edits)
{
    struct span first = log_text("");
    uint64_t n = 0;

    for (uint32_t i = 0; i < edits->n; i++) {
        const enum object_action action = edits->list[i].action;
        if ((action == OBJECT_PUT || action == OBJECT_DELETE || action == OBJECT_DELETE_RANGE) &&
            n++ == 0)
            first = edits->list[i].name;
    }
    if (n > 0)
        exchange_note_write(request->exchange, first, n);
}

/* The library adds at least as much to the timeout of the call. */
static uint64_t spreading_ms(const struct etcd_request *request, const struct object_edits *edits)
{
    size_t n_bytes = 0;

    for (uint32_t i = 0; i < edits->n; i++)
        n_bytes += edits->list[i].value.size;
    return apm2_session_spreading_ms(caller_session(request->caller), n_bytes);
}

void etcd_request_change(struct etcd_request *request, const struct object_edits *edits,
                         struct etcd_callback callback)
{
    struct apm2_error_detail why;
    struct apm2_call *call;
    struct apm2_transaction transaction = {.size = sizeof(transaction)};

    transaction.timeout_ms = etcd_request_left_ms(request);
    transaction.before_ms = clock_wall_ms() + transaction.timeout_ms + stretch_ms(request) +
                            spreading_ms(request, edits) + LATE_WRITE_MS;
    note_write(request, edits);
    if (apm2_call_edits(caller_session(request->caller), &transaction, edits, &call, &why))
        pending_start(callback.pending, call, callback.done, callback.state);
    else
        etcd_request_fail_for(request, &why);
}
