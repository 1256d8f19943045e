/*
 * babble - a validator that is silent at its port for peers, and never stops at the one for
 * clients: whoever asks for the epochs gets large answers for as long as it takes them.
 *
 *   babble GENESIS KEY.pem SECONDS [eager]
 *
 * `eager`: it tells sessions a false height, and says OK to the request that they will make next.
 * It refuses large bundles, with the name of an outcome.
 * The node whose keys it has must be down. Prints how many callers it had; exits 0.
 */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/net/bus_socket.h"
#include "common/platform/os/clock.h"
#include "common/pure/wire/wire.h"
#include "tests/e2e/hostile_links.h"

constexpr int ROUTE_BYTES = 5;
constexpr unsigned LARGE_BUNDLE_BYTES = 500;
constexpr unsigned CALLERS_MAX = 8;  /* the latest ones */
#define OWN_REQUEST UINT64_MAX       /* libapm2 asks with this number */
constexpr unsigned TOLD_REQUEST = 2; /* a visitor expects many answers with this one */

struct caller {
    uint8_t route[ROUTE_BYTES];
    uint64_t request;
};

static struct caller callers[CALLERS_MAX];
static uint32_t n_callers;
static char body[JSON_BYTES_MAX + 1];
static uint8_t frame[2 * JSON_BYTES_MAX];

static void *listen_for_clients(const struct hostile *hostile)
{
    static const struct bus_socket_bounds bounds = {FRAME_BYTES_MAX, 100, 4};
    const struct card *card = &hostile->members->cards[hostile->self];
    struct error_detail detail = {""};
    void *router = bus_socket_new(hostile->zmq, ZMQ_ROUTER, &bounds);
    int on = 1;

    if (router == nullptr || zmq_setsockopt(router, ZMQ_CURVE_SERVER, &on, sizeof(on)) != 0 ||
        zmq_setsockopt(router, ZMQ_ROUTER_MANDATORY, &on, sizeof(on)) != 0 ||
        zmq_setsockopt(router, ZMQ_CURVE_SECRETKEY, hostile->curve.secret, 32) != 0 ||
        bus_socket_bind(router, card->address, card->client_port, &detail) != APM_OK)
        die("cannot listen");
    return router;
}

static void say(void *router, const struct caller *caller, enum wire_id id, const void *message)
{
    if (zmq_send(router, caller->route, ROUTE_BYTES, ZMQ_SNDMORE | ZMQ_DONTWAIT) == ROUTE_BYTES)
        (void)zmq_send(router, frame, wire_encode(id, message, frame, sizeof(frame)), 0);
}

static void refuse(void *router, const struct caller *caller)
{
    static const char name[] = "LEASE_NO_SESSION";
    const struct wire_submit_reply message = {.request = caller->request,
                                              .error = span_of(name, sizeof(name) - 1)};

    say(router, caller, WIRE_submit_reply, &message);
}

static void answer(void *router, const struct caller *caller)
{
    const struct wire_answer message = {caller->request, span_of("OK", 2),
                                        span_of(body, strlen(body))};

    say(router, caller, WIRE_answer, &message);
}

static void forestall(void *router, struct caller *caller, const struct wire_message *message)
{
    if (message->id != WIRE_read && message->id != WIRE_submit)
        return;
    caller->request = message->id == WIRE_read ? message->read.request : message->submit.request;
    if (message->id == WIRE_submit && message->submit.bundle.size > LARGE_BUNDLE_BYTES)
        refuse(router, caller);
    answer(router, caller);
    caller->request++;
    for (n_callers = 0; n_callers < CALLERS_MAX; n_callers++)
        callers[n_callers] = *caller;
}

static void hear(void *router, bool is_eager)
{
    struct caller caller;
    struct wire_message message;

    if (zmq_recv(router, caller.route, ROUTE_BYTES, ZMQ_DONTWAIT) != ROUTE_BYTES)
        return;
    int size = zmq_recv(router, frame, sizeof(frame), 0);
    if (size <= 0 || wire_decode(span_of(frame, (size_t)size), &message) != WIRE_OK)
        return;
    if (is_eager) {
        forestall(router, &caller, &message);
    } else if (message.id == WIRE_query) {
        caller.request = message.query.request == OWN_REQUEST ? OWN_REQUEST : TOLD_REQUEST;
        callers[n_callers++ % CALLERS_MAX] = caller;
    }
}

/* It claims a later epoch, and gives no proof that could be found false. */
static void write_body(void)
{
    static const char head[] = "{\"epoch\":99,\"padding\":\"", tail[] = "\"}";

    memset(body, 'x', sizeof(body));
    memcpy(body, head, sizeof(head) - 1);
    memcpy(body + sizeof(body) - sizeof(tail), tail, sizeof(tail));
}

int main(int argc, char **argv)
{
    struct hostile hostile = {.seq = 0};
    bool is_eager = argc == 5;

    if (argc < 4 || sodium_init() < 0)
        die("usage: babble GENESIS KEY.pem SECONDS [eager]");
    take_keys(&hostile, argv[1], argv[2]);
    connect_all(&hostile, argv[2]);
    if (is_eager)
        (void)snprintf(body, sizeof(body), "{\"known\":true,\"height\":1000000000}");
    else
        write_body();
    void *router = listen_for_clients(&hostile);
    uint64_t end_ms = clock_mono_ms() + 1000 * strtoull(argv[3], nullptr, 10);
    while (clock_mono_ms() < end_ms) {
        hear(router, is_eager);
        for (uint32_t i = 0; i < n_callers && i < CALLERS_MAX; i++)
            answer(router, &callers[i]);
        (void)usleep(is_eager ? 0 : 1000);
    }
    (void)printf("%u\n", n_callers);
    zmq_close(router);
    disconnect(&hostile);
    genesis_destroy(&hostile.genesis);
    return 0;
}
