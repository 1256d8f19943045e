#include "common/platform/os/mem.h"
#include "tests/support/wire_print.h"
#include "tests/whole/net/net.h"

#define RECONNECT_US (200 * MS)
#define RETRANSMIT_US (200 * MS)
/* TCP gives a connection up after so long a silence. */
#define GIVE_UP_US (10 * SECOND)
/* Its keepalive finds out within this time that an idle connection is gone. */
#define KEEPALIVE_US (25 * SECOND)
/* A longer frame needs a packet that a tunnel may be unable to carry. */
constexpr size_t SHORT_FRAME_BYTES = 1200;
constexpr unsigned HANDSHAKE_ROUND_TRIPS = 3;
constexpr unsigned BYTES_PER_US = 100;

struct net_path net_paths[HOSTS_MAX][HOSTS_MAX];

static struct net_socket *listeners;
static struct net_connection **connections; /* by id, less one */
static size_t n_connections;

static const struct net_path *path_of(const struct host *from, const struct host *to)
{
    return &net_paths[from->index][to->index];
}

/* Each kind of message has its own delays on each path. 0 stands for what TCP itself sends. */
static struct rng chance_on(const struct net_path *path, uint16_t kind)
{
    const size_t number = (size_t)((const char *)path - (const char *)net_paths) / sizeof(*path);

    return chance_now("link", number << 16 | kind);
}

/* A frame begins with the number of its fields and its id. */
static uint16_t kind_of(struct span frame)
{
    return frame.size < 2 ? 0 : (uint16_t)(frame.data[0] << 8 | frame.data[1]);
}

static uint64_t draw_delay_us(const struct net_path *path, uint16_t kind)
{
    const uint32_t usual_us = path->delay_us + (true_us < path->slow_until_us ? path->slow_us : 0);
    struct rng rng = chance_on(path, kind);
    uint64_t delay_us = usual_us + draw_with(&rng, 0, usual_us / 4);

    for (uint32_t n = 0;
         n < 4 && true_us < path->lossy_until_us && one_in_with(&rng, path->loss_one_in); n++)
        delay_us += (RETRANSMIT_US << n) + usual_us;
    return delay_us;
}

struct net_socket *net_socket_new(void)
{
    struct net_socket *socket = mem_new(1, sizeof(*socket));

    socket->host = this_host();
    socket->inbox = descriptor_new(DESCRIPTOR_MESSAGES);
    socket->fd = descriptor_install(this_job->process, socket->inbox);
    return socket;
}

void net_listen(struct net_socket *socket, const char *address)
{
    MUST(strlen(address) < sizeof(socket->address));
    memcpy(socket->address, address, strlen(address) + 1);
    socket->older = listeners;
    listeners = socket;
}

struct net_socket *net_listener_at(const char *address)
{
    for (struct net_socket *socket = listeners; socket != nullptr; socket = socket->older)
        if (!socket->inbox->is_closed && strcmp(socket->address, address) == 0)
            return socket;
    return nullptr;
}

/* ---- connecting ---- */

static uint64_t draw_round_trip_us(const struct net_dialer *dialer)
{
    if (dialer->host == nullptr)
        return 0;
    const struct host *here = dialer->socket->host, *there = dialer->host;

    return draw_delay_us(path_of(here, there), 0) + lines_wait_us(here, there) +
           draw_delay_us(path_of(there, here), 0) + lines_wait_us(there, here);
}

static void try_again(struct net_dialer *dialer, enum connection_state state, uint64_t pause_us)
{
    dialer->status = (struct connection_status){.state = state};
    dialer->due_us = true_us + pause_us + draw_round_trip_us(dialer);
    dialer->connection = nullptr;
}

void net_dial(struct net_dialer *dialer, struct net_socket *socket,
              const struct client_target *target)
{
    *dialer = (struct net_dialer){.socket = socket};
    (void)snprintf(dialer->address, sizeof(dialer->address), "%.120s", target->address);
    if (target->port != 0) {
        (void)snprintf(dialer->address, sizeof(dialer->address), "%.120s:%u", target->address,
                       target->port);
        dialer->host = host_named(target->address);
        dialer->key = *target->key;
    }
    try_again(dialer, CONNECTION_DIALING, 0);
}

bool net_is_blocked(const struct host *from, const struct host *to)
{
    const struct net_path *path = path_of(from, to);

    return true_us < most(path->cut_until_us, path->blocks_dialer_until_us);
}

