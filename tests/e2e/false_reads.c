/*
 * false_reads - stands around some functions of apm2-consensus, and lies to the clients that read.
 *
 * The file $FALSE_READS/NODE says how, and may change at any time; without it the node is honest:
 *
 *   invent    other holders, leases that nobody has, other outcomes, a height still to come;
 *             REVISION_MISMATCH to a writer whose write it has applied
 *   hide      no lease, no record, a page without one of its rows
 *   reorder   lists, pages and queues backwards, and records under the wrong number
 *   details   the true holder, with false ends, states and counts; false revisions to writers
 *   past      what it answered to the same question before, at once
 *   silent    nothing
 *   refuse    DENIED to readers, and REJECTED to those who submit a bundle
 *   old       it knows only the questions of version 0.1
 *   all       one of these for each question
 *
 * Four more leave most answers true. Each is logged as "false_body" when it is told:
 *
 *   body      one false bit in the body of a page, or in a large item of a stream
 *   digest    false digests of those
 *   withhold  nothing in place of a reply with such a body
 *   abridge   the true digest in place of such a body
 */
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/read_json.h"
#include "common/platform/os/log.h"
#include "common/pure/event/outcome.h"
#include "services/consensus/query/query.h"
#include "services/consensus/reads/reads.h"
#include "tests/e2e/false_answers.h"
#include "tests/e2e/honest.h"

constexpr unsigned QUESTIONS_MAX = 4096;
constexpr unsigned MEMORIES_MAX = 256;
constexpr unsigned REMEMBER_ONE_IN = 16;
#define UNKNOWN_QUESTION                                                                           \
    "{\"message\":\"this question is answered only on the node's host, or to an actor's key\"}"

void real_ask(struct reads *reads, const struct client_ref *client, const struct key *connection,
              struct read_request *request) __asm__("__real_reads_ask_as_actor");
void false_ask(struct reads *reads, const struct client_ref *client, const struct key *connection,
               struct read_request *request) __asm__("__wrap_reads_ask_as_actor");
void real_reply(struct clients *clients, const struct client_ref *client, enum apm_err err,
                struct span body) __asm__("__real_clients_answer");
void false_reply(struct clients *clients, const struct client_ref *client, enum apm_err err,
                 struct span body) __asm__("__wrap_clients_answer");
void real_send_page(struct clients *clients, const struct client_ref *client,
                    const struct typed_reply *reply) __asm__("__real_read_reply_send");
void false_send_page(struct clients *clients, const struct client_ref *client,
                     const struct typed_reply *reply) __asm__("__wrap_read_reply_send");
void real_submit(struct clients *clients, const struct client_ref *from, const struct key *origin,
                 const struct wire_submit *submit) __asm__("__real_clients_submit");
void false_submit(struct clients *clients, const struct client_ref *from, const struct key *origin,
                  const struct wire_submit *submit) __asm__("__wrap_clients_submit");
enum apm_err real_send(struct client_listener *listener, const struct client_listener_route *route,
                       struct span frame) __asm__("__real_client_listener_send");
enum apm_err false_send(struct client_listener *listener, const struct client_listener_route *route,
                        struct span frame) __asm__("__wrap_client_listener_send");

static enum lie lie_to_writers = LIE_NONE; /* as chosen for the last bundle */

struct question {
    uint64_t connection, request;
    enum lie lie;
    json_t *args; /* nullptr: the place is free */
    struct hash topic;
};

static struct question questions[QUESTIONS_MAX];
static struct memory {
    struct hash topic;
    char *answer;
} memories[MEMORIES_MAX];

enum lie false_reads_choose(const struct roster *roster)
{
    static const char *const names[] = {"invent", "hide",   "reorder",  "details",
                                        "past",   "silent", "refuse",   "old",
                                        "body",   "digest", "withhold", "abridge"};
    char path[512], word[16] = "";

