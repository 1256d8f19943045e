/* Replaces common/platform/net/bus.c. A lying validator's frames are changed here. */
#include <unistd.h>

#include "common/platform/net/bus.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "tests/whole/checkers/traffic.h"
#include "tests/whole/faults/liars.h"
#include "tests/whole/net/net.h"

enum lane { LANE_URGENT, LANE_BULK, LANES };

/* As in bus_line.c. */
constexpr uint32_t QUEUE_FRAMES_MAX = 1000;
static const uint64_t lane_bytes_max[LANES] = {BUS_URGENT_BYTES_MAX, BUS_BULK_BYTES_MAX};

struct slot {
    struct bus_peer peer;
    struct net_dialer lanes[LANES];
    struct bus_counters counters;
};

struct bus {
    struct net_socket *socket;
    bool is_used;
    uint32_t n;
    struct slot *slots;
};

static struct slot *slot_of_key(const struct bus *bus, const struct curve_key *key)
{
    for (uint32_t i = 0; i < bus->n; i++)
        if (curve_key_eq(&bus->slots[i].peer.curve, key))
            return &bus->slots[i];
    return nullptr;
}

static struct slot *slot_at(const struct bus *bus, uint32_t index)
{
    MUST(index < VALIDATORS_MAX);
    for (uint32_t i = 0; i < bus->n; i++)
        if (bus->slots[i].peer.index == index)
            return &bus->slots[i];
    return nullptr;
}

static bool admits(const void *bus, const struct curve_key *key)
{
    return slot_of_key(bus, key) != nullptr;
}

enum apm_err bus_set_peers(struct bus *bus, const struct bus_peer *peers, uint32_t n,
                           struct error_detail *ret_detail)
{
    struct slot *slots = mem_new(n, sizeof(*slots));

    for (uint32_t i = 0; i < n; i++) {
        const struct slot *old = slot_of_key(bus, &peers[i].curve);
        const struct client_target target = {
            .address = peers[i].address, .port = peers[i].port, .key = &peers[i].curve};
        if (old != nullptr)
            slots[i] = *old;
        for (uint32_t lane = 0; lane < LANES && old == nullptr; lane++)
            net_dial(&slots[i].lanes[lane], bus->socket, &target);
        slots[i].peer = peers[i];
    }
    free(bus->slots);
    bus->slots = slots;
    bus->n = n;
    return APM_OK;
}

enum apm_err bus_new(const struct bus_config *config, struct bus **ret_bus,
                     struct error_detail *ret_detail)
{
    struct bus *bus = mem_new(1, sizeof(*bus));

    bus->socket = net_socket_new();
    bus->socket->key = config->curve.public_key;
    bus->socket->admits = admits;
    bus->socket->owner = bus;
    net_listen(bus->socket, phrase("%s:%u", config->address, config->port).text);
    *ret_bus = bus;
    return bus_set_peers(bus, config->peers, config->n_peers, ret_detail);
}

void bus_destroy(struct bus **bus)
{
    if (*bus == nullptr)
        return;
    (void)close((*bus)->socket->fd);
    free((*bus)->slots);
    free(*bus);
    *bus = nullptr;
}

uint32_t bus_turn(struct bus *bus, uint64_t now_ms)
{
    for (uint32_t i = 0; i < bus->n; i++)
        for (uint32_t lane = 0; lane < LANES; lane++)
            (void)net_is_up(&bus->slots[i].lanes[lane]);
    return 0;
}

uint64_t bus_deadline_ms(const struct bus *bus)
{
    uint64_t due_us = NEVER;

    for (uint32_t i = 0; i < bus->n; i++)
        for (uint32_t lane = 0; lane < LANES; lane++)
            due_us = least(due_us, bus->slots[i].lanes[lane].due_us);
    return due_us == NEVER ? CLOCK_NEVER : (due_us + this_host()->uptime_offset_us) / MS + 1;
}

/* A simulated dialer never gives up. */
void bus_dial_again(struct bus *bus, uint32_t peer)
{
    MUST(peer < VALIDATORS_MAX);
}

