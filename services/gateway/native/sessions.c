/* Sessions: one lease that keeps many leases and objects. */
#include <stdio.h>

#include "common/pure/base/hash.h"
#include "common/pure/event/lease_id.h"
#include "services/gateway/native/grant.h"
#include "services/gateway/native/operations.h"

#define TAG "Sessions"

static const struct shape shape_open_session = OBJECT_OF(
    "Session", MUST_HAVE("session", shape_session, "The session's id."),
    MUST_HAVE("resource", shape_text, "The lease that stands for the session."), GRANT_MEMBERS);

static void answer_session(struct job *job, struct apm2_call *call, const char *number)
{
    char id[2 * APM2_HASH_BYTES + 1];
    struct apm2_receipt receipt;

    apm2_call_receipt(call, &receipt);
    hex_encode(receipt.lease.id, sizeof(receipt.lease.id), id);
    grant_answer(job, call,
                 json_pack("{s:s#+, s:s}", "session", number, (int)SESSION_NUMBER_DIGITS, id,
                           "resource", grant_name_of_session(job, number).resource));
}

/* ---- open ---- */

static void on_opened(struct job *job, struct apm2_call *call)
{
    answer_session(job, call, job_text(job, "number"));
}

/* A repeat has to ask for the same resource. */
static void open_session(struct job *job)
{
    uint64_t nonce =
        job->request_id != nullptr ? apm2_request_nonce(job->request_id, 1) : apm2_nonce();
    char number[SESSION_NUMBER_DIGITS + 1];

    hex_encode((const uint8_t *)&nonce, sizeof(nonce), number);
    (void)json_object_set_new(job->input, "number", json_string(number));
    /* Validators would take it for a session of the library, and renew it after a loss. */
    if (strcmp(job_has(job, "holder") ? job_text(job, "holder") : caller_name(job->caller),
               LEASE_LIBRARY_HOLDER) == 0)
        (void)json_object_set_new(job->input, "holder", json_string(LEASE_LIBRARY_HOLDER ":http"));
    grant_acquire(job, grant_name_of_session(job, number).resource, on_opened);
}

static const struct shape open_input = OBJECT_OF(
    "OpenSession",
    MAY_HAVE("ttl_ms", shape_ttl, "It ends unless it is renewed in this time; 10 s by default."),
    MAY_HAVE("holder", shape_holder, "A name for others to see; the caller's by default."));

const struct operation op_session_open = {
    .id = "openSession",
    .tag = TAG,
    .summary = "Open a session",
    .description = "Leases and objects that name the session end with it, so one renewal keeps "
                   "them all.",
    .input = &open_input,
    .output = &shape_open_session,
    .run = open_session,
};

/* ---- renew ---- */

static void on_renewed(struct job *job, struct apm2_call *call)
{
    answer_session(job, call, job_text(job, "session"));
}

static void on_found(struct job *job, struct apm2_call *call)
{
    const struct grant_name name = grant_name_of_session(job, job_text(job, "session"));
    json_t *answer = job_json_of(job, call);
    if (answer == nullptr)
        return;

    if (json_array_size(json_object_get(answer, "leases")) > 0)
        grant_renew(job, &name, on_renewed);
    else
        job_refuse(job, APM_ERR_LEASE_LOST,
                   "the session has ended, or is from before a recovery: open a new one");
    json_decref(answer);
}

/* A recovery can keep a session and lose what was attached to it. A renewal would tell the caller
 * that it still has those leases, so a session from before a recovery is left to expire. */
static void renew_session(struct job *job)
{
    const struct grant_name name = grant_name_of_session(job, job_text(job, "session"));

    job_ask(job, "leases", json_pack("{s:s, s:b}", "resource", name.resource, "since_recovery", 1),
            on_found);
}

static const struct shape renew_input =
    OBJECT_OF("RenewSession", MUST_HAVE("session", shape_session, "The session's id."),
              MUST_HAVE("ttl_ms", shape_ttl, "How long it is to last from now."));

const struct operation op_session_renew = {
    .id = "renewSession",
    .tag = TAG,
    .summary = "Renew a session",
    .description = "LEASE_LOST means that it has ended, that somebody else has ended one of its "
                   "leases, or that it is from before a recovery, which may have lost some.",
    .input = &renew_input,
    .output = &shape_open_session,
    .is_renewal = true,
    .run = renew_session,
    .state_size = sizeof(struct grant_name),
};

/* ---- close ---- */

static void close_session(struct job *job)
{
    const struct grant_name name = grant_name_of_session(job, job_text(job, "session"));

    grant_release(job, &name);
}

static const struct shape close_input =
    OBJECT_OF("CloseSession", MUST_HAVE("session", shape_session, "The session's id."));

const struct operation op_session_close = {
    .id = "closeSession",
    .tag = TAG,
    .summary = "Close a session, and end its leases and objects",
    .input = &close_input,
    .output = &shape_applied,
    .run = close_session,
};
