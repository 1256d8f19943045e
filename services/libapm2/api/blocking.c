/* The functions that block: each starts a call and waits for it. */
#include <stdlib.h>
#include <unistd.h>

#include "services/libapm2/api/call.h"
#include "services/libapm2/confirm/object_pages.h"
#include "services/libapm2/base/failure.h"
#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/platform/proof/proof.h"
#include "services/libapm2/apm2_observe.h"

constexpr unsigned LOOK_EVERY_MS = 250;
constexpr unsigned LOOK_TIMEOUT_MS = 30000;

/* The call is nullptr if it could not be started. This thread has just started it, so the public
 * functions' test for a fork, which is a system call, is not needed. */
static bool succeeds(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    return call != nullptr && latch_wait(&call->done, CLOCK_NEVER) &&
           (call->has_succeeded || apm2_pass_on(ret_detail, &call->why));
}

/* Closes the call, which is nullptr if it could not be started. `ret_json` and `ret_held` are
 * nullptr for calls without such a result. */
static bool finish(struct apm2_call *call, char **ret_json, struct apm2_held **ret_held,
                   struct apm2_error_detail *ret_detail)
{
    bool has_succeeded = succeeds(call, ret_detail);

    if (has_succeeded && ret_json != nullptr) {
        *ret_json = call->json;
        call->json = nullptr;
    }
    if (has_succeeded && ret_held != nullptr)
        *ret_held = apm2_call_held(call);
    apm2_call_close(&call);
    return has_succeeded;
}

bool apm2_session_ask(struct apm2_session *session, const struct apm2_question *question,
                      char **ret_json, struct apm2_error_detail *ret_detail)
{
    return finish(call_ask(session, question, READ_FOR_BLOCKING, ret_detail), ret_json, nullptr,
                  ret_detail);
}

bool apm2_session_record(struct apm2_session *session, const struct apm2_place *place,
                         char **ret_json, struct apm2_error_detail *ret_detail)
{
    return finish(call_record(session, place, CALL_BLOCKING, ret_detail), ret_json, nullptr,
                  ret_detail);
}

bool apm2_session_proof(struct apm2_session *session, const struct apm2_proof_options *options,
                        char **ret_text, struct apm2_error_detail *ret_detail)
{
    return finish(call_proof(session, options, CALL_BLOCKING, ret_detail), ret_text, nullptr,
                  ret_detail);
}

bool apm2_session_apply(struct apm2_session *session, const char *json, uint64_t timeout_ms,
                        struct apm2_error_detail *ret_detail)
{
    return finish(call_apply(session, json, timeout_ms, CALL_BLOCKING, ret_detail), nullptr,
                  nullptr, ret_detail);
}

bool apm2_lease_take(struct apm2_session *session, const struct apm2_wish *wish,
                     struct apm2_held **ret_held, struct apm2_error_detail *ret_detail)
{
    const struct apm2_lease_options options = {.size = sizeof(options),
                                               .resource = wish->resource,
                                               .holder = wish->holder,
                                               .wait_ms = wish->wait_ms};

    return finish(call_take(session, &options, CALL_BLOCKING, ret_detail), nullptr, ret_held,
                  ret_detail);
}

bool apm2_lease_check(struct apm2_held *held, struct apm2_error_detail *ret_detail)
{
    return finish(call_check(held, 0, CALL_BLOCKING, ret_detail), nullptr, nullptr, ret_detail);
}

bool apm2_lease_release(struct apm2_held **held, struct apm2_error_detail *ret_detail)
{
    return *held == nullptr ||
           finish(call_release(held, 0, CALL_BLOCKING, ret_detail), nullptr, nullptr, ret_detail);
}

