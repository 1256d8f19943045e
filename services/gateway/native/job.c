#include "services/gateway/native/job.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/advice.h"
#include "common/pure/event/error_code.h"
#include "common/pure/event/outcome.h"
#include "services/gateway/native/confine.h"
#include "services/gateway/native/failure.h"

const struct shape shape_written = OBJECT_OF(
    "Written", MUST_HAVE("revision", shape_number,
                         "The revision of this write. It only grows, so it can serve as a fence."));

static const struct shape shape_applied_outcome = ONE_OF("APPLIED");
const struct shape shape_applied =
    OBJECT_OF("Applied", MUST_HAVE("outcome", shape_applied_outcome, "It has taken effect."));

static const struct shape shape_caller_grant =
    OBJECT_OF("PrefixRights", MUST_HAVE("prefix", shape_text, "The names that begin with this."),
              MUST_HAVE("rights", shape_text, "What it may do with them, separated by blanks."),
              MUST_HAVE("capability", shape_text, "The id of the capability that allows it."));
const struct shape shape_caller_grants = ARRAY_OF(shape_caller_grant, 0, 0);

/* ---- answers ---- */

json_t *job_grants_json(const struct job *job)
{
    return caller_grants_json(caller_grants(job->caller));
}

void job_answer(struct job *job, json_t *body)
{
    exchange_answer(job->exchange, 200, body);
}

static struct advice advise_renewal(const struct job *job)
{
    return advice("the capability of the caller %s has ended; if it has expired, the gateway's "
                  "operator can run `apm2 gateway renew %s --ttl TIME`",
                  caller_name(job->caller), caller_name(job->caller));
}

/* The validators' words are meant for the holder of a key, which a caller is not. */
static json_t *failure_of(const struct job *job, const char *error, const char *text)
{
    const char *not_owner = job->operation->not_owner_text;

    if (not_owner != nullptr && error_code_of(error).outcome == OUTCOME_CAPABILITY_NOT_OWNER)
        return failure_json(error, not_owner);
    if (!failure_is_of_ended_key(error, text))
        return failure_json(error, text);
    return failure_json(error, advise_renewal(job).text);
}

/* Takes `more`, which may be nullptr. */
static void fail_with(struct job *job, const char *error, const char *text, json_t *more)
{
    json_t *body = failure_of(job, error, text);
    unsigned status = failure_status(error);

    if (more != nullptr)
        (void)json_object_update_new(body, more);
    if (status == STATUS_NO_ANSWER)
        exchange_add_header(job->exchange, "Retry-After", "1");
    exchange_answer(job->exchange, status, body);
}

void job_fail(struct job *job, const struct apm2_error_detail *why)
{
    fail_with(job, why->error, why->text, nullptr);
}

void job_refuse(struct job *job, enum apm_err err, const char *format, ...)
{
    struct apm2_error_detail why;
    va_list args;

    (void)snprintf(why.error, sizeof(why.error), "%s", apm_err_name(err));
    va_start(args, format);
    (void)vsnprintf(why.text, sizeof(why.text), format, args);
    va_end(args);
    if (err == APM_ERR_DENIED) /* no validator sees this request */
        LOG_INFO("request_denied", F_STR("caller", caller_name(job->caller)),
                 F_STR("why", why.text));
    job_fail(job, &why);
}

void job_refuse_content(struct job *job, const char *text)
{
    fail_with(job, outcome_name(OUTCOME_BAD_PAYLOAD), text, nullptr);
}

json_t *job_json_of(struct job *job, const struct apm2_call *call)
{
    json_error_t error;
    json_t *json = json_loads(apm2_call_json(call), JSON_ALLOW_NUL, &error);

    if (json == nullptr)
        job_refuse(job, APM_ERR_FAILED, "the gateway cannot read the validators' answer: %s",
                   error.text);
    return json;
}

void job_pass_json(struct job *job, struct apm2_call *call)
{
    exchange_answer_bytes(job->exchange, 200, "application/json", log_text(apm2_call_json(call)));
}

void job_pass_revision(struct job *job, struct apm2_call *call)
{
    job_answer(job, json_pack("{s:I}", "revision", (json_int_t)apm2_call_revision(call)));
}

void job_pass_outcome(struct job *job, struct apm2_call *)
{
    job_answer(job, json_pack("{s:s}", "outcome", outcome_name(OUTCOME_APPLIED)));
}

/* ---- calls ---- */

