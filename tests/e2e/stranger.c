/* stranger: a CURVE client that nobody knows, for the end-to-end tests.
 *
 *   stranger ADDRESS PORT SERVER_KEY_HEX [FRAME_BYTES COUNT]
 *   stranger ADDRESS PORT SERVER_KEY_HEX endless
 *
 * Prints `admitted` or `refused`, as ZeroMQ's own handshake monitor says; once admitted
 * it sends COUNT frames of noise, FRAME_BYTES each, and exits 0. Exit 1 when refused, 2
 * when neither is said within five seconds. With `endless` it sends one message that has
 * no last part, and prints how many MiB it got rid of before it was cut off; exit 1 when it
 * was not. */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <czmq.h>
#include <sodium.h>

#include "common/pure/base/must.h"
#include "tests/support/raw_curve.h"

constexpr int PATIENCE_MS = 5000;
constexpr unsigned FRAME_BYTES_LIMIT = 64u * 1024u * 1024u;
constexpr int ENDLESS_MIB_MAX = 1024;
constexpr int LINGER_MS = 1000;

enum fate { FATE_ADMITTED, FATE_REFUSED, FATE_UNKNOWN };

static uint64_t number(const char *text)
{
    char *end = nullptr;
    unsigned long long value = strtoull(text, &end, 10);
    return *text != 0 && *end == 0 ? value : 0;
}

/* Waits until ZeroMQ's monitor says how the handshake ended. */
static enum fate await_fate(zactor_t *monitor)
{
    enum fate fate = FATE_UNKNOWN;

    zsock_set_rcvtimeo(monitor, PATIENCE_MS);
    while (fate == FATE_UNKNOWN) {
        char *event = zstr_recv(monitor);
        if (event == nullptr)
            break;
        if (strcmp(event, "HANDSHAKE_SUCCEEDED") == 0)
            fate = FATE_ADMITTED;
        else if (strncmp(event, "HANDSHAKE_FAILED", 16) == 0)
            fate = FATE_REFUSED;
        zstr_free(&event);
    }
    return fate;
}

static zactor_t *watch(zsock_t *socket)
{
    zactor_t *monitor = zactor_new(zmonitor, socket);

    MUST(monitor != nullptr && zstr_sendx(monitor, "LISTEN", "ALL", nullptr) == 0);
    MUST(zstr_sendx(monitor, "START", nullptr) == 0 && zsock_wait(monitor) == 0);
    return monitor;
}

/* A socket with a key that was made this moment. */
static zsock_t *new_socket(const uint8_t server[32])
{
    zsock_t *socket = zsock_new(ZMQ_DEALER);
    zcert_t *key = zcert_new();

    MUST(socket != nullptr && key != nullptr);
    zcert_apply(key, socket);
    zcert_destroy(&key);
    zsock_set_curve_serverkey_bin(socket, server);
    zsock_set_sndtimeo(socket, PATIENCE_MS);
    zsock_set_linger(socket, LINGER_MS);
    return socket;
}

static void send_noise(zsock_t *socket, size_t size, uint64_t count)
{
    uint8_t *noise = malloc(size);
    MUST(noise != nullptr);
    for (uint64_t i = 0; i < count; i++) {
        randombytes_buf(noise, size);
        if (zsock_send(socket, "b", noise, size) < 0)
            break; /* cut off: as it should be */
    }
    free(noise);
}

static int connect_to(const char *address, uint64_t port)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    struct timeval patience = {.tv_sec = PATIENCE_MS / 1000};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is_there = fd >= 0 && inet_pton(AF_INET, address, &to.sin_addr) == 1 &&
                    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) == 0 &&
                    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) == 0 &&
                    connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0;
    return is_there ? fd : -1; /* the process ends with it */
}

static int send_endless(const char *address, uint64_t port, const uint8_t server[32])
{
    static uint8_t part[1024 * 1024];
    struct raw_curve curve;
    int mib = 0;
    int fd = connect_to(address, port);
    if (fd < 0 || !raw_curve_connect(fd, server, &curve))
        return 2;
    while (mib < ENDLESS_MIB_MAX &&
           raw_curve_send(&curve, span_of(part, sizeof(part)), (struct raw_flags){.inner = 1}))
        mib++;
    (void)printf("%d\n", mib);
    return mib < ENDLESS_MIB_MAX ? 0 : 1;
}

int main(int argc, char **argv)
{
    uint8_t server[32];
    size_t n = 0;

    if (argc < 4 || argc > 6 || sodium_init() < 0 ||
        sodium_hex2bin(server, sizeof(server), argv[3], strlen(argv[3]), nullptr, &n, nullptr) !=
            0 ||
        n != sizeof(server))
        return 64;
    if (argc == 5)
        return strcmp(argv[4], "endless") == 0 ? send_endless(argv[1], number(argv[2]), server)
                                               : 64;
    uint64_t size = argc == 6 ? number(argv[4]) : 0;
    uint64_t count = argc == 6 ? number(argv[5]) : 0;
    if (size > FRAME_BYTES_LIMIT)
        return 64;

    zsock_t *socket = new_socket(server);
    zactor_t *monitor = watch(socket);
    static const char *const words[] = {"admitted", "refused", "unknown"};
    enum fate fate = zsock_connect(socket, "tcp://%s:%s", argv[1], argv[2]) == 0
                         ? await_fate(monitor)
                         : FATE_UNKNOWN;
    (void)puts(words[fate]);
    if (fate == FATE_ADMITTED && size > 0)
        send_noise(socket, (size_t)size, count);
    zactor_destroy(&monitor);
    zsock_destroy(&socket);
    return (int)fate;
}
