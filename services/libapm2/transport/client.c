/* Implements struct apm2_client, one connection to one node: it encodes and sends requests, and
 * decodes the replies. It neither retries nor compares nodes; panel.c does that with one client for
 * each validator. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/read_json.h"
#include "common/platform/net/client_listener.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/libapm2/cluster/cluster.h"
#include "services/libapm2/transport/client.h"
#include "common/pure/read/query_table.h"

#define DETAIL_BYTES_MAX (LARGE_JSON_BYTES_MAX + 1u)
/* A larger request is not timed, because its time would measure bandwidth and not distance. */
#define TIMED_BYTES_MAX (16u * KIB)
/* The request number of the validator poll (client_follow). Callers may not use it. */
#define FOLLOW_REQUEST UINT64_MAX

struct apm2_client {
    /* The last reply points to these two, so it is valid only until the next reply is read. */
    struct apm2_leases leases;
    struct typed_reply typed;
    struct apm2_cluster *cluster;
    struct io_socket *socket;
    struct client_traffic traffic;
    /* The one request whose round trip is being measured, and when it was sent (0: there is
     * none).. */
    uint64_t timed_request, timed_ms;
    struct validator_poll poll;
    struct hash chain; /* identifies the cluster */
    bool is_signed_in;
    struct key actor;
    struct sig proof; /* the actor's signature that signs this connection in */
    uint8_t *out;     /* the message that is being encoded */
    char *detail;     /* the text of the last reply, ended with a 0 */
    char error[ID_BYTES_MAX + 1];
    struct blobs batch; /* the messages of the last frame, if it was a batch */
    size_t batch_cursor;
    uint8_t *staged; /* the batch that is being encoded; allocated on first use */
};

bool client_open_at(struct apm2_cluster *cluster, const struct card *card,
                    struct client_options options, struct apm2_client **ret_client,
                    struct apm2_error_detail *ret_detail)
{
    if (cluster_is_inherited(cluster))
        return apm2_fail_forked(ret_detail);
    cluster->process = getpid();
    struct io_socket *socket = nullptr;
    const struct client_target target = {
        card->address,  card->client_port,   &card->services[CARD_CONSENSUS].curve,
        cluster->queue, options.is_observed, key_connection_pair(options.key)};
    struct error_detail detail = {""};
    enum apm_err err =
        io_connect(&cluster->network, &target, cluster->local_socket, &socket, &detail);
    if (err == APM_ERR_IO) /* libzmq could not create a socket */
        return apm2_fail(ret_detail, APM_ERR_NO_DESCRIPTORS, NO_DESCRIPTOR_TEXT);
    if (err != APM_OK)
        return apm2_fail(ret_detail, err, detail.text);

    struct apm2_client *client = mem_new(1, sizeof(*client));
    client->cluster = cluster;
    client->socket = socket;
    client->chain = cluster->genesis->chain;
    client->poll.wants_updates = options.is_observed;
    /* These buffers are not cleared, so that only the pages in use take memory. */
    client->out = mem_resize(nullptr, CLIENT_LISTENER_FRAME_BYTES_MAX);
    client->detail = mem_resize(nullptr, DETAIL_BYTES_MAX);
    if (options.key != nullptr)
        apm2_client_sign_in(client, options.key);
    *ret_client = client;
    return true;
}

bool client_open(struct apm2_cluster *cluster, uint32_t node, struct client_options options,
                 struct apm2_client **ret_client, struct apm2_error_detail *ret_detail)
{
    if (node >= cluster->members.n)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "no such node");
    return client_open_at(cluster, &cluster->members.cards[node], options, ret_client, ret_detail);
}

bool apm2_client_new(struct apm2_cluster *cluster, uint32_t node, struct apm2_client **ret_client,
                     struct apm2_error_detail *ret_detail)
{
    return client_open(cluster, node, (struct client_options){0}, ret_client, ret_detail);
}

struct io_socket *client_socket(const struct apm2_client *client)
{
    return client->socket;
}

struct client_traffic *client_traffic(struct apm2_client *client)
{
    return &client->traffic;
}

void apm2_client_close(struct apm2_client **client)
{
    if (*client == nullptr)
        return;
    if (!cluster_is_inherited((*client)->cluster))
        io_close((*client)->socket);
    free((*client)->out);
    free((*client)->staged);
    free((*client)->detail);
    free(*client);
    *client = nullptr;
}

