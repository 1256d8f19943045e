/* gRPC's framing and status on the client's side of an HTTP/2 session. */
#include "tests/whole/net/rpc.h"

#include <endian.h>
#include <nghttp2/nghttp2.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "tests/whole/net/streams.h"

constexpr unsigned PREFIX_BYTES = 5; /* a flag for compression, and the message's size */
#define BUFFER_BYTES_MAX (64 * MIB)

static void end_without_status(struct rpc *rpc, enum rpc_code code, const char *message)
{
    if (rpc == nullptr || rpc->is_over)
        return;
    rpc->is_over = true;
    rpc->code = code;
    (void)snprintf(rpc->message, sizeof(rpc->message), "%s", message);
}

/* ---- nghttp2's callbacks ---- */

/* NOLINTNEXTLINE(readability-function-size): nghttp2 chooses the parameters */
static int on_header(nghttp2_session *session, const nghttp2_frame *frame, nghttp2_rcbuf *name,
                     nghttp2_rcbuf *value, uint8_t flags, void *channel)
{
    struct rpc *rpc = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    const char *field = (const char *)nghttp2_rcbuf_get_buf(name).base;
    const char *text = (const char *)nghttp2_rcbuf_get_buf(value).base;

    if (rpc == nullptr)
        return 0;
    rpc->is_accepted = true;
    if (strcmp(field, "grpc-status") == 0) {
        rpc->code = (unsigned)strtoul(text, nullptr, 10);
        rpc->is_over = true;
    } else if (strcmp(field, "grpc-message") == 0) {
        (void)snprintf(rpc->message, sizeof(rpc->message), "%.255s", text);
    }
    return 0;
}

/* NOLINTNEXTLINE(readability-function-size): nghttp2 chooses the parameters */
static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *bytes,
                   size_t size, void *channel)
{
    struct rpc *rpc = nghttp2_session_get_stream_user_data(session, id);

    MUST(rpc == nullptr || buf_append(&rpc->input, bytes, size));
    return 0;
}

static int on_closed(nghttp2_session *session, int32_t id, uint32_t code, void *channel)
{
    struct rpc *rpc = nghttp2_session_get_stream_user_data(session, id);
    const bool has_met_goaway =
        rpc != nullptr && !rpc->is_accepted && code == NGHTTP2_REFUSED_STREAM;

    end_without_status(rpc, has_met_goaway ? RPC_DISCONNECTED : RPC_RESET,
                       nghttp2_http2_strerror(code));
    return 0;
}

/* NOLINTNEXTLINE(readability-function-size): nghttp2 chooses the parameters */
static ssize_t on_writable(nghttp2_session *session, int32_t id, uint8_t *out, size_t capacity,
                           uint32_t *flags, nghttp2_data_source *source, void *channel)
{
    struct rpc *rpc = source->ptr;
    const size_t size = least(capacity, rpc->output.size);

    if (size == 0)
        return NGHTTP2_ERR_DEFERRED;
    memcpy(out, rpc->output.data, size);
    buf_consume(&rpc->output, size);
    if (rpc->output.size == 0 && rpc->has_sent_all)
        *flags = NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)size;
}

/* ---- the connection ---- */

static void connect_channel(struct rpc_channel *channel)
{
    const nghttp2_settings_entry window = {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE,
                                           draw_scale(KIB, 128 * KIB)};
    nghttp2_session_callbacks *callbacks;

    channel->fd = stream_connect(channel->host);
    if (channel->fd < 0)
        return;
    MUST(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_header_callback2(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_closed);
    MUST(nghttp2_session_client_new(&channel->session, callbacks, channel) == 0);
    nghttp2_session_callbacks_del(callbacks);
    MUST(nghttp2_submit_settings(channel->session, 0, &window, 1) == 0);
}

void rpc_disconnect(struct rpc_channel *channel)
{
    for (; channel->newest != nullptr; channel->newest = channel->newest->older)
        end_without_status(channel->newest, RPC_DISCONNECTED, "no connection");
    if (channel->session == nullptr)
        return;
    nghttp2_session_del(channel->session);
    channel->session = nullptr;
    (void)close(channel->fd);
}

static void write_output(struct rpc_channel *channel)
{
    const uint8_t *bytes;

    for (ssize_t n; (n = nghttp2_session_mem_send(channel->session, &bytes)) > 0;)
        (void)send(channel->fd, bytes, (size_t)n, 0);
}

static void read_input(struct rpc_channel *channel)
{
    while (channel->session != nullptr && descriptor_is_ready(descriptor_of(channel->fd))) {
        struct packet *packet = descriptor_take(descriptor_of(channel->fd));
        if (packet->size == 0)
            rpc_disconnect(channel);
        else if (nghttp2_session_mem_recv(channel->session, packet->bytes, packet->size) < 0)
            violation("true answers", "%s does not speak HTTP/2", channel->host->name);
        else
            write_output(channel);
        free(packet);
    }
}

/* ---- calls ---- */

static nghttp2_nv header_of(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value), 0};
}

