#include "common/platform/net/bus.h"

#include <stdlib.h>

#include "common/platform/net/bus_line.h"
#include "common/platform/net/bus_socket.h"
#include "common/platform/net/connection_guard.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/bucket.h"
#include "common/pure/base/must.h"

/* Of one connection, in libzmq's memory until they are taken; TCP holds back the rest. */
constexpr int RECEIVE_FRAMES_MAX = 16;

/* libzmq dials for ever where nobody answers, and never again where it got a wrong answer: from a
 * peer that has not heard of us yet, or from whatever had the port for a moment. The pause doubles,
 * so that a slow handshake gets its time. */
constexpr unsigned RETRY_MIN_MS = 500;
constexpr unsigned RETRY_MAX_MS = 8000;
/* Between turns while a peer is being dialled or has frames waiting. */
constexpr unsigned UNSETTLED_TURN_MS = 100;

enum line { LINE_URGENT, LINE_BULK, LINES };

static const uint64_t line_bytes_max[LINES] = {BUS_URGENT_BYTES_MAX, BUS_BULK_BYTES_MAX};

/* One peer and its connections. It stays where it is in memory: its dialers borrow the address. */
struct slot {
    struct bus_peer peer;
    struct bus_line lines[LINES];
    uint64_t retry_ms, retry_pause_ms; /* when it is dialled anew if it is not connected */
    bool is_settled; /* it was connected, with empty queues, when retry_ms last came */
    struct bucket messages;
    struct bucket bytes;
    struct bus_counters counters;
};

struct bus {
    void *context;
    struct zap *zap;
    void *router;
    bool is_router_used; /* for the loop */
    struct connection_guard *guard;
    struct curve_pair curve;
    struct bus_rate rate;
    char domain[ZAP_DOMAIN_BYTES_MAX + 1];
    uint64_t strangers;
    uint64_t turned_ms;
    struct slot *slots[VALIDATORS_MAX]; /* by index; nullptr: no peer */
};

static const struct bus_socket_bounds router_bounds = {FRAME_BYTES_MAX, RECEIVE_FRAMES_MAX, 1};

/* ---- peers ---- */

static bool peer_eq(const struct bus_peer *a, const struct bus_peer *b)
{
    return a->port == b->port && curve_key_eq(&a->curve, &b->curve) &&
           strcmp(a->address, b->address) == 0;
}

static void slot_destroy(struct slot **slot)
{
    if (*slot == nullptr)
        return;
    for (unsigned i = 0; i < LINES; i++)
        bus_line_close(&(*slot)->lines[i]);
    free(*slot);
    *slot = nullptr;
}

static enum apm_err open_line(const struct bus *bus, struct slot *slot, enum line which,
                              struct error_detail *ret_detail)
{
    struct bus_line *line = &slot->lines[which];
    const struct bus_peer *peer = &slot->peer;

    if (!bus_line_open(line, bus->context, line_bytes_max[which]))
        return explain(ret_detail, APM_ERR_IO, "no socket for peer %s: %s", peer->address,
                       zmq_strerror(zmq_errno()));
    if (!bus_socket_secure(line->dealer, &peer->curve, &bus->curve) ||
        !dialer_start(&line->dialer, line->dealer, peer->address, peer->port))
        return explain(ret_detail, APM_ERR_CONFIG, "%s:%u: not a peer's address", peer->address,
                       peer->port);
    return APM_OK;
}

static enum apm_err slot_new(const struct bus *bus, const struct bus_peer *peer,
                             struct slot **ret_slot, struct error_detail *ret_detail)
{
    uint64_t now_us = clock_mono_us();
    struct slot *slot = calloc(1, sizeof(*slot));
    MUST(slot != nullptr);
    slot->peer = *peer;
    slot->messages = bucket_full(bus->rate.messages_per_s, now_us);
    slot->bytes = bucket_full(bus->rate.bytes_per_s, now_us);
    enum apm_err err = APM_OK;
    for (unsigned i = 0; i < LINES && err == APM_OK; i++)
        err = open_line(bus, slot, i, ret_detail);
    if (err != APM_OK)
        slot_destroy(&slot);
    *ret_slot = slot;
    return err;
}

