/* What the gateway says of itself as if it were an etcd server, and signing in. */
#include "services/gateway/etcd/etcd_handlers.h"
#include "services/gateway/etcd/etcd_request.h"

/* The version whose behaviour is followed. Clients choose their calls by it. */
#define ETCD_VERSION_TEXT "3.5.13"
#define ETCD_CLUSTER_VERSION_TEXT "3.5.0"

struct job {
    struct etcd_request request;
    struct etcd_wait sync;
};

static void release(void *state)
{
    struct job *job = state;

    etcd_wait_cancel(&job->sync);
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
    exchange_answer(exchange, 200,
                    json_pack("{s:s, s:s}", "etcdserver", ETCD_VERSION_TEXT, "etcdcluster",
                              ETCD_CLUSTER_VERSION_TEXT));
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
    Etcd__MembersResponse response = ETCD__MEMBERS_RESPONSE__INIT;
    struct etcd_request *request = &begin(exchange)->request;

    while (member_url(exchange, response.n_members) != NULL)
        response.n_members++;
    response.members = etcd_arena_new(&request->arena, response.n_members, sizeof(Etcd__Member *));
    for (size_t i = 0; i < response.n_members; i++) {
        Etcd__Member *member = response.members[i] =
            etcd_message_new(&request->arena, &etcd__member__descriptor);
        char *url = etcd_arena_text(&request->arena, member_url(exchange, i)),
             *host = strstr(url, "://");
        member->id = etcd_member_id(url);
        member->name = host != NULL ? host + 3 : url;
        member->n_clienturls = 1;
        member->clienturls = etcd_arena_copy(&request->arena, (const void *)&url, sizeof(url));
    }
    etcd_request_answer(request, &response, ETCD_NO_REVISION);
}

/* Gateways have no leader, but clients take 0 for an outage. All name the same one, in whatever
 * order each lists them. */
static const char *leader_url(const struct exchange *exchange)
{
    const char *lowest = member_url(exchange, 0);

    for (size_t i = 1; member_url(exchange, i) != NULL; i++)
        if (strcmp(member_url(exchange, i), lowest) < 0)
            lowest = member_url(exchange, i);
    return lowest;
}

static void on_revision(void *state, const struct etcd_error *error)
{
    Etcd__StatusResponse response = ETCD__STATUS_RESPONSE__INIT;
    char version[] = ETCD_VERSION_TEXT;
    struct job *job = state;

    response.version = version;
    /* etcdctl divides by the size. */
    response.dbsize = response.dbsizeinuse =
        (int64_t)(sizeof(struct etcd_store) + job->request.memory->mirror.follower.store.n_bytes);
    response.leader = etcd_member_id(leader_url(job->request.exchange));
    response.raftindex = response.raftappliedindex = job->sync.revision;
    response.raftterm = ETCD_RAFT_TERM;
    if (error != NULL)
        etcd_request_fail(&job->request, error);
    else
        etcd_request_answer(&job->request, &response, job->sync.revision);
}

void etcd_server_status(struct exchange *exchange)
{
    struct job *job = begin(exchange);

    job->sync = (struct etcd_wait){.done = on_revision, .state = job};
    etcd_mirror_sync(&job->request.memory->mirror, &job->sync, etcd_request_wait_ms(&job->request));
}

/* There is never an alarm, so there is none to list or to disarm. */
void etcd_server_alarm(struct exchange *exchange)
{
    static const struct etcd_error refusal = {ETCD_UNIMPLEMENTED, "raising an alarm"};
    Etcd__HeaderResponse response = ETCD__HEADER_RESPONSE__INIT;
    struct etcd_request *request = &begin(exchange)->request;
    const Etcd__AlarmRequest *asked = etcd_request_read(request, &etcd__alarm_request__descriptor);

    if (asked != NULL && asked->action == ETCD__ALARM_REQUEST__ACTION__ACTIVATE)
        etcd_request_fail(request, &refusal);
    else if (asked != NULL)
        etcd_request_answer(request, &response, request->memory->revision);
}

/* No file holds free pages that this could give back. */
void etcd_server_defragment(struct exchange *exchange)
{
    Etcd__HeaderResponse response = ETCD__HEADER_RESPONSE__INIT;

    etcd_request_answer(&begin(exchange)->request, &response, ETCD_NO_REVISION);
}

void etcd_server_auth_status(struct exchange *exchange)
{
    Etcd__AuthStatusResponse response = ETCD__AUTH_STATUS_RESPONSE__INIT;

    response.enabled = !exchange_is_listener_bound(exchange);
    etcd_request_answer(&begin(exchange)->request, &response, ETCD_NO_REVISION);
}

/* The password is the caller's token and is handed back as etcd's token, which therefore works at
 * every gateway that knows the caller, also after a restart. */
void etcd_server_authenticate(struct exchange *exchange)
{
    Etcd__AuthenticateResponse response = ETCD__AUTHENTICATE_RESPONSE__INIT;
    struct etcd_request *request = &begin(exchange)->request;
    const Etcd__AuthenticateRequest *asked =
        etcd_request_read(request, &etcd__authenticate_request__descriptor);

    if (asked == NULL)
        return;
    response.token = asked->password;
    if (exchange_sign_in(exchange, asked->name, asked->password) != NULL)
        etcd_request_answer(request, &response, ETCD_NO_REVISION);
    else
        etcd_request_refuse(request, exchange_is_listener_bound(exchange) ? ETCD_AUTH_NOT_ENABLED
                                                                          : ETCD_AUTH_FAILED);
}
