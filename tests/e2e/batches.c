/*
 * batches - a client that submits many bundles at once, and one that sends bad batches.
 *
 *   batches GENESIS KEY.pem
 *
 * Exits 0 if every bundle got the replies that it would have got alone.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/net/client_listener.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"
#include "services/libapm2/cluster/cluster.h"
#include "common/platform/net/client_connection.h"

constexpr unsigned BUNDLES = 300;
constexpr unsigned FORGED = 17;
constexpr unsigned LARGE = 140; /* too large for a batch */
constexpr unsigned LARGE_EVENTS = 500;
constexpr unsigned FIRST_REQUEST = 1000;
constexpr unsigned PATIENCE_MS = 120000;

struct run {
    struct apm2_cluster *cluster;
    struct apm2_key *key;
    struct apm2_bundle *bundles[BUNDLES + 1]; /* the last one stands only in bad batches */
    uint64_t heights[BUNDLES];
    uint64_t until_ms;
};

static void expect(bool holds, const char *what)
{
    if (holds)
        return;
    (void)fprintf(stderr, "batches: expected %s\n", what);
    exit(1);
}

static struct apm2_bundle *sign(const struct run *run, uint32_t number)
{
    struct apm2_event *events[LARGE_EVENTS];
    const struct apm2_draft draft = {number, 5000, (const struct apm2_event *const *)events,
                                     number == LARGE ? LARGE_EVENTS : 1};
    struct apm2_bundle *bundle = nullptr;
    char json[200];

    for (uint32_t i = 0; i < draft.n_events; i++) {
        int size = snprintf(json, sizeof(json),
                            "{\"type\":\"LeaseIssued\",\"payload\":{\"resource\":\"batch/%u/%u\","
                            "\"holder\":\"h%u\",\"ttl_ms\":600000}}",
                            number, i, number);
        MUST(apm2_event_new(run->cluster, json, (size_t)size, &events[i], nullptr));
    }
    MUST(apm2_bundle_new(run->cluster, run->key, &draft, &bundle, nullptr));
    for (uint32_t i = 0; i < draft.n_events; i++)
        apm2_event_free(&events[i]);
    return bundle;
}

/* True: it is the bundle's last reply. */
static bool check(struct run *run, const struct apm2_reply *reply)
{
    uint64_t number = reply->request - FIRST_REQUEST;
    struct apm2_lease lease;
    char holder[24];

    expect(number < BUNDLES, "a request that was made");
    if (number == FORGED) {
        expect(reply->kind == APM2_REFUSED && strcmp(reply->error, "BAD_INPUT") == 0,
               "a refusal of the forged bundle");
        return true;
    }
    expect(memcmp(reply->bundle, run->bundles[number]->id, APM2_HASH_BYTES) == 0, "its own id");
    if (reply->kind == APM2_ACCEPTED)
        return false;
    (void)snprintf(holder, sizeof(holder), "h%u", (unsigned)number);
    expect(reply->kind == APM2_OUTCOME && reply->height > 0 && reply->codes[0] == 0, "a grant");
    expect(apm2_reply_lease(reply, 0, &lease) && strcmp(lease.holder, holder) == 0, "its lease");
    expect(run->heights[number] == 0 || run->heights[number] == reply->height, "the first outcome");
    run->heights[number] = reply->height;
    return true;
}

/* Takes one reply after each wait, so that a wait has to know of the rest of a batch. */
static void submit_all(struct run *run)
{
    const struct apm2_bundle *const *bundles = (const struct apm2_bundle *const *)run->bundles;
    struct apm2_client *client = nullptr;
    struct apm2_reply reply;
    size_t n_sent = 0, n_done = 0;

    MUST(apm2_client_new(run->cluster, 0, &client, nullptr));
    expect(apm2_client_submit_many(client, UINT64_MAX - 1, bundles, 2, nullptr) == 0,
           "a refusal of the library's own number");
    while (n_done < BUNDLES) {
        expect(clock_mono_ms() < run->until_ms, "all outcomes in time");
        n_sent += apm2_client_submit_many(client, FIRST_REQUEST + n_sent, bundles + n_sent,
                                          BUNDLES - n_sent, nullptr);
        apm2_client_wait(&client, 1, 1000);
        if (apm2_client_next(client, &reply))
            n_done += check(run, &reply);
    }
    for (uint32_t i = 0; i < BUNDLES; i++)
        expect((run->heights[i] == 0) == (i == FORGED), "an outcome of each good bundle");
    apm2_client_close(&client);
}