struct rpc *rpc_start(struct rpc_channel *channel, const char *method, bool needs_leader)
{
    const nghttp2_nv headers[] = {header_of(":method", "POST"),
                                  header_of(":scheme", "http"),
                                  header_of(":path", method),
                                  header_of(":authority", "127.0.0.1:2379"),
                                  header_of("content-type", "application/grpc"),
                                  header_of("token", channel->token),
                                  header_of("hasleader", "true")};
    struct rpc *rpc = mem_new(1, sizeof(*rpc));
    const nghttp2_data_provider provider = {.source.ptr = rpc, .read_callback = on_writable};

    read_input(channel);
    if (channel->session == nullptr)
        connect_channel(channel);
    *rpc = (struct rpc){channel, channel->newest, .id = -1, .output.max = BUFFER_BYTES_MAX,
                        .input.max = BUFFER_BYTES_MAX};
    channel->newest = rpc;
    if (channel->session != nullptr)
        rpc->id = nghttp2_submit_request(channel->session, nullptr, headers,
                                         N_ELEMENTS(headers) - !needs_leader, &provider, rpc);
    if (rpc->id < 0)
        rpc_disconnect(channel);
    return rpc;
}

void rpc_send(struct rpc *rpc, const void *message, bool is_last)
{
    if (rpc->is_over)
        return;
    const size_t size = protobuf_c_message_get_packed_size(message);
    const uint32_t length = htobe32((uint32_t)size);

    MUST(buf_char(&rpc->output, 0) && buf_append(&rpc->output, &length, sizeof(length)));
    buf_grow(&rpc->output, protobuf_c_message_pack(message, buf_reserve(&rpc->output, size)));
    rpc->has_sent_all = is_last;
    (void)nghttp2_session_resume_data(rpc->channel->session, rpc->id);
    write_output(rpc->channel);
}

static void *take_message(struct buf *input, const ProtobufCMessageDescriptor *type)
{
    uint32_t length;

    if (input->size < PREFIX_BYTES)
        return nullptr;
    memcpy(&length, input->data + 1, sizeof(length));
    length = be32toh(length);
    if (input->size < PREFIX_BYTES + length)
        return nullptr;
    void *message = protobuf_c_message_unpack(type, nullptr, length, input->data + PREFIX_BYTES);
    if (message == nullptr)
        violation("true answers", "an answer is no %s", type->short_name);
    buf_consume(input, PREFIX_BYTES + length);
    return message;
}

void *rpc_receive(struct rpc *rpc, const ProtobufCMessageDescriptor *type, uint64_t until_us)
{
    for (;;) {
        read_input(rpc->channel);
        void *message = take_message(&rpc->input, type);
        if (message != nullptr || rpc->is_over || true_us >= until_us)
            return message;
        struct descriptor *stream = descriptor_of(rpc->channel->fd);
        descriptors_wait(&stream, 1, until_us);
    }
}

void rpc_cancel(struct rpc *rpc)
{
    if (rpc->is_over)
        return;
    end_without_status(rpc, RPC_CANCELLED, "the client has given up");
    (void)nghttp2_submit_rst_stream(rpc->channel->session, 0, rpc->id, NGHTTP2_CANCEL);
    write_output(rpc->channel);
}
