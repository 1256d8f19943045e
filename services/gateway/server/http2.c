#include "services/gateway/server/http2.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/bucket.h"
#include "common/pure/base/must.h"
#include "services/gateway/server/caller_lookup.h"
#include "services/gateway/server/connection.h"
#include "services/gateway/server/exchange_life.h"
#include "services/gateway/server/grpc.h"
#include "services/gateway/server/handshakes.h"

constexpr unsigned SLICE_US = 1000;
#define READ_BYTES (16u * KIB) /* one record of TLS, so that GnuTLS keeps none back */
constexpr unsigned READS_PER_TURN = 4;
#define WRITE_BYTES (64u * KIB)
constexpr unsigned WRITES_PER_TURN = 8;
#define KEPT_BYTES (8u * KIB)
#define CONNECTION_WINDOW_BYTES (8 * MIB)
constexpr unsigned PING_GAP_MS = 1000;
#define UPLOAD_BYTES (16u * KIB)

struct http2 {
    struct connection *connection;
    nghttp2_session *session; /* nullptr until the handshake of TLS is over */
    gnutls_session_t tls;     /* nullptr: plain */
    struct list calls;
    uint32_t n_calls;
    struct buf output;
    struct bucket frames;
    uint64_t pinged_ms;
    size_t n_received; /* bytes of messages since anything was sent */
    uint32_t events;   /* that epoll waits for */
    bool is_readable, is_flooded, has_greeted;
};

void http2_hear(struct http2 *http2, uint32_t events)
{
    http2->is_readable |= events != EPOLLOUT;
    connection_wake(http2->connection);
}

/* ---- nghttp2's callbacks ---- */

static int on_frame_begun(nghttp2_session *, const nghttp2_frame_hd *head, void *state)
{
    struct http2 *http2 = state;
    bool is_stranger = http2->connection->rank == RANK_STRANGER;
    uint64_t per_s = is_stranger ? HTTP2_STRANGER_FRAMES_PER_S : HTTP2_CONTROL_FRAMES_PER_S;
    bool is_work = head->type == NGHTTP2_HEADERS || head->type == NGHTTP2_WINDOW_UPDATE ||
                   (head->type == NGHTTP2_DATA &&
                    (head->length > 0 || (head->flags & NGHTTP2_FLAG_END_STREAM) != 0));

    http2->has_greeted = true;
    if (is_work && !is_stranger)
        return 0;
    if (http2->frames.per_s != per_s)
        http2->frames = bucket_full(per_s, clock_mono_us());
    http2->is_flooded = !bucket_take(&http2->frames, 1, clock_mono_us()) ||
                        (is_stranger && http2->n_calls > HTTP2_STRANGER_STREAMS_MAX);
    return http2->is_flooded ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

static bool is_request(const nghttp2_frame *frame)
{
    return frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
}

static int on_headers_begun(nghttp2_session *session, const nghttp2_frame *frame, void *state)
{
    struct http2 *http2 = state;

    if (!is_request(frame))
        return 0;
    struct grpc_call *call = grpc_call_new(http2->connection, session, frame->hd.stream_id);
    list_append(&http2->calls, &call->link);
    http2->n_calls++;
    return nghttp2_session_set_stream_user_data(session, frame->hd.stream_id, call);
}

/* NOLINTNEXTLINE(readability-function-size): nghttp2 chooses the parameters */
static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_size, const uint8_t *value, size_t value_size, uint8_t flags,
                     void *state)
{
    struct grpc_call *call = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);

    (void)flags, (void)state;
    return call == nullptr ||
                   (is_request(frame) &&
                    grpc_call_on_header(call, span_of(name, name_size), span_of(value, value_size)))
               ? 0
               : NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
}

/* On a slow link, a client's keep-alive ping waits behind its upload. The client closes the
 * connection unless something else arrives meanwhile. */
static void ping_during_upload(struct http2 *http2, size_t size)
{
    http2->n_received += size;
    if (http2->n_received < UPLOAD_BYTES || clock_mono_ms() < http2->pinged_ms + PING_GAP_MS)
        return;
    http2->n_received = 0;
    http2->pinged_ms = clock_mono_ms();
    (void)nghttp2_submit_ping(http2->session, NGHTTP2_FLAG_NONE, nullptr);
}

/* NOLINTNEXTLINE(readability-function-size): nghttp2 chooses the parameters */
static int on_data(nghttp2_session *session, uint8_t, int32_t id, const uint8_t *bytes, size_t size,
                   void *state)
{
    struct grpc_call *call = nghttp2_session_get_stream_user_data(session, id);

    ping_during_upload(state, size);
    (void)nghttp2_session_consume_connection(session, size); /* no call holds up another */
    if (call != nullptr)
        grpc_call_on_data(call, span_of(bytes, size));
    exchanges_release(((struct http2 *)state)->connection->server);
    return 0;
}

