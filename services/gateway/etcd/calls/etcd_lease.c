/* The calls about leases, except keep-alives. */
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "services/gateway/etcd/steps/etcd_grant.h"
#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "common/platform/os/mem.h"

constexpr unsigned SWEEP_PAUSE_MS = 20;

struct job {
    struct etcd_request request;
    struct etcd_grant grant;
    struct pending read;
    struct timer pause;
    bool wants_keys;
    uint32_t n_listed; /* of the caller's prefixes, which are searched for the lease's keys */
    ProtobufCBinaryData *keys;
    size_t n_keys;
};

static void release(void *state)
{
    struct job *job = state;

    etcd_grant_cancel(&job->grant);
    pending_cancel(&job->read);
    timer_cancel(&job->pause);
    free(job->keys);
    etcd_request_release(&job->request);
}

static struct job *begin(struct exchange *exchange, void (*done)(void *state))
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->request, exchange);
    job->grant.request = &job->request;
    job->grant.done = done;
    job->grant.state = job;
    return job;
}

static void list_keys(struct job *job, pending_fn *done)
{
    const struct apm2_selection keys = {.prefix =
                                            job->request.parser.space->prefixes[job->n_listed],
                                        .lease = job->grant.resource,
                                        .omits_values = true};

    etcd_request_list(&job->request, keys, (struct etcd_callback){&job->read, done, job});
}

/* False: that was the last one. */
static bool go_to_next_prefix(struct job *job)
{
    return ++job->n_listed < job->request.parser.space->n_prefixes;
}

/* The same ID may have been granted again. */
static bool is_of_grant(const struct job *job, const struct apm2_object *object)
{
    return memcmp(object->lease_id, job->grant.lease.grant, APM2_HASH_BYTES) == 0;
}

/* ---- grant ---- */

static void on_granted(void *state)
{
    Etcd__LeaseResponse response = ETCD__LEASE_RESPONSE__INIT;
    struct job *job = state;

    response.id = job->grant.lease.id;
    response.ttl = job->grant.lease.ttl_s;
    if (job->grant.exists)
        etcd_request_answer(&job->request, &response, job->request.memory->revision);
    else
        etcd_request_refuse(&job->request, ETCD_GRANT_ENDED);
}

void etcd_lease_grant(struct exchange *exchange)
{
    struct job *job = begin(exchange, on_granted);
    const Etcd__GrantRequest *asked =
        etcd_request_read(&job->request, &etcd__grant_request__descriptor);

    if (asked != nullptr)
        etcd_grant_issue(&job->grant, asked->id, asked->ttl);
}

/* ---- revoke ---- */

static void on_keys_left(void *state, struct apm2_call *call);

static void look_for_keys(void *state)
{
    list_keys(state, on_keys_left);
}

static void on_keys_left(void *state, struct apm2_call *call)
{
    struct job *job = state;
    const struct apm2_objects *keys = apm2_call_objects(call);
    size_t i = 0;

    while (keys != nullptr && i < keys->n && !is_of_grant(job, keys->list[i]))
        i++;
    const bool are_gone = keys != nullptr && i == keys->n;
    if (are_gone && go_to_next_prefix(job)) {
        look_for_keys(job);
    } else if (are_gone) {
        Etcd__HeaderResponse response = ETCD__HEADER_RESPONSE__INIT;
        etcd_request_answer(&job->request, &response, keys->revision);
    } else if (etcd_request_is_late(&job->request)) {
        etcd_request_refuse(&job->request, ETCD_UNDECIDED);
    } else {
        timer_start(&job->pause, job->request.caller, SWEEP_PAUSE_MS, look_for_keys, job);
    }
}

static void on_revoked(void *state)
{
    struct job *job = state;

    if (job->grant.exists)
        look_for_keys(job);
    else
        etcd_request_refuse(&job->request, ETCD_LEASE_NOT_FOUND);
}

void etcd_lease_revoke(struct exchange *exchange)
{
    struct job *job = begin(exchange, on_revoked);
    const Etcd__LeaseId *asked = etcd_request_read(&job->request, &etcd__lease_id__descriptor);

    if (asked != nullptr)
        etcd_grant_release(&job->grant, asked->id);
}

/* ---- time to live ---- */

