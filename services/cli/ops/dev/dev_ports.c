#include "services/cli/ops/dev/dev_ports.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/base/listener.h"

constexpr unsigned PAUSE_MS = 200;

bool dev_net_is_valid(const char *net)
{
    char address[64];
    struct in_addr parsed;
    if (snprintf(address, sizeof(address), "%s.1", net) >= (int)sizeof(address))
        return false;
    return inet_pton(AF_INET, address, &parsed) == 1 && ntohl(parsed.s_addr) >> 24 == 127;
}

/* 0 or errno. As the services do: a port in TIME_WAIT is free. */
static int try_bind(const char *address, uint16_t port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(port)};
    if (inet_pton(AF_INET, address, &at.sin_addr) != 1)
        return EADDRNOTAVAIL;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno;
    int on = 1, error = 0;
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
        bind(fd, (const struct sockaddr *)&at, sizeof(at)) != 0 || listen(fd, 1) != 0)
        error = errno;
    (void)close(fd);
    return error;
}

/* Whose port it is may also listen at the last loopback address, which no cluster uses: then at all
 * of them, and another block is of no help. */
static enum apm_err say_in_use(const char *address, uint16_t port, struct command_error *error)
{
    bool is_everywhere = try_bind("127.255.255.254", port) == EADDRINUSE;

    (void)command_fail(error, APM_ERR_PORT_IN_USE, "%s:%u is in use", address, port);
    if (is_everywhere)
        command_hint(error,
                     "this host's own node? set listen in " CLUSTER_HOST_CONFIG " to its address "
                     "alone, or find the process: ss -ltnp '( sport = :%u )'",
                     port);
    else
        command_hint(error,
                     "another cluster? apm2 dev up --net 127.0.11, or find the process: ss -ltnp "
                     "'( sport = :%u )'",
                     port);
    return APM_ERR_PORT_IN_USE;
}

static enum apm_err check(const char *address, uint16_t port, struct command_error *error)
{
    int failure = try_bind(address, port);
    if (failure == 0)
        return APM_OK;
    if (failure == EADDRINUSE)
        return say_in_use(address, port, error);
    (void)command_fail(error, APM_ERR_CONFIG, "cannot listen on %s:%u: %s", address, port,
                       strerror(failure));
    command_hint(error, "choose a loopback block of this host: --net 127.0.10");
    return APM_ERR_CONFIG;
}

static enum apm_err check_all(const struct dev_ports *wanted, struct command_error *error)
{
    static const uint16_t ports[] = {9090, 9091, 9095, 9096, 9097, 9470, 9471, 9472, 9473, 9474};
    for (uint32_t i = 0; i < wanted->n_nodes; i++) {
        char address[64];
        (void)snprintf(address, sizeof(address), "%s.%u", wanted->net, i + 1);
        for (size_t j = 0; j < N_ELEMENTS(ports); j++) {
            enum apm_err err = check(address, ports[j], error);
            if (err != APM_OK)
                return err;
        }
    }
    return APM_OK;
}

enum apm_err dev_ports_check_gateway(const char *address, struct command_error *ret_error)
{
    enum apm_err err = check(address, DEV_GATEWAY_PORT, ret_error);

    if (err == APM_ERR_PORT_IN_USE)
        command_hint(ret_error,
                     "stop the etcd or gateway that listens there: ss -ltnp '( sport = :%u )'",
                     DEV_GATEWAY_PORT);
    return err == APM_OK ? check(address, 9475, ret_error) : err;
}

enum apm_err dev_ports_check(const struct dev_ports *ports, struct command_error *ret_error)
{
    uint64_t deadline_ms = clock_mono_ms() + ports->wait_ms;
    for (bool has_said = false;; has_said = true) {
        enum apm_err err = check_all(ports, ret_error);
        if (err != APM_ERR_PORT_IN_USE || clock_mono_ms() >= deadline_ms)
            return err;
        if (!has_said)
            tell_progress("%s: waiting for it to be free", ret_error->message);
        clock_sleep_ms(PAUSE_MS);
    }
}

/* An abstract socket: it is seen by all users of the same loopback addresses, needs no directory,
 * and ends with its process. -1: the name is taken, or errno says what else. */
static int bind_name(const char *net)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    int size = snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "apm2-dev/%s", net);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    socklen_t length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)size);
    if (fd < 0 || bind(fd, (const struct sockaddr *)&name, length) == 0)
        return fd;
    int why = errno;
    (void)close(fd);
    errno = why;
    return -1;
}

enum apm_err dev_net_claim(const char *net, uint64_t timeout_ms, struct lock *ret_lock,
                           struct command_error *ret_error)
{
    uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
    int fd = bind_name(net);
    if (fd < 0 && errno == EADDRINUSE)
        tell_progress("another `apm2 dev up` is starting a cluster on %s: waiting for it", net);
    while (fd < 0 && errno == EADDRINUSE && clock_mono_ms() < deadline_ms) {
        clock_sleep_ms(PAUSE_MS);
        fd = bind_name(net);
    }
    if (fd >= 0) {
        ret_lock->fd = fd;
        return APM_OK;
    }
    (void)command_fail(ret_error, APM_ERR_TIMED_OUT,
                       "another `apm2 dev up` is still starting a cluster on %s: %m", net);
    command_hint(ret_error, "choose another loopback block, as in --net 127.0.11");
    return APM_ERR_TIMED_OUT;
}