/* By what the validators have in memory: this only says when another attempt is worth it. */
static bool is_taken(struct apm2_session *session, const char *resource)
{
    json_t *json = json_pack("{s:s, s:b}", "resource", resource, "stale", 1);
    char *args = json_dumps(json, JSON_COMPACT);
    char *answer = nullptr;
    const struct apm2_question question = {"leases", args, LOOK_TIMEOUT_MS};

    bool is_told = args != nullptr && finish(call_ask(session, &question, READ_FOR_LOOK, nullptr),
                                             &answer, nullptr, nullptr);
    json_t *body = is_told ? answer_read(answer) : nullptr;
    bool is_held = json_array_size(json_object_get(body, "leases")) > 0;
    json_decref(body);
    free(answer);
    free(args);
    json_decref(json);
    return is_held;
}

bool apm2_lease_await(struct apm2_session *session, const char *resource, uint64_t wait_ms)
{
    uint64_t end_ms = after_ms(io_now_ms(), wait_ms);

    while (is_taken(session, resource)) {
        if (io_now_ms() >= end_ms)
            return false;
        (void)usleep(LOOK_EVERY_MS * 1000u);
    }
    return true;
}

/* ---- objects ---- */

static bool finish_write(struct apm2_call *call, uint64_t *ret_revision,
                         struct apm2_error_detail *ret_detail)
{
    bool has_succeeded = succeeds(call, ret_detail);

    if (has_succeeded && ret_revision != nullptr)
        *ret_revision = call->receipt.revision;
    apm2_call_close(&call);
    return has_succeeded;
}

bool apm2_objects_change(struct apm2_session *session, const struct apm2_transaction *transaction,
                         uint64_t *ret_revision, struct apm2_error_detail *ret_detail)
{
    return finish_write(call_change(session, transaction, CALL_BLOCKING, ret_detail), ret_revision,
                        ret_detail);
}

bool apm2_object_put(struct apm2_session *session, const struct apm2_change *change,
                     uint64_t if_revision, uint64_t *ret_revision,
                     struct apm2_error_detail *ret_detail)
{
    const struct apm2_expectation expectation = {.name = change->name, .revision = if_revision};
    const struct apm2_transaction transaction = {.size = sizeof(transaction),
                                                 .expectations = &expectation,
                                                 .n_expectations = if_revision != APM2_ANY_REVISION,
                                                 .changes = change,
                                                 .n_changes = 1};

    return apm2_objects_change(session, &transaction, ret_revision, ret_detail);
}

bool apm2_object_delete(struct apm2_session *session, const char *name, uint64_t if_revision,
                        struct apm2_error_detail *ret_detail)
{
    return apm2_object_put(session, &(struct apm2_change){.name = name, .is_delete = true},
                           if_revision, nullptr, ret_detail);
}

bool apm2_object_step(struct apm2_session *session, const struct apm2_step *step,
                      uint64_t *ret_revision, struct apm2_error_detail *ret_detail)
{
    return finish_write(call_step(session, step, CALL_BLOCKING, ret_detail), ret_revision,
                        ret_detail);
}

bool apm2_objects_list(struct apm2_session *session, const struct apm2_selection *selection,
                       struct apm2_objects **ret_objects, struct apm2_error_detail *ret_detail)
{
    struct apm2_call *call = call_list(session, selection, CALL_BLOCKING, ret_detail);
    bool has_succeeded = succeeds(call, ret_detail);

    if (has_succeeded) {
        *ret_objects = call->objects;
        call->objects = nullptr;
    }
    apm2_call_close(&call);
    return has_succeeded;
}

bool apm2_object_get(struct apm2_session *session, const char *name,
                     struct apm2_object **ret_object, struct apm2_error_detail *ret_detail)
{
    const struct apm2_selection selection = {
        .size = sizeof(selection), .name = name != nullptr ? name : "", .skips_revision = true};
    struct apm2_objects *objects = nullptr;

    if (!apm2_objects_list(session, &selection, &objects, ret_detail))
        return false;
    *ret_object = objects_take_only(objects);
    apm2_objects_free(&objects);
    return true;
}

/* ---- observations ---- */

