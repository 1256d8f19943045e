#include "services/gateway/native/grant.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/text.h"

#define SESSION_DIGITS (SESSION_NUMBER_DIGITS + 2u * APM2_HASH_BYTES)

const struct shape shape_session = {
    .kind = SHAPE_TEXT, .min = SESSION_DIGITS, .max = SESSION_DIGITS, .form = &form_hex};
const struct shape shape_holder = {.kind = SHAPE_TEXT,
                                   .min = 1,
                                   .max = EVENT_HOLDER_MAX,
                                   .form = &form_word,
                                   .example = "\"worker-1\""};
const struct shape shape_grant_name =
    OBJECT_OF("GrantName", MUST_HAVE("resource", shape_name, "The leased resource."),
              MUST_HAVE("lease_id", shape_hash, "The grant, so that no later one is affected."));

struct grant_name grant_name_of_lease(const json_t *object)
{
    struct grant_name name = {.resource = ""};

    (void)json_field_text(object, "resource", name.resource, sizeof(name.resource));
    (void)json_field_hex(object, "lease_id", sizeof(name.id), name.id);
    return name;
}

struct grant_name grant_name_of_session(const struct job *job, const char *session)
{
    struct grant_name name = {.resource = ""};

    (void)snprintf(name.resource, sizeof(name.resource), "%.*s#%.*s", EVENT_RESOURCE_MAX,
                   caller_grants_session_prefix(caller_grants(job->caller)),
                   (int)SESSION_NUMBER_DIGITS, session);
    (void)text_hex_read(session + SESSION_NUMBER_DIGITS, sizeof(name.id), name.id);
    return name;
}

bool grant_name_find(const struct job *job, const json_t *object, struct grant_name *ret_name)
{
    const char *session = json_string_value(json_object_get(object, "session"));
    const json_t *lease = json_object_get(object, "lease");

    if (session == nullptr && lease == nullptr)
        return false;
    *ret_name =
        session != nullptr ? grant_name_of_session(job, session) : grant_name_of_lease(lease);
    return true;
}

static uint64_t ttl_of(const struct job *job)
{
    return job_number(job, "ttl_ms",
                      job_has(job, "session") ? EVENT_TTL_MAX_MS : GRANT_TTL_DEFAULT_MS);
}

/* The two ends that a holder has to respect (docs/leases.md): the expiry by its own clock, and the
 * ttl counted from its request. */
static uint64_t left_ms_of(const struct apm2_receipt *receipt, uint64_t ttl_ms)
{
    uint64_t by_expiry = minus_u64(receipt->lease.expires_ms, clock_wall_ms());
    uint64_t by_ttl = minus_u64(receipt->sent_us / 1000 + ttl_ms, clock_mono_ms());

    return by_expiry < by_ttl ? by_expiry : by_ttl;
}

/* The outcome of a repeat is the first one's, and its lease is whichever the resource has now. */
static bool is_other_grant(const struct job *job, const struct apm2_receipt *receipt)
{
    const struct grant_name *wanted = job->state;

    return !receipt->has_lease ||
           (wanted != nullptr && memcmp(wanted->id, receipt->lease.id, sizeof(wanted->id)) != 0);
}

void grant_answer(struct job *job, const struct apm2_call *call, json_t *body)
{
    struct apm2_receipt receipt;

    apm2_call_receipt(call, &receipt);
    if (is_other_grant(job, &receipt)) {
        json_decref(body);
        job_refuse(job, APM_ERR_LEASE_LOST, "the lease was renewed, but has ended since");
        return;
    }
    (void)json_object_update_new(
        body, json_pack("{s:s, s:o, s:I, s:I, s:I}", "holder", receipt.lease.holder, "lease_id",
                        json_of_hex(receipt.lease.id, sizeof(receipt.lease.id)), "token",
                        (json_int_t)receipt.lease.token, "expires_ms",
                        (json_int_t)receipt.lease.expires_ms, "left_ms",
                        (json_int_t)left_ms_of(&receipt, ttl_of(job))));
    job_answer(job, body);
}

void grant_acquire(struct job *job, const char *resource, job_fn *then)
{
    struct grant_name session;
    const struct apm2_acquisition options = {
        .resource = resource,
        .holder = job_has(job, "holder") ? job_text(job, "holder") : caller_name(job->caller),
        .ttl_ms = ttl_of(job),
        .session = grant_name_find(job, job->input, &session) ? session.id : nullptr,
        .wait_ms = job_number(job, "wait_ms", 0),
        .timeout_ms = job->timeout_ms,
        .request_id = job->request_id,
    };

    /* A waiter keeps its connection as long as a watcher, and must not use up the requests with
     * which its caller renews and releases. */
    if (options.wait_ms > 0 && !exchange_count_watch(job->exchange)) {
        exchange_refuse(job->exchange, REFUSAL_TOO_MANY,
                        "this caller has too many waiting requests and watches; end some, or raise "
                        "gateway_caller_watches");
        return;
    }
    job_await(job, apm2_call_acquire(job->session, &options, &job->call, &job->why), then);
}

static json_t *payload_of(const struct grant_name *name)
{
    return json_pack("{s:s, s:o}", "resource", name->resource, "lease_id",
                     json_of_hex(name->id, sizeof(name->id)));
}

void grant_renew(struct job *job, const struct grant_name *name, job_fn *then)
{
    json_t *payload = payload_of(name);

    *(struct grant_name *)job->state = *name;
    (void)json_object_set_new(payload, "ttl_ms", json_integer((json_int_t)ttl_of(job)));
    job_submit(job, "LeaseRenewed", payload, then);
}

void grant_release(struct job *job, const struct grant_name *name)
{
    job_submit(job, "LeaseReleased", payload_of(name), job_pass_outcome);
}