static bool encode_and_send(struct apm2_client *client, enum wire_id id, const void *message,
                            struct apm2_error_detail *ret_detail)
{
    if (cluster_is_inherited(client->cluster))
        return apm2_fail_forked(ret_detail);
    size_t size = wire_encode(id, message, client->out, CLIENT_LISTENER_FRAME_BYTES_MAX);
    if (size == 0)
        return apm2_fail(ret_detail, APM_ERR_TOO_LARGE, nullptr);
    struct client_traffic *traffic = &client->traffic;
    traffic_note_sending(traffic, client->socket, size);
    if (!io_send(client->socket, span_of(client->out, size))) {
        /* The socket is disconnected or full, so stop the timers. If traffic_note_sending has added
         * this frame to a running upload, take it out again. */
        client->timed_ms = traffic->unanswered_ms = 0;
        traffic->upload.to -= traffic->upload.to > traffic->upload.at ? size : 0;
        return apm2_fail(ret_detail, APM_ERR_BUSY, nullptr);
    }
    /* A healthy node may stay silent after these two messages, so they make no reply overdue. */
    if (traffic->unanswered_ms == 0 && id != WIRE_await_outcome && id != WIRE_line_test)
        traffic->unanswered_ms = io_now_ms();
    traffic->unanswered_bytes += size;
    return true;
}

/* Starts to measure this request's round trip, unless a recent request is still being measured. A
 * repetition cancels the measurement, because the reply could belong to either transmission. */
static void start_timing(struct apm2_client *client, uint64_t request)
{
    uint64_t now_ms = io_now_ms();

    if (client->timed_ms != 0 && client->timed_request == request) {
        client->timed_ms = 0;
    } else if (client->timed_ms == 0 || now_ms > client->timed_ms + ROUND_TRIP_MAX_MS) {
        client->timed_request = request;
        client->timed_ms = now_ms;
    }
}

/* Only a success or BUSY gives a sample of the round trip, because a node may wait for a quorum
 * before it sends any other error. */
static void stop_timing(struct apm2_client *client, const struct apm2_reply *reply)
{
    if (client->timed_ms == 0 || client->timed_request != reply->request)
        return;
    enum apm_err err = apm_err_named(reply->error);
    if (err == APM_OK || err == APM_ERR_BUSY)
        round_trip_add(&client->traffic.trip, io_now_ms() - client->timed_ms);
    client->timed_ms = 0;
}

/* Sends the query as the actor (message `read`) if the client has signed in, and otherwise
 * anonymously (message `query`). The arguments of a query for AUDIENCE_PROVER can be too large for
 * `read`. Anybody may send such a query, so it then goes anonymously too. */
static bool send_query(struct apm2_client *client, const struct wire_query *query,
                       struct apm2_error_detail *ret_detail)
{
    const struct wire_read read = {query->request, client->actor, client->proof, query->verb,
                                   query->args};

    if (!client->is_signed_in || (query->args.size > READ_ARGS_BYTES_MAX &&
                                  query_audience(query_named(query->verb)) == AUDIENCE_PROVER))
        return encode_and_send(client, WIRE_query, query, ret_detail);
    return encode_and_send(client, WIRE_read, &read, ret_detail);
}

/* Every function that sends a caller's request calls this first, so that news of the validators
 * arrives before the reply that the caller waits for. A lone host is not polled, because its answer
 * could not be verified without a genesis file. */
void client_follow(struct apm2_client *client)
{
    uint64_t now_ms = io_now_ms();
    char args[96];

    if (!validator_poll_is_due(&client->poll, now_ms) || client->cluster->is_lone_host)
        return;
    /* "after" is the newest epoch that the client knows, and "follow" asks the node to push new
     * cards. Older clients misread the rules version in a genesis file of the compatible form, so
     * validators of 0.5.0 start a new epoch just to announce that version (EPOCH 9). "knows_rules"
     * tells them that this client needs no such announcement. */
    int size = snprintf(args, sizeof(args), "{\"after\":%llu%s%s}",
                        (unsigned long long)client->cluster->newest->members.set.epoch,
                        client->cluster->genesis->is_compatible_form ? ",\"knows_rules\":true" : "",
                        client->poll.wants_updates ? ",\"follow\":true" : "");
    struct wire_query query = {
        .request = FOLLOW_REQUEST,
        .verb = span_of("epochs", strlen("epochs")),
        .args = span_of(args, (size_t)size),
    };
    if (!send_query(client, &query, nullptr))
        return;
    start_timing(client, FOLLOW_REQUEST);
    validator_poll_note_asked(&client->poll, client->cluster->members.n, now_ms);
}

