#include "services/consensus/relay/relay.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "common/pure/event/refusal.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/governance/observations.h"
#include "services/consensus/query/query.h"
#include "services/consensus/relay/own_prefixes.h"

/* Bounds the memory for reports of the largest size while anti-entropy does not read. */
constexpr unsigned QUEUE_MAX = 128;

/* The limit of `route` in observe_relay. */
constexpr unsigned ROUTE_SIZE_MAX = 512;

/* What travels with a request and comes back with its answer. Only this node's consensus reads it,
 * so it is sent as it lies in memory, with the bytes of the client's route behind it. */
struct return_head {
    uint64_t connection;
    struct key actor;
    struct hash rights; /* of a read without a prefix: own_prefixes_digest when it was passed on */
    uint8_t is_remote;
    uint8_t subject;                   /* of a query, like the next two */
    char space[ID_BYTES_MAX + 1];      /* empty: it is a report */
    char name[EVENT_RESOURCE_MAX + 1]; /* no capability has a longer prefix */
};

#define CLIENT_ROUTE_SIZE_MAX (ROUTE_SIZE_MAX - sizeof(struct return_head))
static_assert(CLIENT_ROUTE_SIZE_MAX <= CLIENT_LISTENER_ROUTE_BYTES_MAX, "on_answer copies it");

/* In a namespace that older rules leave open, the scope's witness learns what a list has shown. */
static void tell_witness(const struct read_scope *scope, struct span body)
{
    json_t *answer = json_loadb((const char *)body.data, body.size, JSON_ALLOW_NUL, nullptr);
    const json_t *values = json_object_get(answer, "values");

    for (size_t i = 0; i < json_array_size(values); i++)
        (void)read_right_allows_name(scope, log_text(json_text(json_array_get(values, i), "id")));
    json_decref(answer);
}

/* A watch or a proof waits for seconds, and the right to read may end meanwhile. */
static bool may_still_read(struct reads *reads, const struct asker *asker,
                           const struct return_head *head, struct span body)
{
    const struct span space = span_of(head->space, strnlen(head->space, ID_BYTES_MAX));
    const struct read_item item = {
        (enum read_subject)head->subject,
        .name = span_of(head->name, strnlen(head->name, EVENT_RESOURCE_MAX))};

    if (space.size == 0)
        return true;
    if (!reads_permit(reads, asker, space, &item))
        return false;
    if (item.subject != SUBJECT_ACTIVITY)
        return true;
    const struct read_scope scope = reads_scope(reads, asker, space);
    const struct hash rights = own_prefixes_digest(&scope);
    if (scope.extent != scope.granted)
        tell_witness(&scope, body);
    if (hash_eq(&rights, &head->rights))
        return true;
    reads_refuse(reads, asker, APM_ERR_BUSY, "the key's prefixes have changed meanwhile",
                 "ask again");
    return false;
}

static void on_answer(void *arg, struct span frame)
{
    struct relay *relay = arg;
    struct wire_observe_answer answer;
    struct return_head head;

    if (wire_decode_as(WIRE_observe_answer, frame, &answer) != WIRE_OK ||
        answer.route.size < sizeof(head) || answer.route.size > ROUTE_SIZE_MAX)
        return;
    memcpy(&head, answer.route.data, sizeof(head));
    struct asker asker = {.client = {.kind = head.is_remote != 0 ? CLIENT_REMOTE : CLIENT_ADMIN,
                                     .route.connection = head.connection,
                                     .route.size = (uint8_t)(answer.route.size - sizeof(head)),
                                     .request = answer.request},
                          .actor = head.actor};
    memcpy(asker.client.route.bytes, answer.route.data + sizeof(head), asker.client.route.size);
    if (may_still_read(relay->reads, &asker, &head, answer.body))
        clients_answer(relay->reads->clients, &asker.client, admin_err_named(answer.error),
                       answer.body);
}