void *bus_socket(struct bus *bus)
{
    return bus->socket;
}

void bus_attach(struct bus *bus, struct loop *loop, struct loop_fn fn)
{
    loop_add_socket(loop, bus->socket, &bus->is_used, fn);
}

enum bus_got bus_receive(struct bus *bus, struct bus_message *ret_message)
{
    const struct net_connection *connection = net_receive(bus->socket, &ret_message->frame);

    if (connection == nullptr)
        return BUS_NOTHING;
    struct slot *slot = slot_of_key(bus, &connection->ends[NET_DIALER]->key);
    if (slot == nullptr) {
        bus_message_release(ret_message);
        return BUS_REFUSED;
    }
    slot->counters.received++;
    slot->counters.heard_ms = clock_mono_ms();
    ret_message->from = slot->peer.index;
    ret_message->body =
        span_of(zmq_msg_data(&ret_message->frame), zmq_msg_size(&ret_message->frame));
    return BUS_MESSAGE;
}

void bus_message_release(struct bus_message *message)
{
    (void)zmq_msg_close(&message->frame);
}

static uint64_t room_on(const struct slot *slot, enum lane lane)
{
    const struct net_connection *connection = slot->lanes[lane].connection;
    const uint64_t held = connection != nullptr ? connection->flows[NET_LISTENER].held_bytes : 0;

    return lane_bytes_max[lane] - least(held, lane_bytes_max[lane]);
}

static bool send_on(struct slot *slot, enum lane lane, struct span body)
{
    MUST(body.size <= FRAME_BYTES_MAX);
    if (slot == nullptr)
        return false;
    const bool is_up = net_is_up(&slot->lanes[lane]);
    struct net_connection *connection = slot->lanes[lane].connection;
    const uint64_t room = room_on(slot, lane);
    const bool is_taken = is_up && connection->flows[NET_LISTENER].n_held < QUEUE_FRAMES_MAX &&
                          (body.size <= room || room == lane_bytes_max[lane]);

    situation("a full queue drops a frame", is_up && !is_taken);
    if (is_taken)
        liar_send(connection, body);
    if (is_taken && connection->noticed_us == NEVER)
        traffic_note(slot->lanes[lane].host, body);
    slot->counters.sent += is_taken;
    slot->counters.dropped += !is_taken;
    return is_taken;
}

bool bus_send(struct bus *bus, uint32_t to, struct span body)
{
    return send_on(slot_at(bus, to), LANE_URGENT, body);
}

uint32_t bus_send_all(struct bus *bus, struct span body)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < bus->n; i++)
        n += !bus->slots[i].peer.is_guest && send_on(&bus->slots[i], LANE_URGENT, body);
    return n;
}

uint64_t bus_send_bulk(struct bus *bus, uint64_t peers, struct span body)
{
    uint64_t takers = 0;

    for (uint32_t i = 0; i < bus->n; i++) {
        const uint64_t bit = UINT64_C(1) << bus->slots[i].peer.index;
        if ((peers & bit) != 0 && send_on(&bus->slots[i], LANE_BULK, body))
            takers |= bit;
    }
    return takers;
}

uint64_t bus_bulk_room(const struct bus *bus, uint32_t to)
{
    const struct slot *slot = slot_at(bus, to);

    return slot != nullptr ? room_on(slot, LANE_BULK) : 0;
}

struct bus_counters bus_counters(const struct bus *bus, uint32_t peer)
{
    const struct slot *slot = slot_at(bus, peer);

    return slot != nullptr ? slot->counters : (struct bus_counters){0};
}

void bus_measure(struct bus *bus)
{
    for (struct slot *slot = bus->slots; slot < bus->slots + bus->n; slot++) {
        const struct host *host = slot->lanes[LANE_BULK].host;
        if (host == nullptr)
            continue;
        slot->counters.arrived_bytes = net_arrived_bytes(bus->socket, host);
        slot->counters.unfinished_bytes = flows_unfinished_bytes(bus->socket, host);
    }
}