static void send_message(const struct run *run, struct client_connection *door, enum wire_id id,
                         const void *message)
{
    static uint8_t frame[CLIENT_LISTENER_FRAME_BYTES_MAX];
    size_t size = wire_encode(id, message, frame, sizeof(frame));

    MUST(size > 0);
    while (client_connection_send(door, span_of(frame, size)) != APM_OK) {
        expect(clock_mono_ms() < run->until_ms, "a connection in time");
        (void)zmq_poll(nullptr, 0, 10);
    }
}

static struct span encode_submit(const struct apm2_bundle *bundle, uint8_t *out, size_t capacity)
{
    const struct wire_submit submit = {1, span_of(bundle->bytes, bundle->size)};

    return span_of(out, wire_encode(WIRE_submit, &submit, out, capacity));
}

/* A good bundle beside no message, another batch, or too many bytes; and nothing at all. The answer
 * to the question behind them is the first thing that comes back. */
static void send_bad_batches(const struct run *run)
{
    static const uint8_t nested[] = {0x92, 0xcd, 0x01, 0x11, 0x90};
    static uint8_t good[1000], large[2 * BATCH_BYTES_MAX];
    const struct span others[] = {span_of("x", 1), span_of(nested, sizeof(nested)),
                                  encode_submit(run->bundles[LARGE], large, sizeof(large))};
    const struct card *card = &run->cluster->members.cards[0];
    const struct client_target target = {card->address,
                                         card->client_port,
                                         &card->services[CARD_CONSENSUS].curve,
                                         run->cluster->queue,
                                         false,
                                         nullptr};
    struct client_connection *door = nullptr;
    struct wire_answer answer;
    zmq_msg_t frame;

    MUST(others[2].size > BATCH_BYTES_MAX);
    MUST(client_connection_new(run->cluster->network, &target, &door) == APM_OK);
    for (size_t i = 0; i < N_ELEMENTS(others); i++) {
        const struct span items[] = {encode_submit(run->bundles[BUNDLES], good, sizeof(good)),
                                     others[i]};
        send_message(run, door, WIRE_batch, &(struct wire_batch){{.n = 2, .items = items}});
    }
    send_message(run, door, WIRE_batch, &(struct wire_batch){{.n = 0}});
    send_message(run, door, WIRE_query, &(struct wire_query){.verb = span_of("epochs", 6)});
    while (!client_connection_receive(door, &frame)) {
        expect(clock_mono_ms() < run->until_ms, "an answer in time");
        (void)zmq_poll(nullptr, 0, 10);
    }
    expect(wire_decode_as(WIRE_answer, span_of(zmq_msg_data(&frame), zmq_msg_size(&frame)),
                          &answer) == WIRE_OK,
           "no reply to a bad batch");
    (void)zmq_msg_close(&frame);
    client_connection_destroy(&door);
}

int main(int argc, char **argv)
{
    static struct run run;

    expect(argc == 3 && apm2_cluster_open(argv[1], &run.cluster, nullptr) &&
               apm2_key_read(argv[2], &run.key, nullptr),
           "GENESIS KEY.pem");
    run.until_ms = clock_mono_ms() + PATIENCE_MS;
    for (uint32_t i = 0; i <= BUNDLES; i++)
        run.bundles[i] = sign(&run, i);
    run.bundles[FORGED]->bytes[run.bundles[FORGED]->size - 1] ^= 1;
    submit_all(&run);
    send_bad_batches(&run);
    submit_all(&run); /* as after lost replies */
    for (uint32_t i = 0; i <= BUNDLES; i++)
        free(run.bundles[i]);
    apm2_key_close(&run.key);
    apm2_cluster_close(&run.cluster);
    return 0;
}
