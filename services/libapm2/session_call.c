/* Questions and events of a session's callers, who wait for their answers. */
#include "services/libapm2/session.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"

#define HEIGHT_AGE_MAX_MS 10000u
/* Renewals tell the height more often than that while they arrive. */
#define HEIGHT_SILENCE_MAX_MS 30000u
#define HEIGHT_PAUSE_MS 500u /* between two questions */
#define RECORD_TIMEOUT_MS 10000u
#define RECORD_EVERY_MS 100u /* while it does not exist */

bool session_call(struct apm2_session *session, struct call *call, uint64_t timeout_ms)
{
    session_lock(session);
    session_post(session, call, timeout_ms);
    while (!call->is_done)
        session_wait(session);
    session_forget(session, call);
    session_unlock(session);
    return strcmp(call->why.error, "OK") == 0;
}

static void name_account(const struct apm2_session *session, char ret_args[100])
{
    char key[65];

    hex_encode(apm2_key_public(session->key), sizeof(struct key), key);
    (void)snprintf(ret_args, 100, "{\"actor\":\"%s\"}", key);
}

/* Locked. True: the key is an actor's. */
static bool take_account(struct apm2_session *session, const char *answer)
{
    json_t *body = answer_read(answer);
    uint64_t height = (uint64_t)json_integer_value(json_object_get(body, "height"));
    bool is_actor = json_is_true(json_object_get(body, "known"));

    json_decref(body);
    session->height = height > session->agreed_height ? height : session->agreed_height;
    session->was_refused |= !is_actor;
    session->height_ms = clock_mono_ms();
    return is_actor;
}

/* A bundle's expiry counts from the chain's height, which may have moved without us. */
static bool learn_height(struct apm2_session *session, uint64_t timeout_ms,
                         struct apm2_error_detail *ret_detail)
{
    char args[100];
    struct call call = {.verb = "account", .args = args};

    session_lock(session);
    bool is_known =
        session->height_ms != 0 && clock_mono_ms() < session->height_ms + HEIGHT_AGE_MAX_MS;
    name_account(session, args);
    session_unlock(session);
    if (is_known)
        return true;
    if (!session_call(session, &call, timeout_ms)) {
        free(call.answer);
        return apm2_pass_on(ret_detail, &call.why);
    }
    session_lock(session);
    bool is_actor = take_account(session, call.answer);
    session_unlock(session);
    free(call.answer);
    return is_actor ||
           apm2_fail(ret_detail, APM_ERR_DENIED, "the key belongs to no actor of this cluster");
}

void session_height_turn(struct apm2_session *session)
{
    struct call *call = &session->height_call;
    uint64_t now_ms = clock_mono_ms();

    if (session->is_asking_height && call->is_done) {
        session_forget(session, call);
        session->is_asking_height = false;
        if (call->answer != NULL)
            (void)take_account(session, call->answer);
        free(call->answer);
        call->answer = NULL;
    }
    if (session->is_asking_height || session->keepers.first == NULL ||
        now_ms < session->height_ms + HEIGHT_SILENCE_MAX_MS ||
        now_ms < call->since_ms + HEIGHT_PAUSE_MS)
        return;
    name_account(session, session->height_args);
    *call = (struct call){.verb = "account", .args = session->height_args};
    session->is_asking_height = true;
    session_post(session, call, HEIGHT_SILENCE_MAX_MS);
}

bool session_submit(struct apm2_session *session, const struct apm2_event *const *events,
                    uint32_t n_events, struct call *call, uint64_t timeout_ms)
{
    struct apm2_bundle *bundle = NULL;

    if (!learn_height(session, timeout_ms, &call->why))
        return false;
    session_lock(session);
    uint64_t expiry_height = session->height + SESSION_EXPIRY_HEIGHTS;
    const struct apm2_key *signer = session->key;
    session_unlock(session);
    struct apm2_draft draft = {apm2_nonce(), expiry_height, events, n_events};
    if (!apm2_bundle_new(session->cluster, signer, &draft, &bundle, &call->why))
        return false;
    call->bundle = bundle;
    bool is_final = session_call(session, call, timeout_ms);
    call->is_open = !is_final && call->is_sent; /* a node may refuse it and still pass it on */
    apm2_lease_id(bundle, 0, call->grant);
    free(bundle);
    return is_final;
}

bool apm2_session_ask(struct apm2_session *session, const struct apm2_question *question,
                      char **ret_json, struct apm2_error_detail *ret_detail)
{
    struct call call = {.verb = question->verb, .args = question->args};

    /* The session could never send it, and would blame one node after the other. */
    if (strlen(call.verb) > ID_BYTES_MAX ||
        (call.args != NULL && strlen(call.args) > READ_ARGS_BYTES_MAX))
        return apm2_fail(ret_detail, APM_ERR_TOO_LARGE,
                         "a question's verb may have 64 bytes, and its arguments 4 KiB");
    if (session_call(session, &call, question->timeout_ms)) {
        *ret_json = call.answer;
        return true;
    }
    free(call.answer);
    return apm2_pass_on(ret_detail, &call.why);
}

