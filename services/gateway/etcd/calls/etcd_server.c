/* What the gateway says of itself as if it were an etcd server, and signing in. */
#include <stdlib.h>
#include <inttypes.h>
#include <stdio.h>

#include "common/platform/os/mem.h"
#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "services/gateway/etcd/request/etcd_request.h"

/* The version whose behaviour is followed. Clients choose their calls by it, and the Go client can
 * refuse a server that is two minor versions behind it. */
#define ETCD_VERSION_TEXT "3.6.7"
#define ETCD_CLUSTER_VERSION_TEXT "3.6.0"

struct job {
    struct etcd_request request;
    struct etcd_wait sync, survey;
    bool has_leader;
    const Etcd__AlarmRequest *alarm;
    const Etcd__AuthenticateRequest *credentials;
};

static void release(void *state)
{
    struct job *job = state;

    etcd_wait_cancel(&job->sync);
    etcd_wait_cancel(&job->survey);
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
                    json_pack("{s:s, s:s, s:s}", "etcdserver", ETCD_VERSION_TEXT, "etcdcluster",
                              ETCD_CLUSTER_VERSION_TEXT, "storage", ETCD_CLUSTER_VERSION_TEXT));
}

/* nullptr: there are no more. */
static const char *member_url(const struct exchange *exchange, size_t i)
{
    const char *const *urls = exchange_gateway_urls(exchange);

    if (urls[0] == nullptr)
        return i == 0 ? exchange_base_url(exchange) : nullptr;
    return urls[i];
}