/* Takes the peer's slot out of `slots`, whatever index it had. nullptr: a new peer. */
static struct slot *take_slot(struct slot *slots[VALIDATORS_MAX], const struct bus_peer *peer)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        struct slot *slot = slots[i];
        if (slot == nullptr || !peer_eq(&slot->peer, peer))
            continue;
        slots[i] = nullptr;
        slot->peer.index = peer->index;
        slot->peer.is_guest = peer->is_guest;
        return slot;
    }
    return nullptr;
}

/* Who stays keeps its connections. */
static void keep_slots(struct bus *bus, const struct bus_peer *peers, uint32_t n)
{
    struct slot *old[VALIDATORS_MAX];

    memcpy(old, bus->slots, sizeof(old));
    memset(bus->slots, 0, sizeof(bus->slots));
    for (uint32_t i = 0; i < n; i++) {
        MUST(peers[i].index < VALIDATORS_MAX && bus->slots[peers[i].index] == nullptr);
        bus->slots[peers[i].index] = take_slot(old, &peers[i]);
    }
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        slot_destroy(&old[i]);
}

enum apm_err bus_set_peers(struct bus *bus, const struct bus_peer *peers, uint32_t n,
                           struct error_detail *ret_detail)
{
    struct curve_key keys[VALIDATORS_MAX] = {{{0}}};
    MUST(n <= VALIDATORS_MAX);
    for (uint32_t i = 0; i < n; i++)
        keys[i] = peers[i].curve;
    zap_allow(bus->zap, bus->domain, keys, n);
    keep_slots(bus, peers, n);

    for (uint32_t i = 0; i < n; i++) {
        struct slot **slot = &bus->slots[peers[i].index];
        enum apm_err err = *slot == nullptr ? slot_new(bus, &peers[i], slot, ret_detail) : APM_OK;
        if (err != APM_OK)
            return err;
    }
    return APM_OK;
}

static struct slot *slot_of_key(struct bus *bus, const struct curve_key *key)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        if (bus->slots[i] != nullptr && curve_key_eq(&bus->slots[i]->peer.curve, key))
            return bus->slots[i];
    }
    return nullptr;
}

/* ---- life ---- */

static enum apm_err open_router(struct bus *bus, const struct bus_config *config,
                                struct error_detail *ret_detail)
{
    bus->router = bus_socket_new(bus->context, ZMQ_ROUTER, &router_bounds);
    if (bus->router == nullptr)
        return explain(ret_detail, APM_ERR_IO, "no socket: %s", zmq_strerror(zmq_errno()));
    if (!zap_guard(bus->router, bus->domain, &bus->curve))
        return explain(ret_detail, APM_ERR_DENIED, "this libzmq cannot enforce who may connect");

    enum apm_err err =
        bus_prove_stranger_refused(bus->context, bus->router, &bus->curve.public_key, ret_detail);
    if (err != APM_OK)
        return err;
    const struct guard_bounds bounds = {.port = config->port,
                                        .connections = BUS_CONNECTIONS_MAX,
                                        .of_one_owner = BUS_CONNECTIONS_OF_PEER,
                                        .untaken_bytes = BUS_UNTAKEN_BYTES_MAX,
                                        .is_unfinished_per_owner = true};
    bus->guard = guard_new(bus->context, bus->router, &bus->is_router_used, &bounds);
    if (bus->guard == nullptr)
        return explain(ret_detail, APM_ERR_IO, "no monitor: %s", zmq_strerror(zmq_errno()));
    return bus_socket_bind(bus->router, config->address, config->port, ret_detail);
}

enum apm_err bus_new(const struct bus_config *config, struct bus **ret_bus,
                     struct error_detail *ret_detail)
{
    struct bus *bus = calloc(1, sizeof(*bus));
    MUST(bus != nullptr);
    bus->context = config->context;
    bus->zap = config->zap;
    bus->curve = config->curve;
    bus->rate = config->rate;
    if (bus->rate.messages_per_s == 0)
        bus->rate.messages_per_s = BUS_MESSAGES_PER_S;
    if (bus->rate.bytes_per_s == 0)
        bus->rate.bytes_per_s = BUS_BYTES_PER_S;
    MUST(bus->rate.messages_per_s <= BUCKET_RATE_MAX && bus->rate.bytes_per_s <= BUCKET_RATE_MAX);
    int size = snprintf(bus->domain, sizeof(bus->domain), "%s.peers", config->service);
    MUST(size > 0 && (unsigned)size < sizeof(bus->domain));

