/*
 * job - one request of the native API, from its checked input to its answer.
 *
 * An operation's `run` gets a job whose input fits its shape, and whose confined names lie below
 * a prefix of the caller. It answers, or starts a call of libapm2 and awaits it. A job lives as
 * long as its exchange.
 */
#ifndef APM2_NATIVE_JOB_H
#define APM2_NATIVE_JOB_H

#include "services/gateway/native/shapes.h"
#include "services/gateway/server/exchange.h"
#include "services/gateway/server/pending.h"
#include "services/libapm2/apm2_command.h"

struct job;

/* The `data` of a route. A GET takes its input from the query, and a POST from the body. */
struct operation {
    const char *id; /* operationId */
    const char *tag;
    const char *summary;
    const char *description; /* may be nullptr */
    const struct shape *input, *output;
    bool is_stream;   /* `output` is one line of it */
    bool has_payload; /* `input` has a member that may hold any JSON */
    /* A caller that allows logins is refused. It could otherwise outlast its token, end other
     * logins, or vote on the requests of its own. */
    bool is_closed_to_logins;
    bool is_renewal;            /* these are too many for the log of writes */
    const char *not_owner_text; /* what CAPABILITY_NOT_OWNER means here; may be nullptr */

    void (*run)(struct job *job);
    size_t state_size;
    void (*release)(struct job *job); /* of the state; may be nullptr */
};

/* Runs when the awaited call has succeeded. The call is closed afterwards. */
typedef void job_fn(struct job *job, struct apm2_call *call);

struct job {
    struct exchange *exchange;
    struct caller *caller;
    const struct caller_grants *grants; /* the names that this job may use */
    struct caller_grants *of_voter;     /* what `grants` points to, if the caller is a voter */
    json_t *policies;                   /* owned for `of_voter` */
    struct apm2_session *session;
    const struct operation *operation;
    json_t *input;
    const char *request_id; /* the Idempotency-Key; nullptr: none */
    uint64_t timeout_ms;    /* for an answer of the cluster */
    void *state;            /* the operation's own, zeroed at first */

    /* The outputs of a function that starts a call: see job_await. */
    struct apm2_call *call;
    struct apm2_error_detail why;

    struct pending pending;
    job_fn *then;
};

/* The handler of every route whose data is an operation. */
void job_begin(struct exchange *exchange);

/* ---- the input ---- */

/* nullptr, `fallback` and false stand for a member that is not given. */
const char *job_text(const struct job *job, const char *name);
uint64_t job_number(const struct job *job, const char *name, uint64_t fallback);
bool job_flag(const struct job *job, const char *name);
bool job_has(const struct job *job, const char *name);

/* The member "prefix", narrowed to the caller's. nullptr: it fits none of the caller's prefixes or
 * several, and the job has been refused. */
const char *job_prefix(struct job *job);

/* For a list that can span several of the caller's prefixes: the member "prefix", or "". nullptr:
 * it fits none of them, and the job has been refused. */
const char *job_wide_prefix(struct job *job);

/* ---- calls ---- */

/* `is_started` is the result of a function that was given &job->call and &job->why. If the call
 * cannot be started, or fails, the job is answered with that error. */
void job_await(struct job *job, bool is_started, job_fn *then);
/* A confirmed read. Takes the arguments. */
void job_ask(struct job *job, const char *verb, json_t *args, job_fn *then);
/* Submits a built-in event with the job's request id. Takes the payload. */
void job_submit(struct job *job, const char *type, json_t *payload, job_fn *then);

/* ---- answers ---- */

/* With status 200. Takes the reference. */
void job_answer(struct job *job, json_t *body);
void job_fail(struct job *job, const struct apm2_error_detail *why);
void job_refuse(struct job *job, enum apm_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Answers BAD_PAYLOAD, for a request that has the form of the OpenAPI file but makes no sense. */
void job_refuse_content(struct job *job, const char *text);

/* The caller's prefixes with their rights and capabilities, as a new array of this shape. */
json_t *job_grants_json(const struct job *job);
extern const struct shape shape_caller_grants;

/* The call's JSON, parsed: a new reference. */
json_t *job_json_of(struct job *job,
                    const struct apm2_call *call); /* nullptr: the job has failed */
/* Ends of a job: with the call's JSON as it is, with shape_written, and with shape_applied. */
void job_pass_json(struct job *job, struct apm2_call *call);
void job_pass_revision(struct job *job, struct apm2_call *call);
void job_pass_outcome(struct job *job, struct apm2_call *call);
extern const struct shape shape_written, shape_applied;

#endif