struct validator_poll *client_validator_poll(struct apm2_client *client)
{
    return &client->poll;
}

bool apm2_client_submit(struct apm2_client *client, uint64_t request,
                        const struct apm2_bundle *bundle, struct apm2_error_detail *ret_detail)
{
    struct wire_submit submit = {
        .request = request,
        .bundle = span_of(bundle->bytes, bundle->size),
    };
    if (request == FOLLOW_REQUEST)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "request: this number is the library's own");
    client_follow(client);
    bool is_sent = encode_and_send(client, WIRE_submit, &submit, ret_detail);
    if (is_sent && bundle->size <= TIMED_BYTES_MAX)
        start_timing(client, request);
    return is_sent;
}

bool client_submit_quietly(struct apm2_client *client, uint64_t request,
                           const struct apm2_bundle *bundle, struct apm2_error_detail *ret_detail)
{
    const struct wire_submit_quietly submit = {request, span_of(bundle->bytes, bundle->size)};

    client_follow(client);
    return encode_and_send(client, WIRE_submit_quietly, &submit, ret_detail);
}

bool client_await_outcome(struct apm2_client *client, uint64_t request,
                          const struct apm2_bundle *bundle)
{
    struct wire_await_outcome message = {.request = request};

    memcpy(message.bundle.b, bundle->id, sizeof(message.bundle.b));
    client_follow(client);
    return encode_and_send(client, WIRE_await_outcome, &message, nullptr);
}

/* Encodes as many of the bundles as fit into one batch, and returns their number. */
static uint32_t encode_batch(struct apm2_client *client, uint64_t first_request,
                             const struct apm2_bundle *const *bundles, size_t n,
                             struct span *ret_messages)
{
    uint32_t i = 0;

    if (client->staged == nullptr)
        client->staged = mem_new(1, BATCH_BYTES_MAX);
    for (size_t used = 0; i < n && i < BATCH_MESSAGES_MAX; used += ret_messages[i++].size) {
        const struct wire_submit submit = {first_request + i,
                                           span_of(bundles[i]->bytes, bundles[i]->size)};
        size_t size =
            wire_encode(WIRE_submit, &submit, client->staged + used, BATCH_BYTES_MAX - used);
        if (size == 0)
            break;
        ret_messages[i] = span_of(client->staged + used, size);
    }
    return i;
}

/* Sends one frame, and returns the number of bundles in it. */
static size_t submit_some(struct apm2_client *client, uint64_t first_request,
                          const struct apm2_bundle *const *bundles, size_t n,
                          struct apm2_error_detail *ret_detail)
{
    UNCLEARED struct span messages[BATCH_MESSAGES_MAX];
    struct wire_batch batch = {{.items = messages}};

    if (n > 1)
        batch.messages.n = encode_batch(client, first_request, bundles, n, messages);
    if (batch.messages.n < 2)
        return apm2_client_submit(client, first_request, bundles[0], ret_detail) ? 1 : 0;
    client_follow(client);
    return encode_and_send(client, WIRE_batch, &batch, ret_detail) ? batch.messages.n : 0;
}

size_t apm2_client_submit_many(struct apm2_client *client, uint64_t first_request,
                               const struct apm2_bundle *const *bundles, size_t n,
                               struct apm2_error_detail *ret_detail)
{
    size_t n_sent = 0, n_taken = 1;

    if (n > FOLLOW_REQUEST - first_request) {
        (void)apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                        "first_request: the numbers have to stay below UINT64_MAX");
        return 0;
    }
    for (; n_sent < n && n_taken > 0; n_sent += n_taken)
        n_taken =
            submit_some(client, first_request + n_sent, bundles + n_sent, n - n_sent, ret_detail);
    return n_sent;
}

void apm2_client_sign_in(struct apm2_client *client, const struct apm2_key *key)
{
    client->proof = key_sign_in(key, &client->chain, io_key(client->socket));
    client->actor = key->pair.public_key;
    client->is_signed_in = true;
}

