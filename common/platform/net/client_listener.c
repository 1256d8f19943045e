#include "common/platform/net/client_listener.h"

#include <errno.h>

#include "common/platform/net/bus_socket.h"
#include "common/platform/net/connection_guard.h"
#include "common/platform/net/zmq_hooks.h"
#include "common/platform/os/heap_pool.h"
#include "common/pure/base/must.h"

/* In: a client's frames may be large and clients many. Out: a block's outcomes go
 * out in one burst, and they are small. */
static const struct bus_socket_bounds client_listener_bounds = {CLIENT_LISTENER_FRAME_BYTES_MAX, 8,
                                                                4096};

/* libzmq takes up to 80 KiB for a busy connection, so many connections leave less room for what
 * waits on them. Only a part is deducted, so that some room is always left. */
#define CONNECTIONS_BYTES (10u * MIB)

/* After a restart, all clients connect at once. */
constexpr int BACKLOG = 1024;

struct client_listener {
    void *router;
    bool is_router_used; /* for the loop */
    struct connection_guard *guard;
    struct heap_pool heap_pool; /* of the whole process, which has one listener */
    uint16_t port;
    uint32_t admitted_max;
};

static struct guard_bounds bounds_of(const struct client_listener *listener)
{
    uint32_t n = CLIENT_LISTENER_HELD(listener->admitted_max);
    uint32_t usual = CLIENT_LISTENER_HELD(CLIENT_LISTENER_ADMITTED_DEFAULT);

    return (struct guard_bounds){.port = listener->port,
                                 .connections = n,
                                 .newcomers = CLIENT_LISTENER_HELD(0),
                                 .untaken_bytes = CLIENT_LISTENER_WAITING_BYTES_MAX,
                                 .unread_bytes = CLIENT_LISTENER_WAITING_BYTES_MAX,
                                 .connection_bytes =
                                     (uint32_t)(CONNECTIONS_BYTES / (n > usual ? n : usual))};
}

static enum apm_err open_router(struct client_listener *listener,
                                const struct client_listener_config *config,
                                struct error_detail *ret_detail)
{
    char domain[ZAP_DOMAIN_BYTES_MAX + 1];
    int size = snprintf(domain, sizeof(domain), "%s.clients", config->service);
    MUST(size > 0 && (unsigned)size < sizeof(domain));
    zap_allow_any(config->zap, domain);

    listener->router = bus_socket_new(config->context, ZMQ_ROUTER, &client_listener_bounds);
    if (listener->router == nullptr)
        return explain(ret_detail, APM_ERR_IO, "no socket: %s", zmq_strerror(zmq_errno()));
    bus_socket_set_apart(config->context, listener->router);
    bus_socket_set_int(listener->router, ZMQ_HANDSHAKE_IVL, CLIENT_LISTENER_HANDSHAKE_MS);
    bus_socket_set_int(listener->router, ZMQ_BACKLOG, BACKLOG);
    bus_socket_set_int(listener->router, ZMQ_ROUTER_MANDATORY, 1);
    if (!zap_guard(listener->router, domain, &config->curve))
        return explain(ret_detail, APM_ERR_DENIED, "this libzmq cannot tell clients apart");
    listener->port = config->port;
    zmq_hooks_set_client_port(config->port);
    listener->admitted_max = CLIENT_LISTENER_ADMITTED_DEFAULT;
    const struct guard_bounds bounds = bounds_of(listener);
    listener->guard =
        guard_new(config->context, listener->router, &listener->is_router_used, &bounds);
    if (listener->guard == nullptr)
        return explain(ret_detail, APM_ERR_IO, "no monitor: %s", zmq_strerror(zmq_errno()));
    return bus_socket_bind(listener->router, config->address, config->port, ret_detail);
}

enum apm_err client_listener_new(const struct client_listener_config *config,
                                 struct client_listener **ret_listener,
                                 struct error_detail *ret_detail)
{
    struct client_listener *listener = calloc(1, sizeof(*listener));
    MUST(listener != nullptr);
    enum apm_err err = open_router(listener, config, ret_detail);
    if (err != APM_OK) {
        client_listener_destroy(&listener);
        return err;
    }
    *ret_listener = listener;
    return APM_OK;
}

void client_listener_destroy(struct client_listener **listener)
{
    if (*listener == nullptr)
        return;
    guard_destroy(&(*listener)->guard);
    if ((*listener)->router != nullptr)
        zmq_close((*listener)->router);
    free(*listener);
    *listener = nullptr;
}

uint32_t client_listener_turn(struct client_listener *listener, uint64_t now_ms)
{
    heap_pool_turn(&listener->heap_pool, zmq_hooks_read_bytes(), now_ms);
    return guard_turn(listener->guard, now_ms);
}

uint64_t client_listener_deadline_ms(const struct client_listener *listener)
{
    return guard_deadline_ms(listener->guard);
}

bool client_listener_has_backlog(const struct client_listener *listener)
{
    return guard_has_backlog(listener->guard);
}