/* What exists never changes, so any node's answer will do. */
bool apm2_session_record(struct apm2_session *session, const struct apm2_place *place,
                         char **ret_json, struct apm2_error_detail *ret_detail)
{
    const char *space = place->space != NULL ? place->space : NAMESPACE_KERNEL;
    json_t *json =
        json_pack("{s:s, s:I, s:b}", "namespace", space, "seq", (json_int_t)place->seq, "stale", 1);
    char *args = json_dumps(json, JSON_COMPACT);
    const struct apm2_question question = {"event_get", args, RECORD_TIMEOUT_MS};
    uint64_t end_ms = clock_mono_ms() + place->wait_ms;
    struct apm2_error_detail why;

    bool is_found = apm2_session_ask(session, &question, ret_json, &why);
    while (!is_found && strcmp(why.error, "NOT_FOUND") == 0 && clock_mono_ms() < end_ms) {
        (void)usleep(RECORD_EVERY_MS * 1000u);
        is_found = apm2_session_ask(session, &question, ret_json, &why);
    }
    free(args);
    json_decref(json);
    return is_found || apm2_pass_on(ret_detail, &why);
}

/* Like a refusal: the outcome's name and meaning, and who holds the resource. */
static void explain_outcome(struct call *call)
{
    (void)snprintf(call->why.error, sizeof(call->why.error), "%s",
                   apm2_outcome_name(call->codes[0]));
    (void)snprintf(call->why.text, sizeof(call->why.text), "%s%s%s",
                   apm2_outcome_text(call->codes[0]), call->has_lease ? ", to " : "",
                   call->has_lease ? call->lease.holder : "");
}

static bool apply(struct apm2_session *session, const struct apm2_event *event, struct call *call,
                  uint64_t timeout_ms)
{
    if (!session_submit(session, &event, 1, call, timeout_ms))
        return false;
    if (call->codes[0] != 0)
        explain_outcome(call);
    return call->codes[0] == 0;
}

bool session_event(struct apm2_session *session, const char *type, json_t *payload,
                   struct apm2_event **ret_event, struct apm2_error_detail *ret_detail)
{
    json_t *json = json_pack("{s:s, s:o}", "type", type, "payload", payload);
    char *text = json_dumps(json, JSON_COMPACT);
    bool is_made = text != NULL
                       ? apm2_event_new(session->cluster, text, strlen(text), ret_event, ret_detail)
                       : apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a name is no UTF-8 text");

    free(text);
    json_decref(json);
    return is_made;
}

struct apm2_bundle *session_post_event(struct apm2_session *session, const char *type,
                                       json_t *payload, struct call *call, uint64_t timeout_ms)
{
    struct apm2_event *event = NULL;
    struct apm2_bundle *bundle = NULL;

    if (!session_event(session, type, payload, &event, NULL))
        return NULL;
    struct apm2_draft draft = {apm2_nonce(), session->height + SESSION_EXPIRY_HEIGHTS,
                               (const struct apm2_event *const *)&event, 1};
    bool is_made = apm2_bundle_new(session->cluster, session->key, &draft, &bundle, NULL);
    apm2_event_free(&event);
    if (!is_made)
        return NULL;
    *call = (struct call){.bundle = bundle, .is_urgent = true};
    session_post(session, call, timeout_ms);
    return bundle;
}

bool session_apply(struct apm2_session *session, const char *type, json_t *payload,
                   struct call *call, uint64_t timeout_ms)
{
    struct apm2_event *event = NULL;

    session_lock(session); /* events are stamped one after the other */
    bool is_event = session_event(session, type, payload, &event, &call->why);
    session_unlock(session);
    bool is_applied = is_event && apply(session, event, call, timeout_ms);
    apm2_event_free(&event);
    return is_applied;
}

bool apm2_session_apply(struct apm2_session *session, const char *json, uint64_t timeout_ms,
                        struct apm2_error_detail *ret_detail)
{
    struct apm2_event *event = NULL;
    struct call call = {.verb = NULL};

    session_lock(session);
    bool is_event = apm2_event_new(session->cluster, json, strlen(json), &event, &call.why);
    session_unlock(session);
    bool is_applied = is_event && apply(session, event, &call, timeout_ms);
    apm2_event_free(&event);
    return is_applied || apm2_pass_on(ret_detail, &call.why);
}
