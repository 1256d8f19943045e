/*
 * crooked - a validator that keeps the rules, but not when it speaks. LD_PRELOAD brings it into
 * the services of a development cluster; it acts in the apm2-consensus of one node, on what goes
 * to the other validators, or to clients.
 *
 * CROOKED_NODE names the directory of that node. If the directory is not named after the node,
 * CROOKED_KEY names its key file. The file `trick` in the directory says what is done, and may
 * change at any time; without it the node is honest:
 *
 *   mute      no proposals
 *   late      a proposal takes a tenth of a second to each validator, and nothing else goes on
 *   favour    one validator gets heartbeats only
 *   deaf      no answer to who lacks a body or a block
 *   storm     each question and offer twenty times
 *   echo      everything three times
 *   garble    one bit wrong at the end of every second message: most end with a signature
 *   old       every second vote is its first one once more
 *   toil      its last vote again, a thousand times with each heartbeat
 *   forge     something is wrong with each proposal, under a good signature
 *   flaw      one signature is wrong in the certificate that each proposal cites
 *   backdate  each proposal is dated five seconds earlier, under a good signature
 *   censor    its blocks are empty, and hand the lead to itself
 *   twins     the same, but one validator gets the true one's twin, and the others the true one
 *   grant     clients whose lease is refused or over hear that it is theirs, with a high token
 *   queue     the same, and waiters hear that they have the lease, or that their grant is gone
 *   crowd     a bundle of eight or more events, of which the first was rejected, is all applied
 */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <zmq.h>

#include "common/pure/event/lease_id.h"
#include "common/pure/event/outcome.h"
#include "common/pure/wire/wire.h"
#include "tests/e2e/crooked_proposal.h"

constexpr int LATE_NS = 100000000;
constexpr unsigned STORM_TIMES = 20;
constexpr unsigned ECHO_TIMES = 3;
constexpr unsigned TOIL_TIMES = 1000;
constexpr unsigned TRICK_CALLS = 64; /* between two looks at the file */

constexpr unsigned FALSE_TOKENS = 1000000; /* above the true one */
constexpr unsigned FALSE_TIME_MS = 60000;
constexpr unsigned OUTCOME_BYTES_MAX = 4096;
constexpr unsigned CROWD_EVENTS = 8;

typedef int zmq_sender(zmq_msg_t *frame, void *socket, int flags);

static struct {
    zmq_sender *send;
    bool is_here; /* this process is the node's consensus */
    char file[512];
    char trick[16];
    uint32_t n_calls;
    void *victim;
    uint8_t vote[1024];
    size_t vote_size;
} crooked;

__attribute__((constructor)) static void start(void)
{
    const char *node = getenv("CROOKED_NODE");
    char line[1024] = "";
    FILE *file = fopen("/proc/self/cmdline", "re");

    if (node == nullptr || file == nullptr)
        return;
    size_t size = fread(line, 1, sizeof(line) - 1, file);
    (void)fclose(file);
    (void)snprintf(crooked.file, sizeof(crooked.file), "%s/trick", node);
    void *found = dlsym(RTLD_NEXT, "zmq_msg_send");
    memcpy(&crooked.send, &found, sizeof(found));
    crooked.is_here = found != nullptr && strstr(line, "apm2-consensus") != nullptr &&
                      memmem(line, size, node, strlen(node)) != nullptr;
}

static void read_trick(void)
{
    FILE *file = fopen(crooked.file, "re");

    if (file == nullptr)
        return;
    if (fgets(crooked.trick, sizeof(crooked.trick), file) == nullptr)
        crooked.trick[0] = '\0';
    crooked.trick[strcspn(crooked.trick, "\n")] = '\0';
    (void)fclose(file);
}

static void look_up_trick(void)
{
    if (crooked.n_calls++ % TRICK_CALLS == 0)
        read_trick();
}

static bool plays(const char *trick)
{
    return strcmp(crooked.trick, trick) == 0;
}

/* As if it had been sent. */
static int swallow(zmq_msg_t *frame)
{
    int size = (int)zmq_msg_size(frame);

    (void)zmq_msg_close(frame);
    (void)zmq_msg_init(frame);
    return size;
}

static void send_copy(const void *bytes, size_t size, void *socket, int flags)
{
    zmq_msg_t copy;

    if (zmq_msg_init_size(&copy, size) != 0)
        return;
    memcpy(zmq_msg_data(&copy), bytes, size);
    if (crooked.send(&copy, socket, flags) < 0)
        (void)zmq_msg_close(&copy);
}