/* nullptr: the call has not failed because of a lease. */
static json_t *blocker_of(const struct apm2_call *call, const struct apm2_error_detail *why)
{
    struct apm2_receipt receipt;

    apm2_call_receipt(call, &receipt);
    if (!receipt.has_lease || error_code_of(why->error).outcome != OUTCOME_LEASE_CONFLICT)
        return nullptr;
    return json_pack("{s:{s:s, s:I, s:I}}", "lease", "holder", receipt.lease.holder, "token",
                     (json_int_t)receipt.lease.token, "expires_ms",
                     (json_int_t)receipt.lease.expires_ms);
}

/* The request has the form of the OpenAPI file. So what the library finds wrong with it is its
 * content, and gets the code that the validators would have given. */
static void fail_call(struct job *job, json_t *more)
{
    const bool is_content = apm_err_named(job->why.error) == APM_ERR_BAD_INPUT;

    if (job->operation->is_renewal && job_has(job, "session") &&
        error_code_of(job->why.error).outcome == OUTCOME_LEASE_LOST)
        (void)snprintf(job->why.text, sizeof(job->why.text),
                       "the session has ended, or somebody else has ended one of its leases: stop "
                       "your work, close it, and open a new one");
    fail_with(job, is_content ? outcome_name(OUTCOME_BAD_PAYLOAD) : job->why.error, job->why.text,
              more);
}

static void on_call_done(void *state, struct apm2_call *call)
{
    struct job *job = state;

    exchange_note_revision(job->exchange, apm2_call_revision(call));
    if (apm2_call_result(call, &job->why))
        job->then(job, call);
    else
        fail_call(job, blocker_of(call, &job->why));
}

void job_await(struct job *job, bool is_started, job_fn *then)
{
    if (!is_started) {
        fail_call(job, nullptr);
        return;
    }
    job->then = then;
    pending_start(&job->pending, job->call, on_call_done, job);
    job->call = nullptr;
}

void job_ask(struct job *job, const char *verb, json_t *args, job_fn *then)
{
    char *text = json_into_text(args, JSON_COMPACT);
    const struct apm2_question question = {verb, text, job->timeout_ms};

    job_await(job, apm2_call_ask(job->session, &question, &job->call, &job->why), then);
    free(text);
}

void job_submit(struct job *job, const char *type, json_t *payload, job_fn *then)
{
    char *text =
        json_into_text(json_pack("{s:s, s:o}", "type", type, "payload", payload), JSON_COMPACT);
    const struct apm2_event_options options = {.size = sizeof(options),
                                               .json = text,
                                               .timeout_ms = job->timeout_ms,
                                               .request_id = job->request_id};

    job_await(job, apm2_call_event(job->session, &options, &job->call, &job->why), then);
    free(text);
}

/* ---- the input ---- */

const char *job_text(const struct job *job, const char *name)
{
    return json_string_value(json_object_get(job->input, name));
}

uint64_t job_number(const struct job *job, const char *name, uint64_t fallback)
{
    const json_t *value = json_object_get(job->input, name);

    return value != nullptr ? (uint64_t)json_integer_value(value) : fallback;
}

bool job_flag(const struct job *job, const char *name)
{
    return json_is_true(json_object_get(job->input, name));
}

bool job_has(const struct job *job, const char *name)
{
    return json_object_get(job->input, name) != nullptr;
}

const char *job_prefix(struct job *job)
{
    const struct caller_grants *grants = job->grants;
    const char *asked = job_text(job, "prefix"), *narrowed = nullptr;

    switch (caller_grants_narrow(grants, asked != nullptr ? asked : "", &narrowed)) {
    case PREFIX_FITS:
        break;
    case PREFIX_FOREIGN:
        job_refuse(job, APM_ERR_DENIED, "prefix: this caller may only use names that begin with %s",
                   caller_grants_words(grants).text);
        break;
    case PREFIX_SPANS:
        job_refuse(job, APM_ERR_BAD_INPUT,
                   "prefix: this caller has several prefixes, so ask for one at a time: %s",
                   caller_grants_words(grants).text);
        break;
    }
    return narrowed;
}

const char *job_wide_prefix(struct job *job)
{
    const char *asked = job_has(job, "prefix") ? job_text(job, "prefix") : "";

    return caller_grants_touch(job->grants, asked) ? asked : job_prefix(job);
}

/* ---- life ---- */

static void release(void *state)
{
    struct job *job = state;

    pending_cancel(&job->pending);
    if (job->operation->release != nullptr)
        job->operation->release(job);
    free(job->state);
    json_decref(job->input);
    json_decref(job->policies);
    free(job->of_voter);
}