void *client_listener_socket(struct client_listener *listener)
{
    return listener->router;
}

void client_listener_attach(struct client_listener *listener, struct loop *loop, struct loop_fn fn)
{
    loop_add_socket(loop, listener->router, &listener->is_router_used, fn);
}

static void take(zmq_msg_t *route, zmq_msg_t *body, const struct curve_key *origin,
                 struct client_listener_message *ret_message)
{
    size_t size = zmq_msg_size(route);
    MUST(size <= CLIENT_LISTENER_ROUTE_BYTES_MAX); /* the ROUTER's own bound */
    ret_message->route.size = (uint8_t)size;
    memcpy(ret_message->route.bytes, zmq_msg_data(route), size);
    ret_message->origin = *origin;
    zmq_msg_init(&ret_message->frame);
    zmq_msg_move(&ret_message->frame, body);
    ret_message->body =
        span_of(zmq_msg_data(&ret_message->frame), zmq_msg_size(&ret_message->frame));
}

/* Keys are as good as random, so a few bytes tell them apart. */
static uint32_t owner_of(const uint8_t key[32])
{
    uint32_t word;

    memcpy(&word, key, sizeof(word));
    return word == GUARD_NOBODY ? 0 : word;
}

enum client_listener_got client_listener_receive(struct client_listener *listener,
                                                 struct client_listener_message *ret_message)
{
    zmq_msg_t route;
    zmq_msg_t body;
    zmq_msg_init(&route);
    zmq_msg_init(&body);
    int form = bus_socket_receive(listener->router, &listener->is_router_used, &route, &body);
    struct curve_key origin;
    bool has_key = form != 0 && zap_message_key(&body, &origin);
    uint64_t connection =
        form != 0 ? guard_taken(listener->guard, &body, has_key ? owner_of(origin.b) : GUARD_NOBODY)
                  : 0;
    bool good = form > 0 && has_key;
    if (good)
        take(&route, &body, &origin, ret_message);
    if (good)
        ret_message->route.connection = connection;
    else
        guard_blame(listener->guard, connection);
    zmq_msg_close(&route);
    zmq_msg_close(&body);
    if (form == 0) {
        guard_drained(listener->guard);
        return CLIENT_LISTENER_NOTHING;
    }
    if (good)
        return CLIENT_LISTENER_MESSAGE;
    return CLIENT_LISTENER_REFUSED;
}

void client_listener_message_release(struct client_listener_message *message)
{
    zmq_msg_close(&message->frame);
    message->body = (struct span){0};
}

static enum apm_err send_body(void *router, struct span body)
{
    zmq_msg_t frame;

    MUST(zmq_msg_init_size(&frame, body.size) == 0);
    if (body.size > 0)
        memcpy(zmq_msg_data(&frame), body.data, body.size);
    if (zmq_msg_send(&frame, router, ZMQ_DONTWAIT) >= 0)
        return APM_OK;
    enum apm_err err = errno == EAGAIN ? APM_ERR_BUSY : APM_ERR_IO;
    zmq_msg_close(&frame);
    return err;
}

enum apm_err client_listener_send(struct client_listener *listener,
                                  const struct client_listener_route *route, struct span body)
{
    if (guard_unread_bytes(listener->guard, route->connection) >= CLIENT_LISTENER_UNREAD_OF_ONE_MAX)
        return APM_ERR_BUSY;
    listener->is_router_used = true;
    /* With ROUTER_MANDATORY the first part says whether there is room for the whole. */
    if (zmq_send(listener->router, route->bytes, route->size, ZMQ_SNDMORE | ZMQ_DONTWAIT) < 0)
        return errno == EAGAIN ? APM_ERR_BUSY : APM_ERR_NOT_FOUND;
    enum apm_err err = send_body(listener->router, body);
    if (err == APM_OK)
        guard_given(listener->guard, route->connection, body.size);
    return err;
}

void client_listener_set_limit(struct client_listener *listener, uint32_t admitted_max)
{
    listener->admitted_max = admitted_max;
    const struct guard_bounds bounds = bounds_of(listener);
    guard_set_bounds(listener->guard, &bounds);
}

bool client_listener_admit(struct client_listener *listener,
                           const struct client_listener_route *route, uint32_t tenant,
                           bool is_urgent)
{
    uint32_t max = listener->admitted_max + (is_urgent ? listener->admitted_max / 8 : 0);

    return guard_admit(listener->guard, route->connection, tenant, max);
}

uint32_t client_listener_count_admitted(const struct client_listener *listener)
{
    return guard_count_good(listener->guard);
}

void client_listener_blame(struct client_listener *listener,
                           const struct client_listener_route *route)
{
    guard_blame(listener->guard, route->connection);
}

bool client_listener_knows(const struct client_listener *listener,
                           const struct client_listener_route *route)
{
    return guard_is_good(listener->guard, route->connection);
}

bool client_listener_blamed(const struct client_listener *listener,
                            const struct client_listener_route *route)
{
    return guard_is_faulty(listener->guard, route->connection);
}
