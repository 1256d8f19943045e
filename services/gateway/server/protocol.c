#include "services/gateway/server/protocol.h"

#include <gnutls/gnutls.h>
#include <nghttp2/nghttp2.h>
#include <string.h>
#include <strings.h>

#include "common/platform/os/log.h"

constexpr unsigned RECORD_HEAD_BYTES = 5;
constexpr unsigned MESSAGE_HEAD_BYTES = 4;
constexpr unsigned RECORD_HANDSHAKE = 22;
constexpr unsigned EXTENSION_ALPN = 16;

struct offers {
    bool has_http1, has_http2;
};

static int read_extension(void *state, unsigned id, const unsigned char *bytes, unsigned size)
{
    struct offers *offers = state;

    for (size_t at = 2; id == EXTENSION_ALPN && at < size && bytes[at] < size - at;
         at += 1u + bytes[at]) {
        const struct span name = span_of(bytes + at + 1, bytes[at]);
        offers->has_http1 |= span_eq(name, log_text("http/1.1"));
        offers->has_http2 |= span_eq(name, log_text("h2"));
    }
    return 0;
}

static enum protocol protocol_of_hello(struct span first)
{
    struct offers offers = {false, false};

    if (first.data[0] != RECORD_HANDSHAKE)
        return PROTOCOL_HTTP1;
    if (first.size < RECORD_HEAD_BYTES)
        return PROTOCOL_UNDECIDED;
    unsigned size = (unsigned)first.data[3] << 8 | first.data[4];
    if (size <= MESSAGE_HEAD_BYTES || RECORD_HEAD_BYTES + size > PROTOCOL_BYTES_MAX)
        return PROTOCOL_HTTP1;
    if (first.size < RECORD_HEAD_BYTES + size)
        return PROTOCOL_UNDECIDED;
    const gnutls_datum_t hello = {(uint8_t *)(uintptr_t)first.data + RECORD_HEAD_BYTES +
                                      MESSAGE_HEAD_BYTES,
                                  size - MESSAGE_HEAD_BYTES};
    (void)gnutls_ext_raw_parse(&offers, read_extension, &hello,
                               GNUTLS_EXT_RAW_FLAG_TLS_CLIENT_HELLO);
    return offers.has_http2 && !offers.has_http1 ? PROTOCOL_GRPC : PROTOCOL_HTTP1;
}

enum protocol protocol_of(struct span first, bool is_tls)
{
    size_t size = first.size < NGHTTP2_CLIENT_MAGIC_LEN ? first.size : NGHTTP2_CLIENT_MAGIC_LEN;

    if (size == 0)
        return PROTOCOL_UNDECIDED;
    if (is_tls)
        return protocol_of_hello(first);
    if (memcmp(first.data, NGHTTP2_CLIENT_MAGIC, size) != 0)
        return PROTOCOL_HTTP1;
    return size == NGHTTP2_CLIENT_MAGIC_LEN ? PROTOCOL_GRPC : PROTOCOL_UNDECIDED;
}

bool protocol_may_bring_cookies(struct span first)
{
    static const char *const signs[] = {"\r\nCookie:", "\r\nX-Forwarded-"};
    const uint8_t *end = memmem(first.data, first.size, "\r\n\r\n", 4);

    if (end == nullptr)
        return true;
    for (const uint8_t *at = first.data; at < end; at++)
        for (size_t i = 0; *at == '\r' && i < N_ELEMENTS(signs); i++)
            if (strncasecmp((const char *)at, signs[i], strlen(signs[i])) == 0)
                return true; /* the comparison cannot pass the head's last line break */
    return false;
}