bool apm2_observe_report(struct apm2_session *session, const struct apm2_report *report,
                         char **ret_json, struct apm2_error_detail *ret_detail)
{
    return finish(call_report(session, report, CALL_BLOCKING, ret_detail), ret_json, nullptr,
                  ret_detail);
}

static uint32_t report_one(struct apm2_session *session, struct apm2_observation item,
                           struct apm2_error_detail *ret_detail)
{
    const struct apm2_report report = {.size = sizeof(report), .items = &item, .n_items = 1};
    char *text = nullptr;

    if (!apm2_observe_report(session, &report, &text, ret_detail))
        return 0;
    json_t *result = json_loads(text, 0, nullptr);
    const uint32_t n_nodes = (uint32_t)json_u64(result, "nodes");
    json_decref(result);
    free(text);
    return n_nodes;
}

uint32_t apm2_observe_put(struct apm2_session *session, const char *id, const char *kind,
                          const char *json, struct apm2_error_detail *ret_detail)
{
    return report_one(session, (struct apm2_observation){.id = id, .kind = kind, .json = json},
                      ret_detail);
}

uint32_t apm2_observe_add(struct apm2_session *session, const char *id, const char *kind,
                          uint64_t amount, struct apm2_error_detail *ret_detail)
{
    return report_one(
        session,
        (struct apm2_observation){.op = APM2_OBSERVE_ADD, .id = id, .kind = kind, .amount = amount},
        ret_detail);
}

uint32_t apm2_observe_subtract(struct apm2_session *session, const char *id, const char *kind,
                               uint64_t amount, struct apm2_error_detail *ret_detail)
{
    const struct apm2_observation item = {
        .op = APM2_OBSERVE_SUBTRACT, .id = id, .kind = kind, .amount = amount};

    return report_one(session, item, ret_detail);
}

uint32_t apm2_observe_remove(struct apm2_session *session, const char *id, const char *kind,
                             struct apm2_error_detail *ret_detail)
{
    return report_one(session,
                      (struct apm2_observation){.op = APM2_OBSERVE_REMOVE, .id = id, .kind = kind},
                      ret_detail);
}

bool apm2_observe_cleanup(struct apm2_session *session, const struct apm2_cleanup *cleanup,
                          char **ret_json, struct apm2_error_detail *ret_detail)
{
    return finish(call_cleanup(session, cleanup, CALL_BLOCKING, ret_detail), ret_json, nullptr,
                  ret_detail);
}

bool apm2_observe_read(struct apm2_session *session, const struct apm2_observe_query *query,
                       char **ret_json, struct apm2_error_detail *ret_detail)
{
    return finish(call_observations(session, query, CALL_BLOCKING, ret_detail), ret_json, nullptr,
                  ret_detail);
}

bool apm2_observe_get(struct apm2_session *session, const char *id, const char *kind,
                      char **ret_json, struct apm2_error_detail *ret_detail)
{
    const struct apm2_observe_query query = {
        .size = sizeof(query), .what = APM2_OBSERVE_GET, .id = id, .kind = kind};

    return apm2_observe_read(session, &query, ret_json, ret_detail);
}

bool apm2_observe_file(struct apm2_session *session, const struct apm2_observe_query *query,
                       void **ret_bytes, size_t *ret_size, struct apm2_error_detail *ret_detail)
{
    struct apm2_observe_query of_file;
    struct buf bytes = {.max = APM2_FILE_BYTES_MAX};
    char *text = nullptr;

    call_copy_options(query, sizeof(of_file), &of_file);
    of_file.what = APM2_OBSERVE_FILE;
    if (!apm2_observe_read(session, &of_file, &text, ret_detail))
        return false;
    json_t *result = json_loads(text, 0, nullptr);
    (void)proof_base64_read(json_object_get(result, "base64"), &bytes);
    *ret_bytes = bytes.data != nullptr ? bytes.data : mem_new(1, 1);
    *ret_size = bytes.size;
    json_decref(result);
    free(text);
    return true;
}