enum apm_err relay_start(struct relay *relay)
{
    const struct service_env *env = relay->reads->env;
    char path[ADMIN_PATH_MAX + 1];
    const struct sibling_config config = {.zmq = env->zmq,
                                          .loop = env->loop,
                                          .path = path,
                                          .keeps_last_frames = true, /* refusals at its end */
                                          .queue_max = QUEUE_MAX,
                                          .reconnect_ms = 100,
                                          .reconnect_max_ms = 500,
                                          .received = on_answer,
                                          .arg = relay};

    MUST(admin_path(env->run_dir, "apm2-anti-entropy", path) == APM_OK);
    return sibling_open(&config, &relay->anti_entropy);
}

void relay_stop(struct relay *relay)
{
    sibling_close(&relay->anti_entropy);
    free(relay->submitted);
    relay->submitted = nullptr;
}

/* What a query reads. */
struct relayed_read {
    const char *space;
    struct read_item item;
    struct hash rights;
};

static struct span write_route(const struct asker *asker, const struct relayed_read *read,
                               uint8_t out[ROUTE_SIZE_MAX])
{
    const struct client_ref *client = &asker->client;
    struct return_head head;

    memset(&head, 0, sizeof(head)); /* also the padding: anti-entropy finds repetitions by bytes */
    head.connection = client->route.connection;
    head.actor = asker->actor;
    head.is_remote = client->kind == CLIENT_REMOTE;
    if (read != nullptr) {
        head.subject = (uint8_t)read->item.subject;
        head.rights = read->rights;
        (void)snprintf(head.space, sizeof(head.space), "%s", read->space);
        if (read->item.name.size > 0)
            memcpy(head.name, read->item.name.data,
                   min_u64(read->item.name.size, EVENT_RESOURCE_MAX));
    }
    memcpy(out, &head, sizeof(head));
    memcpy(out + sizeof(head), client->route.bytes, client->route.size);
    return span_of(out, sizeof(head) + client->route.size);
}

/* `read` is nullptr for a report. */
static void pass_on(struct relay *relay, const struct asker *asker, const struct relayed_read *read,
                    struct wire_observe_relay message, struct blobs payers)
{
    const struct client_ref *client = &asker->client;
    uint8_t route[ROUTE_SIZE_MAX];
    uint8_t *frame = relay->reads->clients->frame;

    if (client->route.size > CLIENT_ROUTE_SIZE_MAX) {
        reads_refuse(relay->reads, asker, APM_ERR_TOO_LARGE, "the socket's routing id is too long",
                     "do not set ZMQ_ROUTING_ID");
        return;
    }
    message.request = client->request;
    message.route =
        client->kind == CLIENT_NONE ? REPORT_ROUTE_OF_ENDORSEMENT : write_route(asker, read, route);
    message.tenant =
        1ull + authority_branch_of(replica_authority_now(relay->reads->replica), &asker->actor);
    size_t size = wire_encode(WIRE_observe_relay, &message, frame, FRAME_BYTES_MAX);
    MUST(size > 0);
    if (payers.n > 0) {
        const struct wire_claimed_relay claimed = {payers, span_of(frame, size)};
        frame += size;
        size = wire_encode(WIRE_claimed_relay, &claimed, frame, FRAME_BYTES_MAX - size);
        MUST(size > 0);
    }
    if (!sibling_send(relay->anti_entropy, span_of(frame, size)))
        reads_refuse(relay->reads, asker, APM_ERR_UNREACHABLE,
                     "apm2-anti-entropy is not running there, or is overloaded", nullptr);
}

/* A node that is loading may not have replayed a revocation yet. One that is not a validator
 * exchanges nothing, so its values stand still, and what it accepted would be lost. */
static bool admit(struct reads *reads, const struct asker *asker, const struct key *connection,
                  struct read_request *request)
{
    if (reads->driver->phase == NODE_LOADING)
        reads_refuse(reads, asker, APM_ERR_NOT_CURRENT, "this node is still loading its blocks",
                     nullptr);
    else if (reads->roster->self >= reads->roster->members->n)
        reads_refuse(reads, asker, APM_ERR_NOT_CURRENT, "this node is not a validator now",
                     "ask another node");
    else if (!reads_admit_connection(reads, &asker->client, connection, request))
        reads_refuse(reads, asker, APM_ERR_BUSY, REFUSAL_CONNECTIONS_TEXT, nullptr);
    else
        return reads_admit_actor(reads, asker, connection, &request->proof);
    return false;
}