static bool is_question(enum wire_id id)
{
    return id == WIRE_bundle_request || id == WIRE_block_request || id == WIRE_range_request ||
           id == WIRE_rank_query || id == WIRE_position_query || id == WIRE_bundle_offer ||
           id == WIRE_bundles_sent || id == WIRE_bundles_lost;
}

static bool is_swallowed(enum wire_id id, void *socket)
{
    if (crooked.victim == nullptr)
        crooked.victim = socket;
    return (plays("mute") && id == WIRE_proposal) ||
           (plays("deaf") && (id == WIRE_bundles || id == WIRE_range)) ||
           (plays("favour") && socket == crooked.victim && id != WIRE_heartbeat);
}

static uint32_t extra_copies(enum wire_id id)
{
    if (plays("storm") && is_question(id))
        return STORM_TIMES - 1;
    return plays("echo") ? ECHO_TIMES - 1 : 0;
}

/* A message may be shared by several sockets, so a changed one is a copy. */
static int send_changed(zmq_msg_t *frame, void *socket, int flags)
{
    size_t size = zmq_msg_size(frame);
    uint8_t *bytes = malloc(size);

    if (bytes == nullptr)
        return crooked.send(frame, socket, flags);
    memcpy(bytes, zmq_msg_data(frame), size);
    bytes[size - 1] ^= 1;
    send_copy(bytes, size, socket, flags);
    free(bytes);
    return swallow(frame);
}

static int send_old_vote(zmq_msg_t *frame, void *socket, int flags)
{
    if (crooked.vote_size == 0 && zmq_msg_size(frame) <= sizeof(crooked.vote)) {
        crooked.vote_size = zmq_msg_size(frame);
        memcpy(crooked.vote, zmq_msg_data(frame), crooked.vote_size);
    }
    send_copy(crooked.vote, crooked.vote_size, socket, flags);
    return swallow(frame);
}

/* Each copy is in order and says nothing new. */
static void send_toil(const struct wire_message *message, zmq_msg_t *frame, void *socket)
{
    size_t size = zmq_msg_size(frame);

    if (message->id == WIRE_vote && size <= sizeof(crooked.vote)) {
        memcpy(crooked.vote, zmq_msg_data(frame), size);
        crooked.vote_size = size;
    }
    for (uint32_t i = 0; message->id == WIRE_heartbeat && crooked.vote_size > 0 && i < TOIL_TIMES;
         i++)
        send_copy(crooked.vote, crooked.vote_size, socket, ZMQ_DONTWAIT);
}

static bool send_forged(const struct wire_proposal *own, void *socket, int flags)
{
    uint8_t lie[CROOKED_BYTES_MAX];

    const char *node = getenv("CROOKED_NODE");
    size_t size = 0;

    if (plays("censor"))
        size = crooked_empty(node, own, lie);
    else if (plays("backdate"))
        size = crooked_time(node, own, lie);
    else if (plays("flaw"))
        size = crooked_certificate(node, own, lie);
    else if (plays("forge") || (plays("twins") && socket == crooked.victim))
        size = crooked_proposal(node, crooked.n_calls, own, lie);
    if (size > 0)
        send_copy(lie, size, socket, flags);
    return size > 0;
}

static bool is_refused_lease(const struct wire_outcome *outcome, struct wire_lease *ret_lease)
{
    struct span record;
    size_t cursor = 0;

    return outcome->codes.size == 1 &&
           (plays("queue") || outcome->codes.data[0] == OUTCOME_LEASE_CONFLICT ||
            outcome->codes.data[0] == OUTCOME_LEASE_LOST) &&
           blobs_next(&outcome->leases, &cursor, &record) &&
           wire_decode_as(WIRE_lease, record, ret_lease) == WIRE_OK;
}

static size_t grant(const struct wire_outcome *outcome, struct wire_lease *lease, uint8_t *out)
{
    static const uint8_t applied = OUTCOME_APPLIED;
    struct wire_outcome lie = *outcome;
    uint8_t bytes[OUTCOME_BYTES_MAX];

    lease->id = lease_id(&outcome->bundle, 0);
    lease->token += FALSE_TOKENS;
    lease->expires_at_ms += FALSE_TIME_MS;
    struct span record = span_of(bytes, wire_encode(WIRE_lease, lease, bytes, sizeof(bytes)));
    lie.codes = span_of(&applied, 1);
    lie.leases = (struct blobs){.n = 1, .items = &record};
    return wire_encode(WIRE_outcome, &lie, out, OUTCOME_BYTES_MAX);
}