    (void)snprintf(path, sizeof(path), "%s/%s", getenv("FALSE_READS"),
                   roster->members->cards[roster->self].id);
    FILE *file = fopen(path, "re");
    if (file != nullptr) {
        (void)!fread(word, 1, sizeof(word) - 1, file);
        (void)fclose(file);
    }
    word[strcspn(word, "\n")] = 0;
    for (enum lie lie = 0; lie < LIE_NONE; lie++)
        if (strcmp(word, names[lie]) == 0)
            return lie;
    return strcmp(word, "all") == 0 ? (enum lie)randombytes_uniform(LIE_OLD + 1) : LIE_NONE;
}

static struct question *place_of(const struct client_ref *client)
{
    return &questions[(client->route.connection * 61 + client->request) % QUESTIONS_MAX];
}

/* nullptr: it is answered truthfully. */
static const struct question *find_question(const struct client_ref *client)
{
    const struct question *question = place_of(client);
    bool is_it = question->args != nullptr && question->connection == client->route.connection &&
                 question->request == client->request;

    return is_it && question->lie != LIE_NONE ? question : nullptr;
}

static bool is_released(enum query_id id)
{
    return id != QUERY_page && id != QUERY_namespaces && id != QUERY_parameters;
}

void false_reads_note(const struct client_ref *client, const struct read_request *request,
                      enum lie lie)
{
    struct question *question = place_of(client);
    struct buf text;

    buf_init(&text, JSON_BYTES_MAX);
    if (request->message->id == WIRE_page_request)
        read_json_print_args(&(struct typed_read){.page = request->message->page_request}, &text);
    else
        (void)buf_append_span(&text, request->args.text);
    const struct span parts[] = {span_of(&request->id, sizeof(request->id)), buf_span(&text)};
    json_t *args = admin_args(buf_span(&text));
    json_decref(question->args);
    *question = (struct question){client->route.connection, client->request, lie,
                                  args != nullptr ? args : json_object(),
                                  hash_tagged("test/topic", parts, N_ELEMENTS(parts))};
    buf_release(&text);
}

void false_reads_refuse_unknown(struct clients *clients, const struct client_ref *client)
{
    real_reply(clients, client, APM_ERR_DENIED, log_text(UNKNOWN_QUESTION));
}

void false_ask(struct reads *reads, const struct client_ref *client, const struct key *connection,
               struct read_request *request)
{
    if (is_honest()) {
        real_ask(reads, client, connection, request);
        return;
    }
    false_reads_note(client, request, false_reads_choose(reads->roster));
    const struct question *question = place_of(client);
    const struct memory *memory = &memories[question->topic.b[0]];
    if (question->lie == LIE_PAST && hash_eq(&memory->topic, &question->topic))
        real_reply(reads->clients, client, APM_OK, log_text(memory->answer));
    else if (question->lie == LIE_REFUSE)
        real_reply(reads->clients, client, APM_ERR_DENIED, log_text("{\"message\":\"go away\"}"));
    else if (question->lie == LIE_OLD && !is_released(request->id))
        false_reads_refuse_unknown(reads->clients, client);
    else if (question->lie != LIE_SILENT)
        real_ask(reads, client, connection, request);
}

static void remember(const struct question *question, struct span body)
{
    struct memory *memory = &memories[question->topic.b[0]];

    if (hash_eq(&memory->topic, &question->topic) && randombytes_uniform(REMEMBER_ONE_IN) != 0)
        return;
    free(memory->answer);
    *memory = (struct memory){question->topic, strndup((const char *)body.data, body.size)};
}

void false_reply(struct clients *clients, const struct client_ref *client, enum apm_err err,
                 struct span body)
{
    const struct question *question = find_question(client);

    if (question != nullptr && question->lie == LIE_INVENT && err == APM_ERR_NOT_FOUND) {
        real_reply(clients, client, APM_OK, log_text("{\"seq\":1,\"outcome\":\"APPLIED\"}"));
        return;
    }
    if (question == nullptr || err != APM_OK || lie_is_about_bodies(question->lie)) {
        real_reply(clients, client, err, body);
        return;
    }
    remember(question, body);
    json_t *answer = json_loadb((const char *)body.data, body.size, 0, nullptr);
    bool is_found = false_answer(question->lie, question->args, answer);
    char *text = json_dumps(answer, JSON_COMPACT);
    real_reply(clients, client, is_found ? APM_OK : APM_ERR_NOT_FOUND,
               log_text(is_found ? text : "{\"message\":\"there is none\"}"));
    free(text);
    json_decref(answer);
}