/* Anti-entropy selects by the id if there is one, and otherwise by the prefix. */
static struct read_item item_of_query(const json_t *args)
{
    const char *id = json_text(args, "id");

    if (strcmp(json_text(args, "op"), "usage") == 0)
        return (struct read_item){.subject = SUBJECT_CONSORTIUM};
    if (own_prefixes_apply(args))
        return (struct read_item){.subject = SUBJECT_ACTIVITY};
    return (struct read_item){SUBJECT_NAME,
                              .name = log_text(id[0] != 0 ? id : json_text(args, "prefix"))};
}

static void pass_query_on(struct relay *relay, const struct asker *asker,
                          const struct read_scope *scope, struct relayed_read read,
                          struct query_args *args)
{
    char *narrowed = nullptr;

    if (read.item.subject == SUBJECT_ACTIVITY) {
        read.rights = own_prefixes_digest(scope);
        narrowed = own_prefixes_narrow(scope, query_json(args));
    }
    const struct span text = narrowed != nullptr ? log_text(narrowed) : args->text;
    if (text.size > READ_ARGS_BYTES_MAX)
        reads_refuse(relay->reads, asker, APM_ERR_TOO_LARGE,
                     "the key has too many prefixes to read them all at once", "name a prefix");
    else
        pass_on(relay, asker, &read, (struct wire_observe_relay){.args = text},
                (struct blobs){.n = 0});
    free(narrowed);
}

void relay_query(struct relay *relay, const struct client_ref *client, const struct key *connection,
                 struct read_request *request)
{
    struct asker asker = {.client = *client, .actor = request->actor};
    struct reads *reads = relay->reads;
    char space[ID_BYTES_MAX + 1] = "";

    if (!admit(reads, &asker, connection, request))
        return;
    const struct read_item item = item_of_query(query_json(&request->args));
    const struct read_scope scope = query_text(&request->args, "namespace", space)
                                        ? reads_scope(reads, &asker, log_text(space))
                                        : (struct read_scope){.extent = EXTENT_NOTHING};
    if (!read_right_allows(&scope, &item))
        reads_refuse_scope(reads, &asker, &scope);
    else if (!authority_has_space(replica_authority_now(reads->replica), log_text(space)))
        reads_refuse(reads, &asker, APM_ERR_NOT_FOUND,
                     "there is no such namespace: see apm2 namespace list", nullptr);
    else
        pass_query_on(relay, &asker, &scope, (struct relayed_read){.space = space, .item = item},
                      &request->args);
}

static_assert(FRAME_BYTES_MAX > 3 * CHUNK_ROOM_BYTES, "pass_on encodes a report twice");

/* The asker has the capabilities, and is the signer or its successor. */
static void pass_report_on(struct relay *relay, const struct asker *asker,
                           const struct wire_signed_report *report,
                           struct wire_observe_relay message, uint64_t time_ms)
{
    const struct authority *authority = replica_authority(relay->reads->replica);
    UNCLEARED uint8_t bytes[REPORT_PAYERS_MAX][REPORT_PAYER_BYTES_MAX];
    struct report_payer payers[REPORT_PAYERS_MAX];
    struct span records[REPORT_PAYERS_MAX];
    const bool has_claims = core_set(relay->reads->driver->core)->rules >= RULES_LAWFUL_MERGE;
    struct wire_signed_report entitled = *report;

    entitled.actor = asker->actor;
    const uint32_t n = has_claims ? observations_payers(authority, &entitled, time_ms, payers) : 0;

    for (uint32_t i = 0; i < n; i++)
        records[i] = observations_payer_encode(authority, &report->actor, &payers[i], bytes[i]);
    if (has_claims && n == 0)
        reads_refuse(relay->reads, asker, APM_ERR_TOO_LARGE,
                     "the report counts against more than 32 quotas: split it by capability",
                     nullptr);
    else
        pass_on(relay, asker, nullptr, message, (struct blobs){.n = n, .items = records});
}

