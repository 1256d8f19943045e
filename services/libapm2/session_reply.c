/* What the panel's replies mean for a session's calls. */
#include "services/libapm2/session.h"

#include <stdio.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define AGAIN_MS 50u /* after BUSY; doubled each time up to 1.6 s */

static struct call *find_call(const struct apm2_session *session, uint64_t request)
{
    struct call *call = session->calls;

    while (call != NULL && (call->request != request || call->is_done))
        call = call->next;
    return call;
}

/* A refused question is answered with {"message", "hint"}, a refused bundle with text. Errors
 * about leases come only from outcomes, which several nodes confirm: callers act on them. */
static void note_why(struct call *call, const struct apm2_reply *reply)
{
    json_t *body = reply->kind == APM2_ANSWER ? answer_read(reply->detail) : NULL;
    const char *message = json_string_value(json_object_get(body, "message"));
    bool is_about_lease = strncmp(reply->error, "LEASE_", strlen("LEASE_")) == 0;

    (void)snprintf(call->why.error, sizeof(call->why.error), "%s",
                   is_about_lease ? apm_err_name(APM_ERR_REJECTED) : reply->error);
    (void)snprintf(call->why.text, sizeof(call->why.text), "%s",
                   message != NULL ? message : reply->detail);
    make_printable(call->why.text);
    json_decref(body);
}

/* The node cannot help now, but it or another one may soon. */
static void put_off(struct apm2_session *session, struct call *call, const struct apm2_reply *reply)
{
    uint64_t pause_ms = AGAIN_MS << (call->n_refusals < 5 ? call->n_refusals : 5);

    call->n_refusals++;
    note_why(call, reply);
    if (strcmp(reply->error, "NOT_CURRENT") == 0)
        session_turn_on(session);
    call->send_ms = clock_mono_ms() + pause_ms;
}

static void take_outcome(struct apm2_session *session, struct call *call,
                         const struct apm2_reply *reply)
{
    if (call->bundle == NULL || memcmp(call->bundle->id, reply->bundle, sizeof(reply->bundle)) != 0)
        return;
    if (reply->height == 0) {
        session->was_refused = true;
        session_end_call(session, call, "TIMED_OUT", "expired before it was ordered");
        return;
    }
    if (reply->height > session->agreed_height)
        session->height = session->agreed_height = reply->height;
    session->height_ms = clock_mono_ms();
    MUST(reply->n_codes <= sizeof(call->codes));
    call->height = reply->height;
    call->n_codes = reply->n_codes;
    memcpy(call->codes, reply->codes, reply->n_codes);
    call->has_lease = apm2_reply_lease(reply, 0, &call->lease);
    session_end_call(session, call, "OK", "");
}

static void take(struct apm2_session *session, const struct apm2_reply *reply)
{
    struct call *call = find_call(session, reply->request);
    bool is_passing = strcmp(reply->error, "BUSY") == 0 || strcmp(reply->error, "NOT_CURRENT") == 0;

    session->heard_ms = clock_mono_ms();
    if (call == NULL || reply->kind == APM2_ACCEPTED)
        return;
    if (reply->kind == APM2_OUTCOME) {
        take_outcome(session, call, reply);
    } else if (is_passing) {
        put_off(session, call, reply);
    } else if (strcmp(reply->error, "OK") == 0) {
        call->answer = mem_strdup(reply->detail);
        session_end_call(session, call, "OK", "");
    } else {
        note_why(call, reply);
        session->was_refused |=
            call->verb == NULL || call->is_vital || strcmp(call->verb, "account") == 0;
        call->is_done = true;
        session_tell(session);
    }
}

bool session_receive(struct apm2_session *session)
{
    uint64_t until_ms = clock_mono_ms() + CLIENT_TURN_MS;
    struct apm2_reply reply;

    while (session->panel != NULL && clock_mono_ms() < until_ms &&
           apm2_panel_next(session->panel, &reply))
        take(session, &reply);
    return clock_mono_ms() < until_ms;
}