static bool ends_stream(const nghttp2_frame *frame)
{
    return (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
           (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *state)
{
    struct grpc_call *call = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);

    if (call != nullptr && is_request(frame))
        grpc_call_on_head(call);
    if (call != nullptr && frame->hd.type == NGHTTP2_DATA && frame->data.padlen > 0)
        (void)nghttp2_submit_window_update(session, 0, call->id, (int32_t)frame->data.padlen);
    if (call != nullptr && ends_stream(frame))
        grpc_call_on_end(call);
    exchanges_release(((struct http2 *)state)->connection->server);
    return 0;
}

/* After the status, the client need not send the rest of its request. */
static int on_sent(nghttp2_session *session, const nghttp2_frame *frame, void *)
{
    if (ends_stream(frame) &&
        nghttp2_session_get_stream_remote_close(session, frame->hd.stream_id) == 0)
        (void)nghttp2_submit_rst_stream(session, 0, frame->hd.stream_id, NGHTTP2_NO_ERROR);
    return 0;
}

static int on_closed(nghttp2_session *session, int32_t id, uint32_t, void *state)
{
    struct grpc_call *call = nghttp2_session_get_stream_user_data(session, id);

    if (call == nullptr)
        return 0;
    ((struct http2 *)state)->n_calls--;
    (void)nghttp2_session_set_stream_user_data(session, id, nullptr);
    grpc_call_free(call);
    return 0;
}

/* ---- beginning and end ---- */

static void open_session(struct http2 *http2)
{
    static const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, HTTP2_STREAMS_MAX},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, GRPC_WINDOW_BYTES},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, GRPC_HEADER_BYTES_MAX},
    };
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *options;

    MUST(nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0);
    nghttp2_session_callbacks_set_on_begin_frame_callback(callbacks, on_frame_begun);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_headers_begun);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_closed);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_option_set_no_closed_streams(options, 1);
    /* Versions of etcd's Go client send a URL, or a list of them, as :authority. */
    nghttp2_option_set_no_http_messaging(options, 1);
    /* The default would close a connection whose client has ended 1,000 watches. */
    nghttp2_option_set_stream_reset_rate_limit(options, UINT32_MAX, UINT32_MAX);
    MUST(nghttp2_session_server_new2(&http2->session, callbacks, http2, options) == 0);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    (void)nghttp2_submit_settings(http2->session, 0, settings, N_ELEMENTS(settings));
    (void)nghttp2_session_set_local_window_size(http2->session, 0, 0, CONNECTION_WINDOW_BYTES);
    http2_hear(http2, EPOLLIN);
}

void http2_begin(struct connection *connection)
{
    struct server *server = connection->server;
    struct http2 *http2 = connection->http2 = mem_new(1, sizeof(*http2));
    uint8_t name[] = "h2";

    http2->connection = connection;
    buf_init(&http2->output, 2 * WRITE_BYTES);
    if (!connection->listener->url.is_tls) {
        open_session(http2);
        return;
    }
    MUST(gnutls_init(&http2->tls, GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL) == 0);
    MUST(gnutls_priority_set_direct(http2->tls, TLS_PRIORITIES, nullptr) == 0);
    MUST(gnutls_alpn_set_protocols(http2->tls, &(gnutls_datum_t){name, sizeof(name) - 1}, 1, 0) ==
         0);
    gnutls_transport_set_int(http2->tls, connection->fd);
    gnutls_handshake_set_timeout(http2->tls, 0); /* the connection has a deadline */
    connection->tls_session = http2->tls;
    connection->tls =
        tls_serve(server->tls, http2->tls, callers_use_certificates(&server->callers));
    handshake_begin(connection);
}

void http2_shake_hands(struct http2 *http2)
{
    int result = gnutls_handshake(http2->tls);

    if (result == 0)
        open_session(http2);
    else if (gnutls_error_is_fatal(result))
        connection_cut(http2->connection);
}

void http2_drain(struct http2 *http2)
{
    if (http2->session == nullptr)
        return;
    (void)nghttp2_submit_goaway(http2->session, 0,
                                nghttp2_session_get_last_proc_stream_id(http2->session),
                                NGHTTP2_NO_ERROR, nullptr, 0);
    connection_wake(http2->connection);
}

/* ---- the socket ---- */

/* Of a read or a write: its bytes, 0 if it has to wait, or -1 if the connection has ended. */
static ssize_t progress_of(const struct http2 *http2, ssize_t n)
{
    if (n >= 0)
        return n > 0 ? n : -1;
    if (http2->tls != nullptr)
        return n == GNUTLS_E_AGAIN || n == GNUTLS_E_INTERRUPTED ? 0 : -1;
    return errno == EAGAIN || errno == EINTR ? 0 : -1;
}

