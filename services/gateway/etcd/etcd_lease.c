/* The routes below /v3/lease/. */
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "services/gateway/etcd/etcd_grant.h"
#include "services/gateway/etcd/etcd_handlers.h"

#define KEEP_ALIVES_MAX 128u
#define SWEEP_PAUSE_MS 20u

struct job {
    struct etcd_request request;
    struct etcd_grant grant;
    struct pending read;
    struct timer pause;
    bool wants_keys;
    int64_t *ids; /* to keep alive */
    size_t n_ids, n_done;
};

static void release(void *state)
{
    struct job *job = state;

    etcd_grant_cancel(&job->grant);
    pending_cancel(&job->read);
    timer_cancel(&job->pause);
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

static int64_t number_of(struct job *job, const char *name)
{
    return etcd_field_number(&job->request.fields, exchange_json(job->request.exchange), name);
}

static void list_keys(struct job *job, pending_fn *done)
{
    const struct apm2_selection keys = {.prefix = job->request.parser.prefix,
                                        .lease = job->grant.resource.text,
                                        .omits_values = true};

    etcd_request_list(&job->request, keys, (struct etcd_sequel){&job->read, done, job});
}

/* The same ID may have been granted again. */
static bool is_of_grant(const struct job *job, const struct apm2_object *object)
{
    return memcmp(object->lease_id, job->grant.lease.grant, APM2_HASH_BYTES) == 0;
}

/* ---- grant ---- */

static void on_granted(void *state)
{
    struct job *job = state;
    struct etcd_request *request = &job->request;

    if (!job->grant.is_there) {
        etcd_request_refuse(request, ETCD_GRANT_ENDED);
        return;
    }
    etcd_request_begin_answer(request, request->memory->revision);
    etcd_json_number(&request->json, "ID", job->grant.lease.id);
    etcd_json_number(&request->json, "TTL", job->grant.lease.ttl_s);
    etcd_request_end_answer(request);
}

void etcd_lease_grant(struct exchange *exchange)
{
    struct job *job = begin(exchange, on_granted);
    int64_t id = number_of(job, "ID"), ttl_s = number_of(job, "TTL");

    if (etcd_request_is_valid(&job->request))
        etcd_grant_issue(&job->grant, id, ttl_s);
}

/* ---- keep alive ---- */

/* The results are collected and sent together, so that a failure has a status. In a stream it would
 * be a message without a TTL, which clients read as "the lease is gone". */
static void keep_next_alive(struct job *job)
{
    if (job->n_done < job->n_ids)
        etcd_grant_renew(&job->grant, job->ids[job->n_done++]);
    else
        etcd_request_answer(&job->request);
}

static void on_kept_alive(void *state)
{
    struct job *job = state;
    struct etcd_json *json = &job->request.json;

    etcd_json_open(json, NULL, '{');
    etcd_json_open(json, "result", '{');
    etcd_json_header(json, job->request.memory->revision);
    etcd_json_number(json, "ID", job->grant.lease.id);
    etcd_json_number(json, "TTL", job->grant.is_there ? job->grant.lease.ttl_s : 0);
    buf_text(&json->text, "}}\n");
    keep_next_alive(job);
}

void etcd_lease_keep_alive(struct exchange *exchange)
{
    struct job *job = begin(exchange, on_kept_alive);
    struct etcd_fields *fields = &job->request.fields;
    json_t *messages = etcd_fields_split(fields, exchange_body(exchange), KEEP_ALIVES_MAX);

    job->n_ids = json_array_size(messages);
    job->ids = etcd_fields_new(fields, job->n_ids, sizeof(*job->ids));
    for (size_t i = 0; i < job->n_ids; i++)
        job->ids[i] = etcd_field_number(fields, json_array_get(messages, i), "ID");
    json_decref(messages);
    if (etcd_request_is_valid(&job->request))
        keep_next_alive(job);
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

    while (keys != NULL && i < keys->n && !is_of_grant(job, keys->list[i]))
        i++;
    if (keys != NULL && i == keys->n) {
        etcd_request_begin_answer(&job->request, keys->revision);
        etcd_request_end_answer(&job->request);
    } else if (etcd_request_is_late(&job->request)) {
        etcd_request_refuse(&job->request, ETCD_UNDECIDED);
    } else {
        timer_start(&job->pause, job->request.caller, SWEEP_PAUSE_MS, look_for_keys, job);
    }
}

static void on_revoked(void *state)
{
    struct job *job = state;

    if (job->grant.is_there)
        look_for_keys(job);
    else
        etcd_request_refuse(&job->request, ETCD_LEASE_NOT_FOUND);
}

void etcd_lease_revoke(struct exchange *exchange)
{
    struct job *job = begin(exchange, on_revoked);

    etcd_grant_release(&job->grant, number_of(job, "ID"));
}

/* ---- time to live ---- */

static void answer_time_to_live(struct job *job, const struct apm2_objects *keys)
{
    const struct etcd_grant *grant = &job->grant;
    struct etcd_json *json = &job->request.json;
    size_t n_keys = 0;

    etcd_request_begin_answer(&job->request, job->request.memory->revision);
    etcd_json_number(json, "ID", grant->lease.id);
    etcd_json_number(json, "TTL",
                     grant->is_there
                         ? etcd_term_left_s(grant->lease.ttl_s, grant->expires_ms, clock_wall_ms())
                         : -1);
    etcd_json_number(json, "grantedTTL", grant->is_there ? grant->lease.ttl_s : 0);
    for (size_t i = 0; keys != NULL && i < keys->n; i++) {
        if (!is_of_grant(job, keys->list[i]))
            continue;
        if (n_keys++ == 0)
            etcd_json_open(json, "keys", '[');
        etcd_json_key(json, NULL, keys->list[i]->name);
    }
    if (n_keys > 0)
        etcd_json_close(json, ']');
    etcd_request_end_answer(&job->request);
}

static void on_keys(void *state, struct apm2_call *call)
{
    struct job *job = state;

    if (etcd_request_check(&job->request, call))
        answer_time_to_live(job, apm2_call_objects(call));
}

static void on_found(void *state)
{
    struct job *job = state;

    if (job->wants_keys && job->grant.is_there)
        list_keys(job, on_keys);
    else
        answer_time_to_live(job, NULL);
}

void etcd_lease_time_to_live(struct exchange *exchange)
{
    struct job *job = begin(exchange, on_found);

    job->wants_keys = etcd_field_flag(&job->request.fields, exchange_json(exchange), "keys");
    etcd_grant_find(&job->grant, number_of(job, "ID"));
}

/* ---- the list ---- */

static void add_page(struct job *job, const char *page)
{
    struct etcd_json *json = &job->request.json;
    json_t *body = json_loads(page, 0, NULL);
    const json_t *rows = json_object_get(body, "leases");

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *resource = json_object_get(json_array_get(rows, i), "resource");
        int64_t id = etcd_name_to_lease(json->prefix, json_string_value(resource));
        if (id == 0)
            continue;
        if (job->n_ids++ == 0)
            etcd_json_open(json, "leases", '[');
        etcd_json_open(json, NULL, '{');
        etcd_json_number(json, "ID", id);
        etcd_json_close(json, '}');
    }
    json_decref(body);
}

