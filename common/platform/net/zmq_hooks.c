#include "common/platform/net/zmq_hooks.h"

#include <dlfcn.h>
#include <errno.h>
#include <sodium.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <zmq.h>

#include "common/platform/net/zmtp_filter.h"

/* A connection with a higher descriptor is refused. Only the pages that are used take memory. */
#define DESCRIPTORS_MAX 65536
/* In an opened INITIATE they stand behind the client's key and its vouch (ZeroMQ RFC 26). */
#define PROPERTIES_AT (crypto_box_ZEROBYTES + 32 + 96)
#define DEALER_TYPE "\013Socket-Type\0\0\0\006DEALER"

/* ---- what stands outside the encryption ---- */

struct stream {
    ino_t inode; /* tells a new connection from the last one with this descriptor */
    bool is_local;
    struct zmtp_filter filter;
};

/* By descriptor. Each is used by the one thread of libzmq that reads the connection. */
static struct stream streams[DESCRIPTORS_MAX];
static struct dl_find_object libzmq;
static ssize_t (*next_recv)(int fd, void *bytes, size_t size, int flags);

__attribute__((constructor)) static void find_libraries(void)
{
    next_recv = (__typeof__(next_recv))dlsym(RTLD_NEXT, "recv");
    (void)_dl_find_object((void *)zmq_version, &libzmq);
}

bool zmq_hooks_are_ready(void)
{
    return next_recv != NULL && libzmq.dlfo_map_start != NULL;
}

static bool is_in_libzmq(const void *code)
{
    return (uintptr_t)code >= (uintptr_t)libzmq.dlfo_map_start &&
           (uintptr_t)code < (uintptr_t)libzmq.dlfo_map_end;
}

static bool is_local(int fd)
{
    int domain = 0;
    socklen_t size = sizeof(domain);

    return getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_UNIX;
}

static bool allows(int fd, struct span bytes)
{
    struct stat status;

    if (fd >= DESCRIPTORS_MAX || fstat(fd, &status) != 0)
        return false;
    struct stream *stream = &streams[fd];
    if (stream->inode != status.st_ino)
        *stream = (struct stream){.inode = status.st_ino, .is_local = is_local(fd)};
    return stream->is_local || zmtp_filter_allows(&stream->filter, bytes);
}

/* It has another name in C, because libc's header may define recv inline. */
__attribute__((visibility("default"))) ssize_t filtered_recv(int fd, void *bytes, size_t size,
                                                             int flags) __asm__("recv");

ssize_t filtered_recv(int fd, void *bytes, size_t size, int flags)
{
    ssize_t n = next_recv(fd, bytes, size, flags);

    if (n <= 0 || !is_in_libzmq(__builtin_return_address(0)) ||
        allows(fd, span_of(bytes, (size_t)n)))
        return n;
    errno = ECONNRESET;
    return -1;
}

/* ---- what stands inside it ---- */

/* libzmq calls it with the key that a server names in
 * its WELCOME. For a key of small order, such as 32 zero bytes, libsodium reports a failure, and
 * libzmq 4.3.4 aborts: any server could end the process that dials it. With a random key the
 * handshake fails like any other that is wrong. */
int crypto_box_beforenm(unsigned char *shared, const unsigned char *public_key,
                        const unsigned char *secret)
{
    if (crypto_box_curve25519xsalsa20poly1305_beforenm(shared, public_key, secret) != 0)
        randombytes_buf(shared, crypto_box_BEFORENMBYTES);
    return 0;
}

/* What a DEALER says of itself in its INITIATE: its type, and perhaps an empty identity. */
static bool is_plain_dealer(const unsigned char *properties, size_t size)
{
    static const char type[] = DEALER_TYPE, all[] = DEALER_TYPE "\010Identity\0\0\0\0";

    return (size == sizeof(type) - 1 || size == sizeof(all) - 1) &&
           memcmp(properties, all, size) == 0;
}

/* Refuses all other properties. libzmq keeps them in 27
 * times their bytes. It aborts if a client has named an identity that it later gives to another,
 * and it never frees the messages of a client whose identity was taken already. */
/* NOLINTNEXTLINE(readability-function-size): libsodium's parameters */
int crypto_box_open(unsigned char *plain, const unsigned char *box, unsigned long long size,
                    const unsigned char *nonce, const unsigned char *public_key,
                    const unsigned char *secret)
{
    static const char initiate[] = "CurveZMQINITIATE";

    if (crypto_box_curve25519xsalsa20poly1305_open(plain, box, size, nonce, public_key, secret) !=
        0)
        return -1;
    if (memcmp(nonce, initiate, sizeof(initiate) - 1) != 0)
        return 0;
    return size > PROPERTIES_AT && is_plain_dealer(plain + PROPERTIES_AT, size - PROPERTIES_AT)
               ? 0
               : -1;
}

/* A message's first byte repeats the frame's flags, and libzmq obeys both. */
int crypto_box_open_easy_afternm(unsigned char *plain, const unsigned char *box,
                                 unsigned long long size, const unsigned char *nonce,
                                 const unsigned char *shared)
{
    static const char message[] = "CurveZMQMESSAGE";

    if (crypto_secretbox_open_easy(plain, box, size, nonce, shared) != 0)
        return -1;
    if (memcmp(nonce, message, sizeof(message) - 1) != 0)
        return 0;
    return size > crypto_box_MACBYTES && plain[0] == 0 ? 0 : -1;
}