/* Clients move to the members that are named here, so these are never other organisations'. */
void etcd_server_members(struct exchange *exchange)
{
    Etcd__MembersResponse response = ETCD__MEMBERS_RESPONSE__INIT;
    struct etcd_request *request = &begin(exchange)->request;

    while (member_url(exchange, response.n_members) != nullptr)
        response.n_members++;
    response.members = etcd_arena_new(&request->arena, response.n_members, sizeof(Etcd__Member *));
    for (size_t i = 0; i < response.n_members; i++) {
        Etcd__Member *member = response.members[i] =
            etcd_message_new(&request->arena, &etcd__member__descriptor);
        char *url = etcd_arena_text(&request->arena, member_url(exchange, i)),
             *host = strstr(url, "://");
        member->id = etcd_member_id(url);
        member->name = host != nullptr ? host + 3 : url;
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

    for (size_t i = 1; member_url(exchange, i) != nullptr; i++)
        if (strcmp(member_url(exchange, i), lowest) < 0)
            lowest = member_url(exchange, i);
    return lowest;
}

/* It begins as etcd's does. */
static char *alarm_text(struct etcd_request *request)
{
    char text[256];

    (void)snprintf(text, sizeof(text), "memberID:%" PRIu64 " alarm:NOSPACE (%s)",
                   request->header.member_id,
                   request->memory->mirror.is_outgrown
                       ? "the keys do not fit the gateway's mirror; see gateway_mirror_memory"
                       : "delete keys, or raise the caller's quota (apm2 gateway renew "
                         "--leases-max) or the room (apm2 governance set-parameter room=SIZE)");
    return etcd_arena_text(&request->arena, text);
}

static void add_sizes(const struct etcd_memory *memory, Etcd__StatusResponse *response)
{
    const struct etcd_survey *survey = &memory->survey;
    const uint64_t n_bytes = memory->mirror.is_ready ? memory->mirror.follower.store.n_bytes
                                                     : etcd_survey_used(survey).n_bytes;

    /* It is never 0, because etcdctl divides by it. */
    response->dbsize = response->dbsizeinuse = (int64_t)(sizeof(struct etcd_store) + n_bytes);
    if (survey->knows_left)
        response->dbsizequota = response->dbsize + (int64_t)survey->left.n_bytes;
}

static void answer_status(void *state, const struct etcd_error *)
{
    Etcd__StatusResponse response = ETCD__STATUS_RESPONSE__INIT;
    Etcd__DowngradeInfo downgrade = ETCD__DOWNGRADE_INFO__INIT;
    char version[] = ETCD_VERSION_TEXT, storage[] = ETCD_CLUSTER_VERSION_TEXT, *errors[2];
    struct job *job = state;
    struct etcd_request *request = &job->request;
    const struct etcd_mirror *mirror = &request->memory->mirror;
    const uint64_t known = mirror->is_ready ? mirror->follower.revision : request->memory->revision;

    response.version = version;
    response.storageversion = storage;
    response.downgradeinfo = &downgrade;
    add_sizes(request->memory, &response);
    response.raftindex = response.raftappliedindex = job->has_leader ? job->sync.revision : known;
    response.raftterm = ETCD_RAFT_TERM;
    response.errors = errors;
    if (job->has_leader)
        response.leader = etcd_member_id(leader_url(request->exchange));
    else
        errors[response.n_errors++] =
            etcd_arena_text(&request->arena, etcd_error_row(ETCD_NO_LEADER)->text);
    if (etcd_memory_has_alarm(request->memory))
        errors[response.n_errors++] = alarm_text(request);
    etcd_request_answer(request, &response, response.raftindex);
}

static void on_revision(void *state, const struct etcd_error *error)
{
    struct job *job = state;

    job->has_leader = error == nullptr;
    job->survey = (struct etcd_wait){.done = answer_status, .state = job};
    if (error == nullptr)
        etcd_request_survey(&job->request, &job->survey, true);
    else if (error->kind == ETCD_NO_LEADER)
        answer_status(job, nullptr);
    else
        etcd_request_fail(&job->request, error);
}

void etcd_server_status(struct exchange *exchange)
{
    struct job *job = begin(exchange);

    job->sync = (struct etcd_wait){.done = on_revision, .state = job, .needs_leader = true};
    if (etcd_lacks_leader(exchange))
        on_revision(job, &(struct etcd_error){.kind = ETCD_NO_LEADER});
    else
        etcd_mirror_sync(&job->request.memory->mirror, &job->sync,
                         etcd_request_wait_ms(&job->request));
}

/* A disarmed alarm comes back if its cause is still there. */
static void answer_alarm(void *state, const struct etcd_error *)
{
    Etcd__AlarmResponse response = ETCD__ALARM_RESPONSE__INIT;
    Etcd__Alarm alarm = ETCD__ALARM__INIT, *alarms[] = {&alarm};
    struct job *job = state;
    struct etcd_request *request = &job->request;
    const Etcd__AlarmRequest *asked = job->alarm;

    alarm.memberid = request->header.member_id;
    alarm.alarm = ETCD__ALARM_TYPE__NOSPACE;
    response.alarms = alarms;
    response.n_alarms =
        etcd_memory_has_alarm(request->memory) && asked->alarm != ETCD__ALARM_TYPE__CORRUPT;
    if (response.n_alarms > 0 && asked->action == ETCD__ALARM_REQUEST__ACTION__DEACTIVATE) {
        request->memory->n_refused_bytes = 0;
        request->memory->survey.is_disarmed = true;
        etcd_mirror_readmit(&request->memory->mirror);
    }
    etcd_request_answer(request, &response, request->memory->revision);
}

void etcd_server_alarm(struct exchange *exchange)
{
    static const struct etcd_error refusal = {ETCD_UNIMPLEMENTED, "raising an alarm"};
    struct job *job = begin(exchange);

    job->alarm = etcd_request_read(&job->request, &etcd__alarm_request__descriptor);
    job->survey = (struct etcd_wait){.done = answer_alarm, .state = job};
    if (job->alarm != nullptr && job->alarm->action == ETCD__ALARM_REQUEST__ACTION__ACTIVATE)
        etcd_request_fail(&job->request, &refusal);
    else if (job->alarm != nullptr)
        etcd_request_survey(&job->request, &job->survey, false);
}

void etcd_server_defragment(struct exchange *exchange)
{
    Etcd__HeaderResponse response = ETCD__HEADER_RESPONSE__INIT;
    struct etcd_request *request = &begin(exchange)->request;

    etcd_mirror_forget_compacted(&request->memory->mirror);
    etcd_request_answer(request, &response, ETCD_NO_REVISION);
}

void etcd_server_auth_status(struct exchange *exchange)
{
    Etcd__AuthStatusResponse response = ETCD__AUTH_STATUS_RESPONSE__INIT;

    response.enabled = !exchange_is_listener_bound(exchange);
    etcd_request_answer(&begin(exchange)->request, &response, ETCD_NO_REVISION);
}

/* The password is the caller's token and is handed back as etcd's token, which therefore works at
 * every gateway that knows the caller, also after a restart. */
static void sign_in(void *state)
{
    Etcd__AuthenticateResponse response = ETCD__AUTHENTICATE_RESPONSE__INIT;
    struct job *job = state;
    struct exchange *exchange = job->request.exchange;
    const char *name = job->credentials->name;

    response.token = job->credentials->password;
    const enum sign_in result = exchange_sign_in(exchange, name, response.token, sign_in);
    if (result == SIGN_IN_TAKEN_OVER)
        return;
    char *named = result == SIGN_IN_NAMED ? mem_printf("%s:%s", name, response.token) : nullptr;
    if (named != nullptr)
        response.token = etcd_arena_text(&job->request.arena, named);
    free(named);
    if (result != SIGN_IN_WRONG)
        etcd_request_answer(&job->request, &response, ETCD_NO_REVISION);
    else if (exchange_is_listener_bound(exchange) &&
             !exchange_is_meant_for_us(exchange, name, response.token))
        etcd_request_refuse(&job->request, ETCD_AUTH_NOT_ENABLED); /* the client goes on without */
    else
        etcd_request_refuse(&job->request, ETCD_AUTH_FAILED);
}

void etcd_server_authenticate(struct exchange *exchange)
{
    struct job *job = begin(exchange);

    job->credentials = etcd_request_read(&job->request, &etcd__authenticate_request__descriptor);
    if (job->credentials != nullptr)
        sign_in(job);
}
