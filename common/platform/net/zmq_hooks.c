#include "common/platform/net/zmq_hooks.h"

#include <errno.h>
#include <sodium.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <zmq.h>

#include "common/platform/net/zmtp_filter.h"
#include "common/platform/os/import_table.h"
#include "common/pure/base/must.h"

/* The kernel's default limit. A connection with a higher descriptor is refused. Only the pages that
 * are used take memory. */
#define DESCRIPTORS_MAX 1048576
/* libzmq names a context's threads after a number of our choice. */
#define THREAD_PREFIX 2762
#define THREAD_NAME "2762/ZMQbg/"
#define THREAD_NAME_BYTES 16
/* In an opened INITIATE they stand behind the client's key and its vouch (ZeroMQ RFC 26). */
#define PROPERTIES_AT (crypto_box_ZEROBYTES + 32 + 96)
#define DEALER_TYPE "\013Socket-Type\0\0\0\006DEALER"

static _Thread_local char thread_name[THREAD_NAME_BYTES];

static bool is_our_thread(void)
{
    if (thread_name[0] == 0)
        (void)prctl(PR_GET_NAME, thread_name);
    return memcmp(thread_name, THREAD_NAME, sizeof(THREAD_NAME) - 1) == 0;
}

/* ---- what stands outside the encryption ---- */

struct stream {
    ino_t inode; /* tells a new connection from the last one with this descriptor */
    bool is_local;
    struct zmtp_filter filter;
};

/* By descriptor. Each is used by the one thread of libzmq that reads the connection. */
static struct stream streams[DESCRIPTORS_MAX];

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

static ssize_t filtered_recv(int fd, void *bytes, size_t size, int flags)
{
    ssize_t n = recv(fd, bytes, size, flags);

    if (n <= 0 || !is_our_thread() || allows(fd, span_of(bytes, (size_t)n)))
        return n;
    errno = ECONNRESET;
    return -1;
}

/* ---- what stands inside it ---- */

/* libzmq calls it with the key that a server names in its WELCOME. For a key of small order, such
 * as 32 zero bytes, libsodium reports a failure, and libzmq 4.3.4 aborts: any server could end the
 * process that dials it. With a random key the handshake fails like any other that is wrong. */
static int share_key(unsigned char *shared, const unsigned char *public_key,
                     const unsigned char *secret)
{
    if (crypto_box_beforenm(shared, public_key, secret) != 0)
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

/* Refuses all other properties. libzmq keeps them in 27 times their bytes. It aborts if a client
 * has named an identity that it later gives to another, and it never frees the messages of a client
 * whose identity was taken already. */
/* NOLINTNEXTLINE(readability-function-size): libsodium's parameters */
static int open_command(unsigned char *plain, const unsigned char *box, unsigned long long size,
                        const unsigned char *nonce, const unsigned char *public_key,
                        const unsigned char *secret)
{
    static const char initiate[] = "CurveZMQINITIATE";

    if (crypto_box_open(plain, box, size, nonce, public_key, secret) != 0)
        return -1;
    if (!is_our_thread() || memcmp(nonce, initiate, sizeof(initiate) - 1) != 0)
        return 0;
    return size > PROPERTIES_AT && is_plain_dealer(plain + PROPERTIES_AT, size - PROPERTIES_AT)
               ? 0
               : -1;
}

/* A message's first byte repeats the frame's flags, and libzmq obeys both. */
static int open_message(unsigned char *plain, const unsigned char *box, unsigned long long size,
                        const unsigned char *nonce, const unsigned char *shared)
{
    if (crypto_box_open_easy_afternm(plain, box, size, nonce, shared) != 0)
        return -1;
    return !is_our_thread() || (size > crypto_box_MACBYTES && plain[0] == 0) ? 0 : -1;
}

/* ---- setting them ---- */

static bool are_hooks_set;

__attribute__((constructor)) static void set_hooks(void)
{
    /* A text that lies in libzmq. A function's address may be a stub in the program instead. */
    const void *libzmq = zmq_strerror(ETERM);

    are_hooks_set =
        import_table_replace(libzmq, "crypto_box_beforenm", (void *)share_key) &&
        import_table_replace(libzmq, "crypto_box_open", (void *)open_command) &&
        import_table_replace(libzmq, "crypto_box_open_easy_afternm", (void *)open_message) &&
        import_table_replace(libzmq, "recv", (void *)filtered_recv);
}

void *zmq_hooks_context_new(void)
{
    void *context = are_hooks_set ? zmq_ctx_new() : NULL;

    MUST(context == NULL || zmq_ctx_set(context, ZMQ_THREAD_NAME_PREFIX, THREAD_PREFIX) == 0);
    return context;
}

bool zmq_hooks_hold_for(void *context)
{
    return zmq_ctx_get(context, ZMQ_THREAD_NAME_PREFIX) == THREAD_PREFIX;
}