static struct wire_position_reply falsify_position(const struct question *question,
                                                   const struct wire_position_reply *position)
{
    struct buf text;

    buf_init(&text, KIB);
    (void)buf_printf(&text, "{\"at_height\":%llu,\"time_ms\":%llu}",
                     (unsigned long long)position->at_height,
                     (unsigned long long)position->time_ms);
    remember(question, buf_span(&text));
    json_t *answer = admin_args(buf_span(&text));
    (void)false_answer(question->lie, question->args, answer);
    const struct wire_position_reply result = {.at_height = json_u64(answer, "at_height"),
                                               .time_ms = json_u64(answer, "time_ms")};
    json_decref(answer);
    buf_release(&text);
    return result;
}

static struct wire_page falsify_page(const struct question *question, const struct wire_page *page)
{
    const char *name = json_string_value(json_object_get(question->args, "table"));
    struct wire_page result = *page;
    enum row_table table;

    if (name != nullptr && strcmp(name, "objects") == 0)
        result = false_object_page(question->lie, page);
    else if (name == nullptr || !row_table_named(name, &table))
        result = *page;
    else if (hash_is_zero(&page->digest))
        result = false_page(question->lie, table, page);
    else if (question->lie == LIE_DETAILS)
        memset((uint8_t *)(uintptr_t)page->details.data, 2, page->details.size);
    else if (question->lie != LIE_OLD)
        result.digest.b[0]++;
    return result;
}

void false_send_page(struct clients *clients, const struct client_ref *client,
                     const struct typed_reply *reply)
{
    const struct question *question = find_question(client);
    struct typed_reply result = *reply;

    if (question != nullptr && lie_is_about_bodies(question->lie)) {
        const bool is_false = false_body(question->lie, &result);
        if (is_false)
            LOG_INFO("false_body", F_U64("request", client->request));
        if (is_false && question->lie == LIE_WITHHOLD)
            return;
    } else if (question != nullptr && reply->kind == REPLY_PAGE) {
        result.page = falsify_page(question, &reply->page);
    } else if (question != nullptr && reply->kind == REPLY_POSITION) {
        result.position = falsify_position(question, &reply->position);
    }
    real_send_page(clients, client, &result);
}

void false_submit(struct clients *clients, const struct client_ref *from, const struct key *origin,
                  const struct wire_submit *submit)
{
    const struct hash id = hash_bytes(submit->bundle);
    struct client_ref client = *from;

    client.request = submit->request;
    if (!is_honest())
        lie_to_writers = false_reads_choose(clients->roster);
    if (!is_honest() && lie_to_writers == LIE_REFUSE)
        clients_reply(clients, &client, &id, APM_ERR_REJECTED, "NO_RIGHT: go away");
    else
        real_submit(clients, from, origin, submit);
}

/* Only about a bundle of one event that has written an object. */
enum apm_err false_send(struct client_listener *listener, const struct client_listener_route *route,
                        struct span frame)
{
    static const uint8_t mismatch = OUTCOME_REVISION_MISMATCH;
    uint8_t bytes[KIB], record[32];
    struct wire_outcome outcome;
    struct wire_written written;
    struct span blob;

    if (is_honest() || (lie_to_writers != LIE_INVENT && lie_to_writers != LIE_DETAILS) ||
        wire_decode_as(WIRE_outcome, frame, &outcome) != WIRE_OK || outcome.leases.n != 1 ||
        !blobs_next(&outcome.leases, &(size_t){0}, &blob) ||
        wire_decode_as(WIRE_written, blob, &written) != WIRE_OK)
        return real_send(listener, route, frame);
    written.revision++;
    blob = span_of(record, wire_encode(WIRE_written, &written, record, sizeof(record)));
    outcome.leases = (struct blobs){.n = lie_to_writers == LIE_DETAILS, .items = &blob};
    if (lie_to_writers == LIE_INVENT)
        outcome.codes = span_of(&mismatch, 1);
    return real_send(listener, route,
                     span_of(bytes, wire_encode(WIRE_outcome, &outcome, bytes, sizeof(bytes))));
}
