/* The functions that block: each starts a call and waits for it. */
#include <stdlib.h>
#include <unistd.h>

#include "services/libapm2/call.h"
#include "services/libapm2/opinion.h"

#define LOOK_EVERY_MS 250u
#define LOOK_TIMEOUT_MS 30000u

/* Closes the call, which is NULL if it could not be started. `ret_json` and `ret_held` are NULL
 * for calls without such a result. */
static bool finish(struct apm2_call *call, char **ret_json, struct apm2_held **ret_held,
                   struct apm2_error_detail *ret_detail)
{
    bool has_succeeded =
        call != NULL && apm2_call_wait(call, APM2_FOREVER) && apm2_call_result(call, ret_detail);

    if (has_succeeded && ret_json != NULL) {
        *ret_json = call->json;
        call->json = NULL;
    }
    if (has_succeeded && ret_held != NULL)
        *ret_held = apm2_call_held(call);
    apm2_call_close(&call);
    return has_succeeded;
}

bool apm2_session_ask(struct apm2_session *session, const struct apm2_question *question,
                      char **ret_json, struct apm2_error_detail *ret_detail)
{
    return finish(call_ask(session, question, READ_FOR_BLOCKING, ret_detail), ret_json, NULL,
                  ret_detail);
}

bool apm2_session_record(struct apm2_session *session, const struct apm2_place *place,
                         char **ret_json, struct apm2_error_detail *ret_detail)
{
    return finish(call_record(session, place, CALL_BLOCKING, ret_detail), ret_json, NULL,
                  ret_detail);
}

bool apm2_session_proof(struct apm2_session *session, const struct apm2_proof_options *options,
                        char **ret_text, struct apm2_error_detail *ret_detail)
{
    return finish(call_proof(session, options, CALL_BLOCKING, ret_detail), ret_text, NULL,
                  ret_detail);
}

bool apm2_session_apply(struct apm2_session *session, const char *json, uint64_t timeout_ms,
                        struct apm2_error_detail *ret_detail)
{
    return finish(call_apply(session, json, timeout_ms, CALL_BLOCKING, ret_detail), NULL, NULL,
                  ret_detail);
}

bool apm2_lease_take(struct apm2_session *session, const struct apm2_wish *wish,
                     struct apm2_held **ret_held, struct apm2_error_detail *ret_detail)
{
    const struct apm2_lease_options options = {.size = sizeof(options),
                                               .resource = wish->resource,
                                               .holder = wish->holder,
                                               .wait_ms = wish->wait_ms};

    return finish(call_take(session, &options, CALL_BLOCKING, ret_detail), NULL, ret_held,
                  ret_detail);
}

bool apm2_lease_check(struct apm2_held *held, struct apm2_error_detail *ret_detail)
{
    return finish(call_check(held, 0, CALL_BLOCKING, ret_detail), NULL, NULL, ret_detail);
}

bool apm2_lease_release(struct apm2_held **held, struct apm2_error_detail *ret_detail)
{
    return *held == NULL ||
           finish(call_release(held, 0, CALL_BLOCKING, ret_detail), NULL, NULL, ret_detail);
}

/* By what the validators have in memory: this only says when another attempt is worth it. */
static bool is_taken(struct apm2_session *session, const char *resource)
{
    json_t *json = json_pack("{s:s, s:b}", "resource", resource, "stale", 1);
    char *args = json_dumps(json, JSON_COMPACT);
    char *answer = NULL;
    const struct apm2_question question = {"leases", args, LOOK_TIMEOUT_MS};

    bool is_told = args != NULL &&
                   finish(call_ask(session, &question, READ_FOR_LOOK, NULL), &answer, NULL, NULL);
    json_t *body = is_told ? answer_read(answer) : NULL;
    bool is_held = json_array_size(json_object_get(body, "leases")) > 0;
    json_decref(body);
    free(answer);
    free(args);
    json_decref(json);
    return is_held;
}

bool apm2_lease_await(struct apm2_session *session, const char *resource, uint64_t wait_ms)
{
    uint64_t end_ms = after_ms(clock_boot_ms(), wait_ms);

    while (is_taken(session, resource)) {
        if (clock_boot_ms() >= end_ms)
            return false;
        (void)usleep(LOOK_EVERY_MS * 1000u);
    }
    return true;
}