static bool is_silent(const struct net_dialer *dialer)
{
    const struct host *here = dialer->socket->host, *there = dialer->host;

    return there != nullptr &&
           (there->is_off || true_us < there->frozen_until_us || net_is_blocked(here, there) ||
            true_us < path_of(there, here)->cut_until_us);
}

static void connect_to(struct net_dialer *dialer, struct net_socket *listener)
{
    struct net_connection *connection = mem_new(1, sizeof(*connection));

    *connection = (struct net_connection){
        .id = ++n_connections, .ends = {dialer->socket, listener}, .noticed_us = NEVER};
    for (enum net_end to = NET_DIALER; to <= NET_LISTENER; to++)
        connection->flows[to] = (struct flow){
            .connection = connection, .from = connection->ends[!to], .to = connection->ends[to]};
    connections = (struct net_connection **)mem_resize((void *)connections,
                                                       n_connections * sizeof(*connections));
    connections[n_connections - 1] = connection;
    dialer->connection = connection;
    dialer->status.state = CONNECTION_UP;
    dialer->due_us = NEVER;
}

static void take_step(struct net_dialer *dialer)
{
    struct net_socket *listener = net_listener_at(dialer->address);

    if (is_silent(dialer)) {
        try_again(dialer, CONNECTION_DIALING, SECOND);
    } else if (listener == nullptr) {
        try_again(dialer, CONNECTION_REFUSED, RECONNECT_US);
    } else if (!curve_key_eq(&listener->key, &dialer->key) ||
               (listener->admits != nullptr &&
                !listener->admits(listener->owner, &dialer->socket->key))) {
        try_again(dialer, CONNECTION_REJECTED, 2 * RECONNECT_US);
    } else if (dialer->status.state != CONNECTION_HANDSHAKING) {
        const uint64_t trip_us = draw_round_trip_us(dialer);
        dialer->status =
            (struct connection_status){CONNECTION_HANDSHAKING, trip_us / MS, (uint32_t)trip_us};
        dialer->due_us = true_us + HANDSHAKE_ROUND_TRIPS * trip_us;
    } else {
        connect_to(dialer, listener);
    }
}

static void break_within(struct net_connection *connection, uint64_t longest_us)
{
    if (connection->noticed_us != NEVER)
        return;
    struct rng rng = chance_on(
        path_of(connection->ends[NET_DIALER]->host, connection->ends[NET_LISTENER]->host), 0);
    connection->noticed_us = true_us + draw_with(&rng, 0, (uint32_t)longest_us);
}

bool net_is_up(struct net_dialer *dialer)
{
    struct net_connection *connection = dialer->connection;

    if (connection != nullptr && connection->ends[NET_LISTENER]->inbox->is_closed)
        break_within(connection, is_silent(dialer) ? GIVE_UP_US : 0);
    if (connection != nullptr && true_us >= connection->noticed_us)
        try_again(dialer, CONNECTION_DIALING, RECONNECT_US / 2);
    while (true_us >= dialer->due_us)
        take_step(dialer);
    return dialer->connection != nullptr;
}

/* ---- connections ---- */

static bool is_local(const struct net_connection *connection)
{
    return connection->ends[NET_LISTENER]->address[0] == '/';
}

struct net_connection *net_connection_of(uint64_t id)
{
    struct net_connection *connection =
        id > 0 && id <= n_connections ? connections[id - 1] : nullptr;

    return connection == nullptr || true_us >= connection->noticed_us ||
                   connection->ends[NET_DIALER]->inbox->is_closed
               ? nullptr
               : connection;
}

uint32_t net_count_admitted(const struct net_socket *listener)
{
    uint32_t n = 0;

    for (size_t i = 0; i < n_connections; i++)
        n += connections[i]->is_admitted && connections[i]->ends[NET_LISTENER] == listener &&
             net_connection_of(i + 1) != nullptr;
    return n;
}

static void trace_frame(const struct host *to, const char *fate, struct span frame)
{
    struct wire_message message;
    char text[600] = "(malformed)";

    if (wire_decode(frame, &message) == WIRE_OK)
        (void)wire_print(&message, text, sizeof(text));
    trace("%s %s: %s", fate, to->name, text);
}

static const struct net_path *path_of_flow(const struct flow *flow)
{
    return path_of(is_local(flow->connection) ? flow->to->host : flow->from->host, flow->to->host);
}

