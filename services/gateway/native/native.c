#include "services/gateway/native/native.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "services/gateway/native/failure.h"
#include "services/gateway/native/native_caller.h"
#include "services/gateway/native/openapi.h"
#include "services/gateway/native/operations.h"

#define TAG "Gateway"

/* ---- about the gateway ---- */

static json_t *prefixes_of(const struct caller_grants *grants)
{
    json_t *prefixes = json_array();

    for (size_t i = 0; i < caller_grants_count(grants); i++)
        (void)json_array_append_new(prefixes, json_string(caller_grants_prefix_at(grants, i)));
    return prefixes;
}

static void describe_caller(struct job *job)
{
    const uint8_t *chain = apm2_cluster_chain(exchange_cluster(job->exchange));
    uint8_t key[APM2_HASH_BYTES];

    apm2_session_actor(job->session, key);
    job_answer(job,
               json_pack("{s:s, s:o, s:s, s:s, s:o, s:o, s:o, s:I, s:s*, s:s*, s:o*}", "name",
                         caller_name(job->caller), "key", json_of_hex(key, sizeof(key)),
                         "namespace", caller_namespace(job->caller), "prefix",
                         caller_grants_prefix_at(job->grants, 0), "prefixes",
                         prefixes_of(job->grants), "grants", job_grants_json(job), "chain_id",
                         json_of_hex(chain, APM2_HASH_BYTES), "time_ms",
                         (json_int_t)clock_wall_ms(), "subject", exchange_subject(job->exchange),
                         "sign_out_url", exchange_sign_out_url(job->exchange), "basic_auth",
                         exchange_scheme(job->exchange) == SCHEME_BASIC ? json_true() : nullptr));
}

static const struct shape shape_prefixes = ARRAY_OF(shape_text, 1, 0);
static const struct shape shape_caller = OBJECT_OF(
    "Caller", MUST_HAVE("name", shape_text, "As `apm2 gateway add` was given it."),
    MUST_HAVE("key", shape_hash, "The public key with which the gateway signs for it."),
    MUST_HAVE("namespace", shape_text, "The namespace of all its requests."),
    MUST_HAVE("prefix", shape_text, "The first of `prefixes`."),
    MUST_HAVE("prefixes", shape_prefixes, "Each name that it may use begins with one."),
    MUST_HAVE("grants", shape_caller_grants, "What it may change, and below which prefix."),
    MAY_HAVE("subject", shape_text, "The subject of the OIDC token."),
    MAY_HAVE("sign_out_url", shape_text, "With such a token: where a browser signs out."),
    MAY_HAVE("basic_auth", shape_flag, "The token came as the password of HTTP Basic."),
    MUST_HAVE("chain_id", shape_hash, "Identifies the cluster."),
    MUST_HAVE("time_ms", shape_number, "The gateway's clock."));

static const struct operation op_caller = {
    .id = "getCaller",
    .tag = TAG,
    .summary = "Show whom the credentials stand for",
    .input = &shape_nothing,
    .output = &shape_caller,
    .run = describe_caller,
};

static void serve_openapi(struct job *job)
{
    struct native_caller *self = native_caller_of(job);

    if (self->openapi == nullptr) {
        json_t *file = openapi_of(native_api.routes);
        self->openapi = json_dumps(file, JSON_COMPACT);
        MUST(self->openapi != nullptr);
        json_decref(file);
    }
    exchange_answer_bytes(job->exchange, 200, "application/json", log_text(self->openapi));
}

static const struct operation op_openapi = {
    .id = "getOpenApi",
    .tag = TAG,
    .summary = "Get this file",
    .input = &shape_nothing,
    .output = &shape_any_object,
    .run = serve_openapi,
};

/* ---- the API ---- */

/* clang-format off */
#define GET(path, operation) {"GET", "/v1/" path, job_begin, 0, &(operation)}
#define WATCH(path, operation) {"GET", "/v1/watch/" path, job_begin, ROUTE_WATCH, &(operation)}
#define POST(path, operation) {"POST", "/v1/" path, job_begin, 0, &(operation)}
#define POST_LARGE(path, operation) {"POST", "/v1/" path, job_begin, ROUTE_LARGE_BODY, &(operation)}
/* clang-format on */

