#include "tests/bench/grpc.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/pure/base/must.h"

constexpr unsigned PORT = 2379;
constexpr unsigned PREFIX_BYTES = 5; /* of a message: a flag and its size */
constexpr int CREDIT = 65535;        /* bytes that a side takes before it says more */

enum frame { DATA, HEADERS, RST_STREAM = 3, SETTINGS, PING = 6, GOAWAY, WINDOW_UPDATE };
constexpr unsigned END_STREAM = 1;
constexpr unsigned ACK = 1;
constexpr unsigned END_HEADERS = 4;
constexpr unsigned SETTING_BYTES = 6;
constexpr unsigned INITIAL_WINDOW_SIZE = 4;

[[noreturn]] static void die(const char *why)
{
    (void)fprintf(stderr, "etcd: %s\n", why);
    exit(1);
}

/* ---- what is sent ---- */

static uint8_t *put_u32(uint8_t *at, uint32_t value)
{
    value = htonl(value);
    memcpy(at, &value, sizeof(value));
    return at + sizeof(value);
}

static uint8_t *put_frame(uint8_t *at, size_t size, enum frame type, uint8_t flags, uint32_t stream)
{
    (void)put_u32(at, (uint32_t)size << 8);
    at[3] = (uint8_t)type;
    at[4] = flags;
    return put_u32(at + 5, stream);
}

static void send_all(const struct grpc_line *line, const uint8_t *data, size_t size)
{
    while (size > 0) {
        ssize_t n = line->tls != nullptr ? gnutls_record_send(line->tls, data, size)
                                         : send(line->fd, data, size, MSG_NOSIGNAL);
        if (n <= 0)
            die("a member closed the connection");
        data += n;
        size -= (size_t)n;
    }
}

uint8_t *grpc_put_field(uint8_t *at, uint32_t number, size_t size)
{
    *at++ = (uint8_t)(number << 3 | 2);
    for (; size > 127; size >>= 7)
        *at++ = (uint8_t)(size | 128);
    *at++ = (uint8_t)size;
    return at;
}

/* HPACK without a memory (RFC 7541, 6.2.2): names by their number in its table, or spelled out. */
static size_t put_headers(uint8_t *at, const char *path)
{
    static const char first[] = "\x83\x86\x01\4etcd\x04"; /* POST, http, :authority, :path */
    static const char last[] = "\x0f\x10\x10"
                               "application/grpc" /* content-type */
                               "\0\2te\10trailers";
    uint8_t *start = at;

    memcpy(at, first, sizeof(first) - 1);
    at += sizeof(first) - 1;
    *at++ = (uint8_t)strlen(path);
    memcpy(at, path, strlen(path));
    at += strlen(path);
    memcpy(at, last, sizeof(last) - 1);
    return (size_t)(at + sizeof(last) - 1 - start);
}

bool grpc_call(struct grpc_line *line, const char *path, struct span message, uint64_t tag)
{
    static uint8_t out[2 * (GRPC_FRAME_HEAD + GRPC_FRAME_MAX)];
    uint32_t stream = line->next;
    size_t headers = put_headers(out + GRPC_FRAME_HEAD, path), size = PREFIX_BYTES + message.size;

    MUST(size <= GRPC_FRAME_MAX);
    if (line->credit < (int64_t)size)
        return false;
    uint8_t *at = put_frame(out, headers, HEADERS, END_HEADERS, stream) + headers;
    at = put_frame(at, size, DATA, END_STREAM, stream);
    *at++ = 0; /* not compressed */
    at = put_u32(at, (uint32_t)message.size);
    memcpy(at, message.data, message.size);
    line->streams[stream / 2 % GRPC_STREAMS] = (struct grpc_stream){.tag = tag};
    line->credit -= (int64_t)size;
    line->next += 2;
    send_all(line, out, (size_t)(at - out) + message.size);
    return true;
}

/* ---- what comes back ---- */

static uint32_t get_u32(const uint8_t *at)
{
    uint32_t value;

    memcpy(&value, at, sizeof(value));
    return ntohl(value);
}