void relay_report(struct relay *relay, const struct client_ref *client,
                  const struct key *connection, const struct wire_observe_report *message)
{
    struct asker asker = {.client = *client, .actor = message->actor};
    struct reads *reads = relay->reads;
    struct wire_signed_report report;
    char text[320];

    asker.client.request = message->request;
    if (!admit(reads, &asker, connection,
               &(struct read_request){
                   .id = QUERY_observations, .actor = message->actor, .proof = message->proof}))
        return;
    const char *flaw = report_decode(message->report, &report);
    if (flaw != nullptr) {
        reads_refuse(reads, &asker, APM_ERR_BAD_INPUT, flaw, nullptr);
        return;
    }
    if (!key_eq(&report.actor, &message->actor)) {
        reads_deny(reads, &asker, true, "only its author may hand in a report", nullptr);
        return;
    }
    const uint64_t time_ms = reads_now_ms(reads);
    const struct report_permit permit =
        observations_permit(replica_authority(reads->replica), &report, time_ms);
    if (permit.is_allowed) {
        pass_report_on(
            relay, &asker, &report,
            (struct wire_observe_relay){.quota = permit.quota, .report = message->report}, time_ms);
        return;
    }
    (void)snprintf(text, sizeof(text), "in the namespace %.*s, this key has no right %s for %.*s",
                   (int)report.space.size, (const char *)report.space.data,
                   report_right(permit.denied.op), (int)permit.denied.id.size,
                   (const char *)permit.denied.id.data);
    reads_deny(reads, &asker, true, text, nullptr);
}

/* A node that is behind or cut off cannot tell a forgotten key from one that it has not seen yet.
 */
static bool has_current_ledger(const struct reads *reads)
{
    const uint32_t n_heard = (uint32_t)__builtin_popcountll(peers_heard_set(reads->peers));

    return n_heard >= quorum_size(core_set(reads->driver->core)->n) &&
           reads->driver->view.is_caught_up &&
           reads->driver->view.executed_height >= peers_tip_height(reads->peers);
}

void relay_check_claim(struct relay *relay, const struct client_ref *client,
                       const struct wire_claim_query *query)
{
    const struct reads *reads = relay->reads;
    uint8_t *frame = reads->clients->frame, bytes[CLAIM_BYTES_MAX];
    struct wire_author_claim claim;

    if (reads->driver->phase != NODE_RUNNING || !claim_decode(query->claim, &claim))
        return;
    const bool is_known =
        observations_correct_claim(replica_authority(reads->replica), query->space, &claim);
    const struct wire_claim_answer answer = {query->space, query->claim,
                                             claim_encode(&claim, bytes), is_known};
    if (is_known || has_current_ledger(reads))
        clients_send(
            reads->clients, client,
            span_of(frame, wire_encode(WIRE_claim_answer, &answer, frame, FRAME_BYTES_MAX)));
}

/* A node that has missed an expulsion must not endorse what the expelled member's validator offers.
 */
void relay_check_reports(struct relay *relay, const struct client_ref *client,
                         const struct wire_report_query *query)
{
    struct reads *reads = relay->reads;
    struct wire_reports_denied denied = {0};
    struct wire_signed_report report;
    struct span bytes;

    if (reads->driver->phase != NODE_RUNNING || !has_current_ledger(reads))
        return;
    const struct authority *authority = replica_authority(reads->replica);
    const uint64_t time_ms = reads_now_ms(reads);
    for (size_t cursor = 0; blobs_next(&query->reports, &cursor, &bytes);) {
        if (report_decode(bytes, &report) != nullptr)
            continue;
        struct wire_signed_report entitled = report;
        entitled.actor = observations_entitled_key(authority, &report, time_ms);
        if (!observations_permit(authority, &entitled, time_ms).is_allowed)
            denied.n++;
        else if (query->are_own == 0)
            pass_report_on(relay,
                           &(struct asker){.client.kind = CLIENT_NONE, .actor = entitled.actor},
                           &report, (struct wire_observe_relay){.report = bytes}, time_ms);
    }
    if (query->are_own != 0 && denied.n > 0)
        clients_send_message(reads->clients, client, WIRE_reports_denied, &denied);
}