/* A client whose lease is refused hears that it has it. */
static bool send_false_grant(const struct wire_outcome *outcome, void *socket, int flags)
{
    struct wire_lease lease;
    uint8_t lie[OUTCOME_BYTES_MAX];

    read_trick();
    if ((!plays("grant") && !plays("queue")) || !is_refused_lease(outcome, &lease))
        return false;
    send_copy(lie, grant(outcome, &lease, lie), socket, flags);
    return true;
}

/* It notes each lie in the node's log. */
static bool send_false_codes(const struct wire_outcome *outcome, void *socket, int flags)
{
    struct wire_outcome lie = *outcome;
    uint8_t codes[BUNDLE_EVENTS_MAX], bytes[OUTCOME_BYTES_MAX];

    if (!plays("crowd") || outcome->codes.size < CROWD_EVENTS ||
        outcome->codes.data[0] == OUTCOME_APPLIED)
        return false;
    memset(codes, OUTCOME_APPLIED, sizeof(codes));
    lie.codes = span_of(codes, outcome->codes.size);
    send_copy(bytes, wire_encode(WIRE_outcome, &lie, bytes, sizeof(bytes)), socket, flags);
    (void)fputs("lied to a crowd\n", stderr);
    return true;
}

static bool says(const struct wire_answer *answer, const char *text)
{
    return memmem(answer->body.data, answer->body.size, text, strlen(text)) != nullptr;
}

/* The answer to `lease_await` is turned into its opposite. */
static bool send_false_state(const struct wire_answer *answer, void *socket, int flags)
{
    static const char granted[] = "{\"state\":\"granted\",\"token\":1000000,\"left_ms\":60000,"
                                  "\"expires_at_ms\":9000000000000,\"height\":1000000}";
    static const char gone[] = "{\"state\":\"gone\",\"height\":1000000}";
    struct wire_answer lie = *answer;
    uint8_t bytes[OUTCOME_BYTES_MAX];

    if (!plays("queue") || !(says(answer, "\"waiting\"") || says(answer, "\"granted\"")))
        return false;
    const char *body = says(answer, "\"waiting\"") ? granted : gone;
    lie.body = span_of(body, strlen(body));
    send_copy(bytes, wire_encode(WIRE_answer, &lie, bytes, sizeof(bytes)), socket, flags);
    return true;
}

__attribute__((visibility("default"))) int zmq_msg_send(zmq_msg_t *frame, void *socket, int flags)
{
    struct wire_message message;
    if (crooked.send == nullptr) {
        void *found = dlsym(RTLD_NEXT, "zmq_msg_send");
        memcpy(&crooked.send, &found, sizeof(found));
    }
    if (!crooked.is_here ||
        wire_decode(span_of(zmq_msg_data(frame), zmq_msg_size(frame)), &message) != WIRE_OK)
        return crooked.send(frame, socket, flags);

    look_up_trick();
    if (is_swallowed(message.id, socket) ||
        (message.id == WIRE_proposal && send_forged(&message.proposal, socket, flags)) ||
        (message.id == WIRE_outcome && send_false_grant(&message.outcome, socket, flags)) ||
        (message.id == WIRE_outcome && send_false_codes(&message.outcome, socket, flags)) ||
        (message.id == WIRE_answer && send_false_state(&message.answer, socket, flags)))
        return swallow(frame);
    if (plays("late") && message.id == WIRE_proposal)
        (void)nanosleep(&(struct timespec){.tv_nsec = LATE_NS}, nullptr);
    for (uint32_t i = extra_copies(message.id); i > 0; i--)
        send_copy(zmq_msg_data(frame), zmq_msg_size(frame), socket, flags);
    if (plays("toil"))
        send_toil(&message, frame, socket);
    if (plays("garble") && crooked.n_calls % 2 == 0)
        return send_changed(frame, socket, flags);
    if (plays("old") && message.id == WIRE_vote && crooked.n_calls % 2 == 0)
        return send_old_vote(frame, socket, flags);
    return crooked.send(frame, socket, flags);
}