bool apm2_client_query(struct apm2_client *client, uint64_t request, const char *verb,
                       const char *args, struct apm2_error_detail *ret_detail)
{
    struct wire_query query = {
        .request = request,
        .verb = span_of(verb, strlen(verb)),
        .args = span_of(args, args != nullptr ? strlen(args) : 0),
    };
    if (request == FOLLOW_REQUEST)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT,
                         "request: this number is the library's own");
    client_follow(client);
    return send_query(client, &query, ret_detail);
}

static bool send_typed(struct apm2_client *client, uint64_t request, struct typed_read read,
                       struct apm2_error_detail *ret_detail)
{
    if (read.is_stream) {
        read.stream.request = request;
        read.stream.actor = client->actor;
        read.stream.proof = client->proof;
        return encode_and_send(client, WIRE_stream_request, &read.stream, ret_detail);
    }
    read.page.request = request;
    read.page.actor = client->actor;
    read.page.proof = client->proof;
    return encode_and_send(client, WIRE_page_request, &read.page, ret_detail);
}

bool client_read(struct apm2_client *client, uint64_t request, const struct typed_read *read,
                 struct apm2_error_detail *ret_detail)
{
    struct buf args;

    client_follow(client);
    if (client->is_signed_in && read->within.size == 0)
        return send_typed(client, request, *read, ret_detail);
    buf_init(&args, JSON_BYTES_MAX);
    read_json_print_args(read, &args);
    const char *verb = read_json_verb(read);
    const struct wire_query query = {request, span_of(verb, strlen(verb)), buf_span(&args)};
    const bool is_sent = send_query(client, &query, ret_detail);
    buf_release(&args);
    return is_sent;
}

bool client_report(struct apm2_client *client, uint64_t request, struct span report,
                   struct apm2_error_detail *ret_detail)
{
    const struct wire_observe_report message = {request, client->actor, client->proof, report};

    client_follow(client);
    return encode_and_send(client, WIRE_observe_report, &message, ret_detail);
}

void client_test_line(struct apm2_client *client, uint64_t request, size_t n_sent, size_t n_asked)
{
    uint8_t *padding = mem_new(1, n_sent + 1);

    if (n_sent == 0 ||
        encode_and_send(client, WIRE_line_filler,
                        &(struct wire_line_filler){0, span_of(padding, n_sent)}, nullptr))
        (void)encode_and_send(client, WIRE_line_test, &(struct wire_line_test){request, n_asked},
                              nullptr);
    free(padding);
}

/* Copies the error name and the detail into the client, as strings for the reply to point to. It
 * also ends the measurement of this request's round trip. */
static void store_texts(struct apm2_client *client, struct span error, struct span detail,
                        struct apm2_reply *reply)
{
    /* The decoder has already limited the size of both texts. */
    (void)snprintf(client->error, sizeof(client->error), "%.*s", (int)error.size,
                   (const char *)error.data);
    make_printable(client->error);
    MUST(detail.size < DETAIL_BYTES_MAX);
    if (detail.size > 0)
        memcpy(client->detail, detail.data, detail.size);
    client->detail[detail.size] = 0;
    reply->error = client->error;
    reply->detail = client->detail;
    stop_timing(client, reply);
}

static void decode_submit_reply(struct apm2_client *client, const struct wire_submit_reply *got,
                                struct apm2_reply *reply)
{
    reply->request = got->request;
    memcpy(reply->bundle, got->bundle.b, sizeof(reply->bundle));
    store_texts(client, got->error, got->detail, reply);
    make_printable(client->detail);
    reply->kind = apm_err_named(reply->error) == APM_OK ? APM2_ACCEPTED : APM2_REFUSED;
}

static void decode_outcome(struct apm2_client *client, const struct wire_outcome *got,
                           struct apm2_reply *reply)
{
    client->leases = (struct apm2_leases){.list = got->leases};
    reply->leases = &client->leases;
    reply->kind = APM2_OUTCOME;
    reply->request = got->request;
    reply->error = "OK";
    reply->detail = "";
    reply->height = got->height;
    reply->index = got->index;
    reply->codes = got->codes.data;
    reply->n_codes = got->codes.size;
    memcpy(reply->bundle, got->bundle.b, sizeof(reply->bundle));
    memcpy(reply->block, got->block.b, sizeof(reply->block));
}