uint64_t net_draw_delay_us(const struct flow *flow, struct span frame)
{
    return draw_delay_us(path_of_flow(flow), kind_of(frame));
}

uint64_t net_await_path(struct flow *flow, size_t frame_size)
{
    struct net_connection *connection = flow->connection;
    const struct net_path *path = path_of_flow(flow);
    const struct net_path *dialled = path_of_flow(&connection->flows[NET_LISTENER]);
    const uint64_t stalled_us =
        most(dialled->blocks_dialer_until_us,
             frame_size > SHORT_FRAME_BYTES ? path->loses_long_until_us : 0);

    situation("a long frame is lost",
              frame_size > SHORT_FRAME_BYTES && true_us < path->loses_long_until_us);
    if (path->cut_until_us > true_us + GIVE_UP_US)
        break_within(connection, GIVE_UP_US);
    if (stalled_us > true_us + GIVE_UP_US ||
        (connection->is_forgotten && flow == &connection->flows[NET_LISTENER]))
        connection->noticed_us = least(connection->noticed_us, true_us + GIVE_UP_US);
    return most(true_us, most(path->cut_until_us, stalled_us));
}

void net_send(struct net_connection *connection, enum net_end to, struct span frame)
{
    struct flow *flow = &connection->flows[to];
    struct net_socket *receiver = flow->to;
    const struct net_path *path = path_of_flow(flow);
    const uint64_t open_us = net_await_path(flow, frame.size);
    struct rng rng = chance_on(path, kind_of(frame));
    /* A host loses nothing on the way to itself. */
    if (true_us < path->lossy_until_us && path->loss_one_in != 0 &&
        rng_next(&rng) % (20 * (uint64_t)path->loss_one_in) == 0)
        break_within(connection, SECOND);
    if (trace_level == TRACE_MESSAGES)
        trace_frame(receiver->host, connection->noticed_us == NEVER ? "to" : "lost to", frame);
    flow->sent_bytes += frame.size;
    if (connection->noticed_us != NEVER) {
        flow->held_bytes += frame.size;
        flow->n_held++;
    } else if (is_local(connection) || !flow_take(flow, frame)) {
        flow->arrival_us = most(flow->arrival_us, open_us + net_draw_delay_us(flow, frame)) +
                           frame.size / BYTES_PER_US;
        flow->posted_bytes += frame.size;
        receiver->posted_bytes[flow->from->host->index] += frame.size;
        descriptor_post(receiver->inbox, flow->arrival_us, connection, frame);
    }
}

/* Without a narrow line, a frame is posted when it is sent, and arrives in one piece. */
uint64_t net_arrived_bytes(const struct net_socket *socket, const struct host *from)
{
    uint64_t n_bytes = socket->posted_bytes[from->index];

    for (const struct packet *packet = socket->inbox->first; packet != nullptr;
         packet = packet->next) {
        const struct net_connection *connection = packet->tag;
        if (packet->arrival_us > true_us &&
            connection->ends[connection->ends[NET_DIALER] == socket]->host == from)
            n_bytes -= packet->size;
    }
    return n_bytes;
}

struct net_connection *net_receive(struct net_socket *socket, zmq_msg_t *ret_frame)
{
    struct packet *packet = descriptor_take(socket->inbox);

    if (packet == nullptr)
        return nullptr;
    struct net_connection *connection = packet->tag;
    MUST(zmq_msg_init_size(ret_frame, packet->size) == 0);
    memcpy(zmq_msg_data(ret_frame), packet->bytes, packet->size);
    free(packet);
    return connection;
}

void net_reset(const struct host *host)
{
    for (size_t i = 0; i < n_connections; i++) {
        struct net_connection *connection = connections[i];
        if (!is_local(connection) && (connection->ends[NET_DIALER]->host == host ||
                                      connection->ends[NET_LISTENER]->host == host))
            break_within(connection, SECOND);
    }
}

void net_forget(const struct host *host, const struct host *other)
{
    for (size_t i = 0; i < n_connections; i++) {
        struct net_connection *connection = connections[i];
        const struct host *a = connection->ends[NET_DIALER]->host,
                          *b = connection->ends[NET_LISTENER]->host;
        if (is_local(connection) || a == b || (a != host && b != host) ||
            (other != nullptr && a != other && b != other) || connection->noticed_us != NEVER)
            continue;
        connection->is_forgotten = true;
        connection->noticed_us = true_us + KEEPALIVE_US;
    }
}