    enum apm_err err = bus_set_peers(bus, config->peers, config->n_peers, ret_detail);
    if (err == APM_OK)
        err = open_router(bus, config, ret_detail);
    if (err != APM_OK) {
        bus_destroy(&bus);
        return err;
    }
    *ret_bus = bus;
    return APM_OK;
}

void bus_destroy(struct bus **bus)
{
    struct bus *gone = *bus;
    if (gone == nullptr)
        return;
    zap_allow(gone->zap, gone->domain, nullptr, 0);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        slot_destroy(&gone->slots[i]);
    guard_destroy(&gone->guard);
    if (gone->router != nullptr)
        zmq_close(gone->router);
    curve_pair_wipe(&gone->curve);
    free(gone);
    *bus = nullptr;
}

static void turn_slot(struct slot *slot, uint64_t now_ms)
{
    bool may_retry = slot->retry_ms != 0 && now_ms >= slot->retry_ms, has_retried = false;
    bool may_be_settled = may_retry;

    for (unsigned i = 0; i < LINES; i++) {
        struct bus_line *line = &slot->lines[i];
        bus_line_turn(line, now_ms);
        bool may_dial = may_retry && bus_line_room(line) == line_bytes_max[i];
        has_retried |= may_dial && dialer_retry(&line->dialer);
        may_be_settled &= may_dial && line->dialer.number[0] != '\0';
    }
    if (!may_retry && slot->retry_ms != 0)
        return;
    slot->is_settled = may_be_settled && !has_retried;
    slot->counters.is_cut_off = has_retried || slot->lines[LINE_URGENT].dialer.number[0] == '\0';
    uint64_t pause_ms = has_retried ? 2 * slot->retry_pause_ms : RETRY_MIN_MS;
    slot->retry_pause_ms = pause_ms > RETRY_MAX_MS ? RETRY_MAX_MS : pause_ms;
    slot->retry_ms = now_ms + slot->retry_pause_ms;
}

void bus_dial_again(struct bus *bus, uint32_t peer)
{
    MUST(peer < VALIDATORS_MAX);
    if (bus->slots[peer] == nullptr)
        return;
    bus->slots[peer]->is_settled = false;
    bus->slots[peer]->retry_ms = 1;
    bus->slots[peer]->retry_pause_ms = RETRY_MIN_MS;
}

uint32_t bus_turn(struct bus *bus, uint64_t now_ms)
{
    bus->turned_ms = now_ms;
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        if (bus->slots[i] != nullptr)
            turn_slot(bus->slots[i], now_ms);
    }
    return guard_turn(bus->guard, now_ms);
}

static bool is_settled(const struct bus *bus)
{
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        if (bus->slots[i] != nullptr && !bus->slots[i]->is_settled)
            return false;
    }
    return true;
}

uint64_t bus_deadline_ms(const struct bus *bus)
{
    uint64_t guard_ms = guard_deadline_ms(bus->guard);
    uint64_t peers_ms = is_settled(bus) ? CLOCK_NEVER : bus->turned_ms + UNSETTLED_TURN_MS;

    return guard_ms < peers_ms ? guard_ms : peers_ms;
}

void *bus_socket(struct bus *bus)
{
    return bus->router;
}

void bus_attach(struct bus *bus, struct loop *loop, struct loop_fn fn)
{
    loop_add_socket(loop, bus->router, &bus->is_router_used, fn);
}

/* ---- in ---- */

/* The sender of a well-formed frame; nullptr: refused and counted. */
static struct slot *admit(struct bus *bus, zmq_msg_t *body, bool well_formed)
{
    struct curve_key key;
    struct slot *slot = zap_message_key(body, &key) ? slot_of_key(bus, &key) : nullptr;
    if (slot == nullptr) {
        bus->strangers++;
        return nullptr;
    }
    uint64_t connection = guard_taken(bus->guard, body, slot->peer.index);
    guard_praise(bus->guard, connection, slot->peer.index);
    slot->counters.newest_connection = max_u64(slot->counters.newest_connection, connection);
    if (!well_formed) {
        guard_blame(bus->guard, connection);
        slot->counters.malformed++;
        return nullptr;
    }
    uint64_t now_us = clock_mono_us();
    slot->counters.heard_ms = now_us / 1000;
    if (!bucket_take(&slot->messages, 1, now_us) ||
        !bucket_take(&slot->bytes, zmq_msg_size(body), now_us)) {
        slot->counters.over_rate++;
        return nullptr;
    }
    return slot;
}