/* Returns the stream if the frame ends it. */
static const struct grpc_stream *take_frame(struct grpc_line *line, uint8_t *frame, size_t size)
{
    enum frame type = (enum frame)frame[3];
    uint32_t id = get_u32(frame + 5);
    struct grpc_stream *stream = &line->streams[id / 2 % GRPC_STREAMS];

    if ((type == SETTINGS || type == PING) && !(frame[4] & ACK)) {
        size_t body = type == PING ? size : 0; /* a PING comes back as it was */
        (void)put_frame(frame, body, type, ACK, 0);
        send_all(line, frame, GRPC_FRAME_HEAD + body);
    } else if (type == WINDOW_UPDATE && id == 0) {
        line->credit += get_u32(frame + GRPC_FRAME_HEAD);
    } else if (type == GOAWAY) {
        die("a member refuses the connection");
    } else if (type == DATA) {
        stream->has_body = true;
        line->n_data_frames++;
    }
    return type == RST_STREAM || (type <= HEADERS && (frame[4] & END_STREAM)) ? stream : nullptr;
}

void grpc_receive(struct grpc_line *line, grpc_on_end *on_end, void *context)
{
    /* There is room for a whole TLS record, so GnuTLS keeps nothing back that poll would miss. */
    const size_t room = sizeof(line->in) - line->n_in;
    ssize_t n = line->tls != nullptr ? gnutls_record_recv(line->tls, line->in + line->n_in, room)
                                     : recv(line->fd, line->in + line->n_in, room, 0);
    size_t at = 0;

    if (n == GNUTLS_E_AGAIN) /* a session ticket */
        return;
    if (n <= 0)
        die("a member closed the connection");
    line->n_in += (size_t)n;
    while (line->n_in - at >= GRPC_FRAME_HEAD) {
        size_t size = get_u32(line->in + at) >> 8;
        if (size > GRPC_FRAME_MAX)
            die("a frame is too long");
        if (line->n_in - at < GRPC_FRAME_HEAD + size)
            break;
        const struct grpc_stream *ended = take_frame(line, line->in + at, size);
        if (ended != nullptr)
            on_end(context, ended);
        at += GRPC_FRAME_HEAD + size;
    }
    line->n_in -= at;
    memmove(line->in, line->in + at, line->n_in);
}

static gnutls_session_t start_tls(int fd, const char *address, const char *authority)
{
    static unsigned char protocol[] = "h2";
    const char *certificate = getenv("ETCDCTL_CERT"), *key = getenv("ETCDCTL_KEY");
    const gnutls_x509_crt_fmt_t pem = GNUTLS_X509_FMT_PEM;
    gnutls_certificate_credentials_t credentials = nullptr;
    gnutls_session_t tls = nullptr;

    MUST(gnutls_certificate_allocate_credentials(&credentials) == 0);
    if (certificate == nullptr || key == nullptr ||
        gnutls_certificate_set_x509_trust_file(credentials, authority, pem) <= 0 ||
        gnutls_certificate_set_x509_key_file(credentials, certificate, key, pem) < 0)
        die("ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY must name PEM files");
    MUST(gnutls_init(&tls, GNUTLS_CLIENT | GNUTLS_NO_SIGNAL) == 0);
    MUST(gnutls_set_default_priority(tls) == 0);
    MUST(gnutls_credentials_set(tls, GNUTLS_CRD_CERTIFICATE, credentials) == 0);
    MUST(gnutls_alpn_set_protocols(tls, &(gnutls_datum_t){protocol, 2}, 1, 0) == 0);
    gnutls_session_set_verify_cert(tls, address, 0);
    gnutls_transport_set_int(tls, fd);
    const int result = gnutls_handshake(tls);
    if (result < 0)
        die(gnutls_strerror(result));
    return tls;
}

void grpc_connect(struct grpc_line *line, const char *address)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    struct sockaddr_in member = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    uint8_t hello[2 * GRPC_FRAME_HEAD + SETTING_BYTES + 4];
    const char *authority = getenv("ETCDCTL_CACERT");
    int yes = 1;

    if (inet_pton(AF_INET, address, &member.sin_addr) != 1)
        die("an address is four numbers with dots");
    line->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (line->fd < 0 || connect(line->fd, (struct sockaddr *)&member, sizeof(member)) != 0 ||
        setsockopt(line->fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes)) != 0)
        die("no connection");
    line->tls = authority != nullptr ? start_tls(line->fd, address, authority) : nullptr;
    line->next = 1;
    line->credit = CREDIT;
    send_all(line, (const uint8_t *)preface, sizeof(preface) - 1);
    /* Room for all answers of a run, in each stream and on the line. */
    uint8_t *at = put_frame(hello, SETTING_BYTES, SETTINGS, 0, 0);
    *at++ = 0;
    *at++ = INITIAL_WINDOW_SIZE;
    at = put_frame(put_u32(at, INT32_MAX), 4, WINDOW_UPDATE, 0, 0);
    (void)put_u32(at, INT32_MAX - CREDIT);
    send_all(line, hello, sizeof(hello));
}