/* False: the job has been refused. `where` begins the message. */
static bool check(struct job *job, const struct shape *shape, const json_t *value,
                  const char *where)
{
    struct error_detail detail;
    enum shape_verdict verdict = shape_check(shape, value, job->grants, &detail);

    if (verdict != SHAPE_FITS)
        job_refuse(job, verdict == SHAPE_FOREIGN ? APM_ERR_DENIED : APM_ERR_BAD_INPUT, "%s%s",
                   where, detail.text);
    return verdict == SHAPE_FITS;
}

/* The member of an input, or of an item in it, that says what is written. */
static const char *name_in(const json_t *input)
{
    static const char *const members[] = {"name",   "resource", "object", "id",
                                          "policy", "prefix",   "session"};

    for (size_t i = 0; i < N_ELEMENTS(members); i++)
        if (json_is_string(json_object_get(input, members[i])))
            return json_text(input, members[i]);
    return "";
}

static void note_write(const struct job *job)
{
    const json_t *list = json_object_get(job->input, job_has(job, "items") ? "items" : "changes");
    const json_t *first = list != nullptr ? json_array_get(list, 0) : job->input;
    const json_t *change = json_object_get(first, json_object_get(first, "put") ? "put" : "delete");
    const char *name = name_in(change != nullptr ? change : first);

    exchange_note_write(job->exchange, log_text(name),
                        list != nullptr ? json_array_size(list) : name[0] != 0);
}

static bool read_write(struct job *job)
{
    job->input = json_incref(exchange_json(job->exchange));
    job->request_id = exchange_header(job->exchange, "Idempotency-Key");
    if (job->request_id != nullptr) {
        json_t *key = json_string_nocheck(job->request_id);
        bool is_valid = check(job, &shape_idempotency_key, key, "Idempotency-Key: ");
        json_decref(key);
        if (!is_valid)
            return false;
    }
    if (!check(job, &shape_nothing, exchange_query(job->exchange), "query parameter ") ||
        !check(job, job->operation->input, job->input, ""))
        return false;
    if (!job->operation->is_renewal)
        note_write(job);
    return true;
}

static bool read_query(struct job *job)
{
    job->input = shape_read_query(job->operation->input, exchange_query(job->exchange));
    return check(job, job->operation->input, job->input, "query parameter ");
}

static void run(struct job *job)
{
    if (strcmp(exchange_route(job->exchange)->method, "POST") == 0 ? read_write(job)
                                                                   : read_query(job))
        job->operation->run(job);
}

/* ---- voters ---- */

/* Policies are made and changed without the gateway, so each request of a voter asks for them. */
static void on_policies_of_voter(struct job *job, struct apm2_call *call)
{
    json_t *answer = job_json_of(job, call);
    struct key key;

    if (answer == nullptr)
        return;
    apm2_session_actor(job->session, key.b);
    job->policies = confine_policies_of(json_object_get(answer, "policies"), &key);
    job->grants = job->of_voter = mem_new(1, sizeof(*job->of_voter));
    *job->of_voter = confine_voter(caller_grants(job->caller), job->policies);
    json_decref(answer);
    run(job);
}

/* A policy's capability keeps the key alive after the caller has expired. */
static void on_capability_of_voter(struct job *job, struct apm2_call *call)
{
    const struct apm2_approval_task task = {.verb = APM2_APPROVAL_POLICIES,
                                            .timeout_ms = job->timeout_ms};
    json_t *answer = job_json_of(job, call);

    if (answer == nullptr)
        return;
    const json_t *row = json_array_get(json_object_get(answer, "capabilities"), 0);
    if (strcmp(json_text(row, "state"), "live") == 0)
        job_await(job, apm2_call_approval(job->session, &task, &job->call, &job->why),
                  on_policies_of_voter);
    else
        job_refuse(job, APM_ERR_DENIED, "%s", advise_renewal(job).text);
    json_decref(answer);
}

void job_begin(struct exchange *exchange)
{
    const struct route *route = exchange_route(exchange);
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    job->exchange = exchange;
    job->caller = exchange_caller(exchange);
    job->grants = caller_grants(job->caller);
    job->session = caller_session(job->caller);
    job->operation = route->data;
    job->timeout_ms = exchange_timeout_ms(exchange);
    if (job->operation->state_size > 0)
        job->state = mem_new(1, job->operation->state_size);
    if (job->operation->is_closed_to_logins && caller_allows_login(job->caller))
        job_refuse(job, APM_ERR_DENIED,
                   "a caller that allows logins can neither grant, revoke nor vote; use a separate "
                   "caller");
    else if (caller_is_voter(job->caller))
        job_ask(job, "capabilities", json_pack("{s:s}", "id", job->grants->list[0].capability),
                on_capability_of_voter);
    else
        run(job);
}