enum bus_got bus_receive(struct bus *bus, struct bus_message *ret_message)
{
    zmq_msg_t route;
    zmq_msg_t body;
    zmq_msg_init(&route);
    zmq_msg_init(&body);
    int form = bus_socket_receive(bus->router, &bus->is_router_used, &route, &body);
    struct slot *slot = form != 0 ? admit(bus, &body, form > 0) : nullptr;
    if (slot != nullptr) {
        slot->counters.received++;
        ret_message->from = slot->peer.index;
        zmq_msg_init(&ret_message->frame);
        zmq_msg_move(&ret_message->frame, &body);
        ret_message->body =
            span_of(zmq_msg_data(&ret_message->frame), zmq_msg_size(&ret_message->frame));
    }
    zmq_msg_close(&route);
    zmq_msg_close(&body);
    if (form == 0) {
        guard_drained(bus->guard);
        return BUS_NOTHING;
    }
    return slot != nullptr ? BUS_MESSAGE : BUS_REFUSED;
}

void bus_message_release(struct bus_message *message)
{
    zmq_msg_close(&message->frame);
    message->body = (struct span){0};
}

/* ---- out ---- */

static uint64_t send_packet(struct bus *bus, uint64_t peers, enum line line, struct span body)
{
    MUST(body.size <= FRAME_BYTES_MAX);
    struct bus_packet *packet = bus_packet_new(body);
    uint64_t takers = 0;

    for (; peers != 0; peers &= peers - 1) {
        uint32_t i = (uint32_t)__builtin_ctzll(peers);
        struct slot *slot = bus->slots[i];
        if (slot == nullptr)
            continue;
        bool is_taken = bus_line_send(&slot->lines[line], packet);
        slot->counters.sent += is_taken;
        slot->counters.dropped += !is_taken;
        takers |= (uint64_t)is_taken << i;
    }
    bus_packet_unref(&packet);
    return takers;
}

bool bus_send(struct bus *bus, uint32_t to, struct span body)
{
    MUST(to < VALIDATORS_MAX);
    return send_packet(bus, UINT64_C(1) << to, LINE_URGENT, body) != 0;
}

uint32_t bus_send_all(struct bus *bus, struct span body)
{
    uint64_t peers = 0;

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        if (bus->slots[i] != nullptr && !bus->slots[i]->peer.is_guest)
            peers |= UINT64_C(1) << i;
    return (uint32_t)__builtin_popcountll(send_packet(bus, peers, LINE_URGENT, body));
}

uint64_t bus_send_bulk(struct bus *bus, uint64_t peers, struct span body)
{
    return send_packet(bus, peers, LINE_BULK, body);
}

uint64_t bus_bulk_room(const struct bus *bus, uint32_t to)
{
    MUST(to < VALIDATORS_MAX);
    return bus->slots[to] != nullptr ? bus_line_room(&bus->slots[to]->lines[LINE_BULK]) : 0;
}

void bus_measure(struct bus *bus)
{
    struct guard_arrivals arrivals[VALIDATORS_MAX] = {};

    guard_tell_arrivals(bus->guard, arrivals, VALIDATORS_MAX);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        if (bus->slots[i] == nullptr)
            continue;
        bus->slots[i]->counters.arrived_bytes += arrivals[i].new_bytes;
        bus->slots[i]->counters.unfinished_bytes = arrivals[i].untaken_bytes;
    }
}

struct bus_counters bus_counters(const struct bus *bus, uint32_t peer)
{
    MUST(peer < VALIDATORS_MAX);
    return bus->slots[peer] != nullptr ? bus->slots[peer]->counters : (struct bus_counters){0};
}

uint64_t bus_strangers(const struct bus *bus)
{
    return bus->strangers;
}
