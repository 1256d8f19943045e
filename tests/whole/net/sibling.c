/* Replaces common/platform/service/sibling.c. Operators reach a node through it, and its consensus
 * and anti-entropy reach each other. A stand-in for the monitor acknowledges each report, and has
 * it checked. */
#include <poll.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/platform/service/sibling.h"
#include "tests/whole/checkers/nodes.h"
#include "tests/whole/faults/false_reports.h"
#include "tests/whole/net/net.h"

struct sibling_client {
    struct sibling_config config;
    struct net_socket *socket;
    char path[ADMIN_PATH_MAX + 1];
    struct net_dialer dialer;
};

static bool on_readable(void *arg, short revents)
{
    const struct sibling_client *sibling = arg;
    struct packet *packet = descriptor_await(sibling->socket->inbox);

    sibling->config.received(sibling->config.arg,
                             false_reports_local(span_of(packet->bytes, packet->size)));
    free(packet);
    return false;
}

enum apm_err sibling_open(const struct sibling_config *config, struct sibling_client **ret_sibling)
{
    struct sibling_client *sibling = mem_new(1, sizeof(*sibling));

    *sibling = (struct sibling_client){.config = *config, .socket = net_socket_new()};
    (void)snprintf(sibling->path, sizeof(sibling->path), "%s", config->path);
    loop_add_fd(config->loop, sibling->socket->fd, POLLIN, (struct loop_fn){on_readable, sibling});
    *ret_sibling = sibling;
    return APM_OK;
}

void sibling_close(struct sibling_client **sibling)
{
    if (*sibling == nullptr)
        return;
    loop_remove_fd((*sibling)->config.loop, (*sibling)->socket->fd);
    (void)close((*sibling)->socket->fd);
    free(*sibling);
    *sibling = nullptr;
}

static bool send_to_service(struct sibling_client *sibling, struct span frame)
{
    struct net_dialer *dialer = &sibling->dialer;
    const struct net_socket *listener = net_listener_at(sibling->path);

    if (listener == nullptr)
        return false;
    if (dialer->connection == nullptr || dialer->connection->ends[NET_LISTENER] != listener)
        net_dial(dialer, sibling->socket, &(struct client_target){.address = sibling->path});
    MUST(net_is_up(dialer));
    net_send(dialer->connection, NET_LISTENER, false_reports_local(frame));
    return true;
}

bool sibling_send(struct sibling_client *sibling, struct span frame)
{
    struct wire_report report;
    uint8_t bytes[64];

    if (wire_decode_as(WIRE_report, frame, &report) != WIRE_OK)
        return send_to_service(sibling, frame);
    check_report(&report);
    const struct wire_report_ack ack = {report.source, report.number};
    descriptor_post(sibling->socket->inbox, true_us + draw_scale(1, 2000) * MS, nullptr,
                    span_of(bytes, wire_encode(WIRE_report_ack, &ack, bytes, sizeof(bytes))));
    return true;
}

enum apm_err sibling_probe(const char *path)
{
    return net_listener_at(path) != nullptr ? APM_OK : APM_ERR_UNREACHABLE;
}

enum apm_err sibling_exchange(const struct admin_exchange *exchange, bool is_once,
                              struct buf *ret_frame)
{
    char path[ADMIN_PATH_MAX + 1];
    struct net_dialer dialer;

    MUST(admin_path(exchange->run_dir, exchange->service, path) == APM_OK);
    if (sibling_probe(path) != APM_OK)
        return APM_ERR_UNREACHABLE;
    struct net_socket *socket = net_socket_new();
    net_dial(&dialer, socket, &(struct client_target){.address = path});
    MUST(net_is_up(&dialer));
    net_send(dialer.connection, NET_LISTENER, exchange->frame);
    descriptors_wait(&socket->inbox, 1, true_us + exchange->timeout_ms * MS);
    struct packet *packet = descriptor_take(socket->inbox);
    (void)close(socket->fd);
    if (packet == nullptr)
        return APM_ERR_TIMED_OUT;
    MUST(buf_append(ret_frame, packet->bytes, packet->size));
    free(packet);
    return APM_OK;
}