/* False, here and below: the connection has ended. */
static bool read_input(struct http2 *http2)
{
    UNCLEARED uint8_t bytes[READ_BYTES];
    uint64_t until_us = clock_mono_us() + SLICE_US;

    for (uint32_t i = 0; i < READS_PER_TURN && http2->is_readable && clock_mono_us() < until_us;
         i++) {
        ssize_t n = progress_of(
            http2, http2->tls != nullptr
                       ? gnutls_record_recv(http2->tls, bytes, sizeof(bytes))
                       : recv(http2->connection->fd, bytes, sizeof(bytes), MSG_DONTWAIT));
        ssize_t result = n > 0 ? nghttp2_session_mem_recv(http2->session, bytes, (size_t)n) : n;
        http2->is_flooded |= result == NGHTTP2_ERR_FLOODED;
        if (result < 0)
            return false;
        http2->is_readable = http2->tls != nullptr ? n > 0 : n == sizeof(bytes);
    }
    return true;
}

static bool fill_output(struct http2 *http2)
{
    while (http2->output.size < WRITE_BYTES) {
        const uint8_t *bytes;
        ssize_t n = nghttp2_session_mem_send(http2->session, &bytes);
        if (n <= 0)
            return n == 0;
        MUST(buf_append(&http2->output, bytes, (size_t)n));
    }
    return true;
}

static bool send_output(struct http2 *http2)
{
    struct buf *output = &http2->output;
    size_t at = 0;
    ssize_t n = 1;

    while (at < output->size && n > 0) {
        n = progress_of(http2,
                        http2->tls != nullptr
                            ? gnutls_record_send(http2->tls, output->data + at, output->size - at)
                            : send(http2->connection->fd, output->data + at, output->size - at,
                                   MSG_NOSIGNAL | MSG_DONTWAIT));
        at += n > 0 ? (size_t)n : 0;
    }
    if (at > 0) {
        buf_consume(output, at);
        http2->n_received = 0;
        http2->connection->phase =
            http2->has_greeted ? PHASE_READING : PHASE_NEW; /* so its deadline is set anew */
    }
    return n >= 0;
}

/* Output that remains afterwards waits for the socket. */
static bool write_output(struct http2 *http2)
{
    for (uint32_t i = 0; i < WRITES_PER_TURN; i++) {
        if ((http2->output.size == 0 && !fill_output(http2)) || !send_output(http2))
            return false;
        if (http2->output.size > 0 || !nghttp2_session_want_write(http2->session))
            return true;
    }
    connection_wake(http2->connection);
    return true;
}

/* ---- turns ---- */

static void close_connection(struct http2 *http2)
{
    struct connection *connection = http2->connection;

    if (http2->is_flooded)
        metric_add(connection->server->env->metrics, METRIC_gateway_refused_total, LABEL_too_many,
                   1);
    if (http2->session != nullptr) {
        (void)nghttp2_session_terminate_session(
            http2->session, http2->is_flooded ? NGHTTP2_ENHANCE_YOUR_CALM : NGHTTP2_NO_ERROR);
        (void)write_output(http2);
    }
    while (http2->calls.first != nullptr)
        grpc_call_free(OWNER_OF(http2->calls.first, struct grpc_call, link));
    nghttp2_session_del(http2->session);
    if (http2->tls != nullptr)
        gnutls_deinit(http2->tls);
    buf_release(&http2->output);
    list_remove(&http2->connection->in_due);
    free(http2);
    connection_free(connection);
}

static void wait_for_socket(struct http2 *http2)
{
    struct connection *connection = http2->connection;
    bool is_blocked = http2->output.size > 0;
    enum connection_phase phase =
        is_blocked ? PHASE_WRITING : (http2->n_calls > 0 ? PHASE_WAITING : PHASE_IDLE);
    struct epoll_event event = {.events = is_blocked ? EPOLLOUT : EPOLLIN, .data.ptr = connection};

    if (event.events != http2->events)
        (void)epoll_ctl(connection->server->connections.peers_fd, EPOLL_CTL_MOD, connection->fd,
                        &event);
    http2->events = event.events;
    if (http2->has_greeted && phase != connection->phase)
        connection_enter(connection, phase);
    if (phase == PHASE_IDLE && connection->rank == RANK_IN_USE)
        connection_set_rank(connection, RANK_IDLE);
    if (!is_blocked && http2->output.capacity > KEPT_BYTES) {
        buf_release(&http2->output);
        buf_init(&http2->output, 2 * WRITE_BYTES);
    }
}

static bool serve(struct http2 *http2)
{
    if (http2->session == nullptr)
        return true;
    if (!write_output(http2) ||
        (http2->output.size == 0 && !(read_input(http2) && write_output(http2))))
        return false;
    wait_for_socket(http2);
    return http2->output.size > 0 || nghttp2_session_want_read(http2->session) ||
           nghttp2_session_want_write(http2->session);
}

void http2_turn(struct list *due)
{
    for (uint64_t until_us = clock_mono_us() + SLICE_US;
         due->first != nullptr && clock_mono_us() < until_us;) {
        struct list_link *link = due->first;
        struct http2 *http2 = OWNER_OF(link, struct connection, in_due)->http2;
        list_remove(link);
        MUST(due->first != link);
        if (http2->connection->rank == RANK_CUT || !serve(http2))
            close_connection(http2);
    }
}
