#include "tests/e2e/hostile_links.h"

#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <zmq.h>

#include "common/platform/net/bus_socket.h"
#include "common/platform/net/name_lookup.h"
#include "common/platform/net/zmq_hooks.h"

constexpr int LOOKUP_MS = 2000;

void die(const char *what)
{
    (void)fprintf(stderr, "hostile: %s\n", what);
    exit(1);
}

void send_to(struct hostile *hostile, uint32_t to, struct span frame)
{
    if (hostile->dealers[to] != nullptr &&
        zmq_send(hostile->dealers[to], frame.data, frame.size, 0) < 0)
        die("cannot send");
}

void send_all(struct hostile *hostile, struct span frame)
{
    for (uint32_t i = 0; i < hostile->members->n; i++)
        send_to(hostile, i, frame);
}

void take_keys(struct hostile *hostile, char *genesis_file, const char *key_file)
{
    struct error_detail detail = {""};

    if (genesis_read(genesis_file, &hostile->genesis, &detail) != APM_OK ||
        keyfile_read_sign(key_file, &hostile->pair, &detail) != APM_OK)
        die(detail.text);
    membership_follow(dirname(genesis_file), hostile->genesis, &hostile->known);
    hostile->members = &hostile->known.members;
    hostile->self = membership_index_of(hostile->members, &hostile->pair.public_key);
    if (hostile->self >= hostile->members->n)
        die("not a validator's key");
    if (zmq_hooks_context_new(1, &hostile->zmq, nullptr) != APM_OK)
        die("ZeroMQ does not start");
}

void connect_all(struct hostile *hostile, const char *key_file)
{
    static const struct bus_socket_bounds bounds = {FRAME_BYTES_MAX, 1000, 1000};
    char path[1100];
    struct error_detail detail = {""};
    struct host_numbers numbers;

    if (!keygen_sibling(key_file, "consensus.pem", path, sizeof(path)) ||
        keyfile_read_curve(path, &hostile->curve, &detail) != APM_OK)
        die("no transport key");
    for (uint32_t i = 0; i < hostile->members->n; i++) {
        const struct card *card = &hostile->members->cards[i];
        const struct card_endpoint *service = &card->services[CARD_CONSENSUS];
        if (i == hostile->self)
            continue;
        hostile->dealers[i] = bus_socket_new(hostile->zmq, ZMQ_DEALER, &bounds);
        if (hostile->dealers[i] == nullptr ||
            !name_lookup_wait(card->address, LOOKUP_MS, &numbers) ||
            !bus_socket_secure(hostile->dealers[i], &service->curve, &hostile->curve) ||
            !bus_socket_dial(hostile->dealers[i], numbers.text[0], service->port))
            die("cannot connect");
    }
}

void disconnect(struct hostile *hostile)
{
    /* Some tests lie to nodes that are down. Those of the set `ci` do not, and lose no message. */
    const int linger_ms = getenv("E2E_PATIENCE_S") != nullptr ? -1 : 2000;

    for (uint32_t i = 0; i < hostile->members->n; i++)
        if (hostile->dealers[i] != nullptr) {
            (void)zmq_setsockopt(hostile->dealers[i], ZMQ_LINGER, &linger_ms, sizeof(linger_ms));
            zmq_close(hostile->dealers[i]);
        }
    zmq_ctx_term(hostile->zmq);
}