/* Decodes one message. Returns false if it is not a reply for the caller: it answers a line test or
 * the validator poll, or a newer or faulty node has sent something unknown. */
static bool decode_reply(struct apm2_client *client, struct span bytes, struct apm2_reply *reply)
{
    struct wire_message message;

    if (wire_decode(bytes, &message) != WIRE_OK)
        return false;
    if (message.id == WIRE_submit_reply) {
        decode_submit_reply(client, &message.submit_reply, reply);
        return true;
    }
    if (message.id == WIRE_line_filler)
        client->traffic.filler = (struct client_filler){
            message.line_filler.request, message.line_filler.padding.size, io_now_ms()};
    if (message.id == WIRE_outcome) {
        decode_outcome(client, &message.outcome, reply);
        return true;
    }
    if (typed_reply_of_message(&message, &client->typed) &&
        client->typed.request != FOLLOW_REQUEST) {
        client->leases = (struct apm2_leases){.typed = &client->typed};
        *reply = (struct apm2_reply){.kind = APM2_ANSWER,
                                     .request = client->typed.request,
                                     .error = "OK",
                                     .detail = "{}",
                                     .leases = &client->leases};
        return true;
    }
    if (message.id == WIRE_answer) {
        reply->kind = APM2_ANSWER;
        reply->request = message.answer.request;
        store_texts(client, message.answer.error, message.answer.body, reply);
        if (reply->request != FOLLOW_REQUEST)
            return true;
        if (validator_poll_admit(&client->poll, message.answer.body.size))
            validator_poll_note_heard(&client->poll,
                                      cluster_hear(client->cluster, message.answer.body));
    }
    return false;
}

/* Gets the next message from the current batch, or else from the next frame. */
static bool receive(struct apm2_client *client, struct span *ret_bytes)
{
    struct wire_batch batch;

    if (blobs_next(&client->batch, &client->batch_cursor, ret_bytes))
        return true;
    client->batch = (struct blobs){.n = 0};
    client->batch_cursor = 0;
    if (!io_receive(client->socket, ret_bytes))
        return false;
    client->traffic.heard_ms = io_now_ms();
    client->traffic.unanswered_ms = client->traffic.unanswered_bytes = 0;
    if (wire_decode_as(WIRE_batch, *ret_bytes, &batch) != WIRE_OK)
        return true;
    client->batch = batch.messages;
    (void)blobs_next(&client->batch, &client->batch_cursor, ret_bytes);
    return true;
}

/* The rest of a batch is already in memory, so polling the socket would not report it. */
static bool has_batched_replies(const struct apm2_client *client)
{
    return client->batch_cursor < client->batch.raw.size;
}

bool apm2_client_next(struct apm2_client *client, struct apm2_reply *ret_reply)
{
    uint64_t until_ms = io_now_ms() + CLIENT_TURN_MS;

    if (cluster_is_inherited(client->cluster))
        return false;
    /* A faulty node could send an endless stream of messages that are not replies, so the loop has
     * a time limit. An honest node may put one such message, like the answer to the validator poll,
     * before a reply, so the loop reads two messages even if the time is up. */
    for (uint32_t n_dropped = 0; n_dropped < 2 || io_now_ms() < until_ms; n_dropped++) {
        struct apm2_reply reply = {0};
        struct span bytes;
        if (!receive(client, &bytes))
            return false;
        if (decode_reply(client, bytes, &reply)) {
            *ret_reply = reply;
            return true;
        }
    }
    return false;
}

void apm2_client_wait(struct apm2_client *const *clients, uint32_t n, int timeout_ms)
{
    struct io_socket *sockets[IO_WAIT_MAX];
    MUST(n <= IO_WAIT_MAX);
    for (uint32_t i = 0; i < n; i++) {
        if (cluster_is_inherited(clients[i]->cluster) || has_batched_replies(clients[i]))
            return;
        sockets[i] = clients[i]->socket;
    }
    (void)io_wait(sockets, n, -1, timeout_ms);
}

int apm2_client_fd(struct apm2_client *client)
{
    return cluster_is_inherited(client->cluster) ? -1 : io_descriptor(client->socket);
}