static void answer_time_to_live(struct job *job)
{
    Etcd__TimeToLiveResponse response = ETCD__TIME_TO_LIVE_RESPONSE__INIT;
    const struct etcd_grant *grant = &job->grant;
    struct etcd_request *request = &job->request;

    response.id = grant->lease.id;
    response.ttl = grant->exists
                       ? etcd_term_left_s(grant->lease.ttl_s, grant->expires_ms, clock_wall_ms())
                       : -1;
    response.grantedttl = grant->exists ? grant->lease.ttl_s : 0;
    response.keys = job->keys;
    response.n_keys = job->n_keys;
    etcd_request_answer(request, &response, request->memory->revision);
}

static void keep_key(struct job *job, const char *name)
{
    struct etcd_arena *arena = &job->request.arena;
    const struct key_form form = key_space_form_of_name(job->request.parser.space, name);

    job->keys[job->n_keys++] = etcd_message_key(arena, &form, etcd_arena_text(arena, name));
}

static void on_keys(void *state, struct apm2_call *call)
{
    struct job *job = state;

    if (!etcd_request_check(&job->request, call))
        return;
    const struct apm2_objects *keys = apm2_call_objects(call);
    job->keys = mem_resize(job->keys, (job->n_keys + keys->n + 1) * sizeof(*job->keys));
    for (size_t i = 0; i < keys->n; i++) {
        const struct etcd_range key = {ETCD_RANGE_ONE, keys->list[i]->name, ""};
        if (!etcd_request_may(&job->request, &key, false)) {
            etcd_request_refuse(&job->request, ETCD_DENIED);
            return;
        }
        if (is_of_grant(job, keys->list[i]))
            keep_key(job, keys->list[i]->name);
    }
    if (go_to_next_prefix(job))
        list_keys(job, on_keys);
    else
        answer_time_to_live(job);
}

static void on_found(void *state)
{
    struct job *job = state;

    if (job->wants_keys && job->grant.exists)
        list_keys(job, on_keys);
    else
        answer_time_to_live(job);
}

void etcd_lease_time_to_live(struct exchange *exchange)
{
    struct job *job = begin(exchange, on_found);
    const Etcd__TimeToLiveRequest *asked =
        etcd_request_read(&job->request, &etcd__time_to_live_request__descriptor);

    if (asked == nullptr)
        return;
    job->wants_keys = asked->keys;
    etcd_grant_find(&job->grant, asked->id);
}

/* ---- the list ---- */

static void add_page(struct etcd_request *request, const char *page, Etcd__LeasesResponse *response)
{
    json_t *body = json_loads(page, 0, nullptr);
    const json_t *rows = json_object_get(body, "leases");

    response->leases =
        mem_resize((void *)response->leases,
                   (response->n_leases + json_array_size(rows) + 1) * sizeof(Etcd__LeaseId *));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *resource = json_object_get(json_array_get(rows, i), "resource");
        Etcd__LeaseId *lease = etcd_message_new(&request->arena, &etcd__lease_id__descriptor);
        lease->id = etcd_name_to_lease(request->parser.prefix, json_string_value(resource));
        if (lease->id != 0)
            response->leases[response->n_leases++] = lease;
    }
    json_decref(body);
}

/* Without a call, there are none. */
static void on_leases(void *state, struct apm2_call *call)
{
    Etcd__LeasesResponse response = ETCD__LEASES_RESPONSE__INIT;
    struct job *job = state;

    if (call != nullptr && !etcd_request_check(&job->request, call))
        return;
    for (bool is_last = call == nullptr; !is_last;) {
        char *page = apm2_call_next_page(call, &is_last);
        add_page(&job->request, page, &response);
        free(page);
    }
    etcd_request_answer(&job->request, &response, job->request.memory->revision);
    free((void *)response.leases);
}

void etcd_lease_list(struct exchange *exchange)
{
    struct job *job = begin(exchange, nullptr);
    struct etcd_request *request = &job->request;
    struct apm2_error_detail why;
    struct apm2_call *list;
    struct etcd_name prefix;

    if (!etcd_name_of_leases(request->parser.prefix, &prefix)) {
        on_leases(job, nullptr);
        return;
    }
    json_t *json = json_pack("{s:s}", "prefix", prefix.text);
    char *args = json_dumps(json, JSON_COMPACT);
    const struct apm2_question question = {"leases", args, etcd_request_left_ms(request)};
    if (apm2_call_confirm(caller_session(request->caller), &question, &list, &why))
        pending_start(&job->read, list, on_leases, job);
    else
        etcd_request_fail_for(request, &why);
    free(args);
    json_decref(json);
}