static void on_leases(void *state, struct apm2_call *call)
{
    struct job *job = state;

    if (!etcd_request_check(&job->request, call))
        return;
    for (bool is_last = false; !is_last;) {
        char *page = apm2_call_next_page(call, &is_last);
        add_page(job, page);
        free(page);
    }
    if (job->n_ids > 0)
        etcd_json_close(&job->request.json, ']');
    etcd_request_end_answer(&job->request);
}

void etcd_lease_list(struct exchange *exchange)
{
    struct job *job = begin(exchange, NULL);
    struct etcd_request *request = &job->request;
    struct apm2_error_detail why;
    struct apm2_call *list;

    etcd_request_begin_answer(request, request->memory->revision);
    if (!etcd_name_of_leases(request->parser.prefix, &job->grant.resource)) {
        etcd_request_end_answer(request);
        return;
    }
    json_t *json = json_pack("{s:s}", "prefix", job->grant.resource.text);
    char *args = json_dumps(json, JSON_COMPACT);
    const struct apm2_question question = {"leases", args, etcd_request_left_ms(request)};
    if (apm2_call_confirm(caller_session(request->caller), &question, &list, &why))
        pending_start(&job->read, list, on_leases, job);
    else
        etcd_request_fail_for(request, &why);
    free(args);
    json_decref(json);
}
