/* What the gateway says of itself as if it were an etcd server, and signing in. */
#include "services/gateway/etcd/etcd_handlers.h"

/* The version whose behaviour is followed. Clients choose their calls by it. */
#define ETCD_VERSION_TEXT "3.4.0"

struct job {
    struct etcd_request request;
    struct pending read;
};

static void release(void *state)
{
    struct job *job = state;

    pending_cancel(&job->read);
    etcd_request_release(&job->request);
}

static struct job *begin(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->request, exchange);
    return job;
}

void etcd_server_version(struct exchange *exchange)
{
    exchange_answer(
        exchange, 200,
        json_pack("{s:s, s:s}", "etcdserver", ETCD_VERSION_TEXT, "etcdcluster", ETCD_VERSION_TEXT));
}

void etcd_server_health(struct exchange *exchange)
{
    bool is_ready = exchange_is_ready(exchange);

    exchange_answer(exchange, is_ready ? 200 : 503,
                    json_pack("{s:s}", "health", is_ready ? "true" : "false"));
}

/* NULL: there are no more. */
static const char *member_url(const struct exchange *exchange, size_t i)
{
    const char *const *urls = exchange_gateway_urls(exchange);

    if (urls[0] == NULL)
        return i == 0 ? exchange_base_url(exchange) : NULL;
    return urls[i];
}

/* Clients move to the members that are named here, so these are never other organisations'. */
void etcd_server_members(struct exchange *exchange)
{
    struct etcd_request *request = &begin(exchange)->request;
    struct etcd_json *json = &request->json;

    etcd_request_begin_answer(request, ETCD_NO_REVISION);
    etcd_json_open(json, "members", '[');
    for (size_t i = 0; member_url(exchange, i) != NULL; i++) {
        const char *url = member_url(exchange, i);
        const char *host = strstr(url, "://");
        etcd_json_open(json, NULL, '{');
        etcd_json_id(json, "ID", etcd_member_id(url));
        etcd_json_text(json, "name", host != NULL ? host + 3 : url);
        buf_text(&json->text, ",\"peerURLs\":[]");
        etcd_json_open(json, "clientURLs", '[');
        etcd_json_text(json, NULL, url);
        buf_text(&json->text, "]}");
    }
    etcd_json_close(json, ']');
    etcd_request_end_answer(request);
}

/* Gateways have no leader. The first one is named, because clients take 0 for an outage. */
static void on_revision(void *state, struct apm2_call *call)
{
    struct etcd_request *request = state;
    struct etcd_json *json = &request->json;

    if (!etcd_request_check(request, call))
        return;
    uint64_t revision = apm2_call_objects(call)->revision;
    etcd_request_begin_answer(request, revision);
    etcd_json_text(json, "version", ETCD_VERSION_TEXT);
    etcd_json_id(json, "dbSize", 0);
    etcd_json_id(json, "leader", etcd_member_id(member_url(request->exchange, 0)));
    etcd_json_id(json, "raftIndex", revision);
    etcd_json_id(json, "raftTerm", ETCD_RAFT_TERM);
    etcd_json_id(json, "raftAppliedIndex", revision);
    etcd_request_end_answer(request);
}

void etcd_server_status(struct exchange *exchange)
{
    struct job *job = begin(exchange);

    etcd_request_probe(&job->request, (struct etcd_sequel){&job->read, on_revision, &job->request});
}

static const char *text_of(struct etcd_request *request, const char *name)
{
    const char *text = json_string_value(
        etcd_field_of_type(&request->fields, exchange_json(request->exchange), name, JSON_STRING));

    return text != NULL ? text : "";
}

/* The password is the caller's token and is handed back as etcd's token, which therefore works at
 * every gateway that knows the caller, also after a restart. */
void etcd_server_authenticate(struct exchange *exchange)
{
    struct etcd_request *request = &begin(exchange)->request;
    const char *name = text_of(request, "name"), *password = text_of(request, "password");

    if (!etcd_request_is_valid(request))
        return;
    if (exchange_sign_in(exchange, name, password) == NULL) {
        etcd_request_refuse(request, exchange_is_listener_bound(exchange) ? ETCD_AUTH_NOT_ENABLED
                                                                          : ETCD_AUTH_FAILED);
        return;
    }
    etcd_request_begin_answer(request, ETCD_NO_REVISION);
    etcd_json_text(&request->json, "token", password);
    etcd_request_end_answer(request);
}