static const struct route routes[] = {
    POST("leases/acquire", op_lease_acquire),
    POST("leases/renew", op_lease_renew),
    POST("leases/release", op_lease_release),
    GET("lease", op_lease_get),
    GET("leases", op_lease_list),

    POST("sessions/open", op_session_open),
    POST("sessions/renew", op_session_renew),
    POST("sessions/close", op_session_close),

    POST_LARGE("objects/put", op_object_put),
    POST("objects/delete", op_object_delete),
    POST_LARGE("objects/change", op_object_change),
    GET("object", op_object_get),
    GET("objects", op_object_list),

    POST("observations/put", op_observation_put),
    POST("observations/add", op_observation_add),
    POST("observations/remove", op_observation_remove),
    POST("observations/cleanup", op_observation_cleanup),
    POST("observations/report", op_observation_report),
    GET("observation", op_observation_get),
    GET("observation/file", op_observation_file),
    GET("observations", op_observation_list),
    GET("observations/watch", op_observation_watch),
    GET("observations/conflicts", op_observation_conflicts),
    GET("observations/late", op_observation_late),

    POST("events", op_type_step),
    GET("type", op_type_get),
    GET("types", op_type_list),

    POST("capabilities/grant", op_capability_grant),
    POST("capabilities/revoke", op_capability_revoke),
    GET("capabilities", op_capability_list),

    POST("approvals/request", op_approval_request),
    POST("approvals/approve", op_approval_approve),
    POST("approvals/deny", op_approval_deny),
    POST("approvals/retract", op_approval_retract),
    POST("approvals/cancel", op_approval_cancel),
    POST("approvals/use", op_approval_use),
    POST("approvals/withdraw", op_approval_withdraw),
    GET("approval", op_approval_get),
    GET("approvals", op_approval_list),
    GET("policies", op_policy_list),
    GET("key", op_key_name),
    GET("proposals", op_proposal_list),

    WATCH("lease", op_watch_lease),
    WATCH("leases", op_watch_leases),
    WATCH("object", op_watch_object),
    WATCH("objects", op_watch_objects),
    WATCH("records", op_watch_records),
    GET("history", op_history),

    GET("proofs/lease", op_proof_lease),
    GET("proofs/object", op_proof_object),
    GET("proofs/record", op_proof_record),
    GET("proofs/observation", op_observation_proof),

    GET("login/terms", op_login_terms),
    POST("login", op_login),
    POST("login/extend", op_login_extend),

    GET("caller", op_caller),
    GET("openapi.json", op_openapi),
    {.path = nullptr},
};

/* nullptr: the text is no JSON at all, or has another fault. */
static const char *why_unstorable(struct span text)
{
    json_error_t error;
    json_t *json = json_loadb((const char *)text.data, text.size, 0, &error);
    enum json_error_code code = json == nullptr ? json_error_code(&error) : json_error_unknown;

    json_decref(json);
    if (code == json_error_numeric_overflow)
        return "a number does not fit into 64 bits; send it as a string";
    if (code == json_error_null_character || code == json_error_null_byte_in_key)
        return "a string has the character U+0000; send it in base64";
    return nullptr;
}

/* Such a request has the form of the OpenAPI file, so it is rejected like any other payload. */
static bool reject_payload(struct exchange *exchange)
{
    const struct route *route = exchange_route(exchange);
    const char *code = outcome_name(OUTCOME_BAD_PAYLOAD);

    if (route == nullptr || !((const struct operation *)route->data)->has_payload)
        return false;
    const char *why = why_unstorable(exchange_body(exchange));
    if (why != nullptr)
        exchange_answer(exchange, failure_status(code), failure_json(code, why));
    return why != nullptr;
}

static void refuse(struct exchange *exchange, const struct exchange_refusal *refusal)
{
    if (refusal->kind == REFUSAL_MALFORMED && reject_payload(exchange))
        return;
    json_t *body = failure_json(refusal->error, refusal->message);

    if (refusal->kind == REFUSAL_NO_ROUTE || refusal->kind == REFUSAL_WRONG_METHOD)
        (void)json_object_set_new(body, "hint",
                                  json_string("GET /v1/openapi.json lists all routes"));
    exchange_answer(exchange, refusal->status, body);
}

static void close_caller(struct caller *, void *state)
{
    struct native_caller *self = state;

    proposal_reader_stop(&self->proposals);
    free(self->openapi);
}

const struct api native_api = {
    .routes = routes,
    .realms = (const char *const[]){"/v1/", nullptr},
    .refuse = refuse,
    .caller_state_size = sizeof(struct native_caller),
    .close_caller = close_caller,
};
