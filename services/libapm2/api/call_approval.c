/* apm2_call_approval: reads the namespace's types, then the request, and then sends a step.
 *
 * `advance` does the first thing that is still missing. Whenever it needs a definition, it asks for
 * that and begins again with the answer. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"
#include "services/libapm2/api/approval_call.h"
#include "services/libapm2/cluster/build_objects.h"
#include "services/libapm2/confirm/listing.h"

constexpr unsigned TIMEOUT_MS = 30000;

static_assert(sizeof(void *) != 8 || sizeof(struct apm2_approval_task) == 96,
              "its size is released");

static const char *keep(struct approval_call *approval, const char *text)
{
    MUST(approval->n_texts < N_ELEMENTS(approval->texts));
    return text != nullptr ? (approval->texts[approval->n_texts++] = mem_strdup(text)) : nullptr;
}

static bool is_list(const struct apm2_approval_task *task)
{
    return task->verb == APM2_APPROVAL_LIST || task->verb == APM2_APPROVAL_POLICIES;
}

static void release_facts(struct approval_call *approval)
{
    policy_versions_release(&approval->versions);
    listing_free(&approval->listing);
    approval_drop_requests(approval);
    approval_ballots_release(&approval->ballots);
    json_decref(approval->names);
    json_decref(approval->creators);
    json_decref(approval->result);
}

void approval_begin_again(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);

    request_free(&call->request);
    release_facts(approval);
    memset(&approval->versions, 0, sizeof(*approval) - offsetof(struct approval_call, versions));
    approval->creators = json_object();
}

static void stop(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);

    for (size_t i = 0; i < approval->n_texts; i++)
        free(approval->texts[i]);
    approval_wait_release(&approval->wait);
    release_facts(approval);
}

/* ---- writing ---- */

/* Consumes the step. If that is nullptr, `why` says why. */
static void send_step(struct apm2_call *call, json_t *step, struct apm2_error_detail *why)
{
    struct approval_call *approval = approval_of(call);
    const struct apm2_approval_task *task = &approval->task;
    struct apm2_cluster *cluster = call->task.engine->cluster;
    const bool is_named = task->verb != APM2_APPROVAL_REQUEST && task->request_id != nullptr;
    struct apm2_event *event = nullptr;

    if (step != nullptr && apm2_cluster_learn_type(cluster, task->space,
                                                   approval_version_in_turn(approval)->answer, why))
        event = step_event(cluster, step, why);
    if (event != nullptr && task->id == nullptr)
        approval->task.id =
            keep(approval,
                 json_string_value(json_object_get(json_object_get(step, "payload"), "resource")));
    json_decref(step);
    if (event == nullptr) {
        approval_fail(call, why);
        return;
    }
    call->request =
        request_event(&call->task, event, is_named ? task->request_id : nullptr, REQUEST_CONFIRMED);
}

/* A request that exists already is the same one, as its name shows. */
static void take_outcome(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);
    struct request *request = call->request;
    const enum apm2_approval_verb verb = approval->task.verb;
    struct apm2_error_detail why;

    approval->has_written =
        request_had(request, OUTCOME_APPLIED) ||
        (verb == APM2_APPROVAL_REQUEST && request_had(request, OUTCOME_STEP_WRONG_STATE));
    if (!approval->has_written) {
        request_explain_as_outcome(request, &why);
        call_end(call, &why);
        return;
    }
    approval->revision = request_had(request, OUTCOME_APPLIED) ? request->receipt.revision : 0;
    call->receipt = request->receipt;
    request_free(&call->request);
    approval_drop_requests(approval);
    if (verb != APM2_APPROVAL_USE && verb != APM2_APPROVAL_WITHDRAW)
        return;
    if (approval->revision != 0)
        (void)json_object_set_new(approval->result, "revision",
                                  json_integer((json_int_t)approval->revision));
    approval_succeed(call);
}

/* What a use or a withdrawal leads to is known, so nobody has to wait for another read. */
static json_t *foresee(const struct approval_view *view, enum apm2_approval_verb verb)
{
    const struct definition *definition = view->newest->definition;
    const uint32_t step = verb == APM2_APPROVAL_USE        ? view->policy->use
                          : verb == APM2_APPROVAL_WITHDRAW ? view->policy->withdraw
                                                           : DEFINITION_UNKNOWN;
    const uint32_t target =
        step != DEFINITION_UNKNOWN ? definition_step(definition, step).only_target : step;
    char state[DEFINITION_STATE_NAME_MAX + 1];
    struct apm2_object object = *view->object;
    struct approval_view later = *view;

    if (target == DEFINITION_UNKNOWN)
        return approval_view_json(view);
    (void)snprintf(state, sizeof(state), "%.*s",
                   SCHEMA_NAME(definition_state(definition, target).name));
    object.state = state;
    object.yes_votes = approval_view_counting_yes(view, &(struct span){nullptr, 0});
    later.object = &object;
    json_t *json = approval_view_json(&later);
    (void)json_object_del(json, "lapses_ms");
    return json;
}

/* ---- acting on what was read ---- */

static void add_to_list(struct approval_call *approval, const struct approval_view *of_type)
{
    for (size_t i = 0; i < approval_count_requests(approval, of_type->newest); i++) {
        const struct approval_view view = approval_view_at(approval, *of_type, i);
        if (approval->task.includes_ended || !approval_view_has_ended(&view))
            (void)json_array_append_new(json_object_get(approval->result, "approvals"),
                                        approval_view_json(&view));
    }
    if (approval->is_pruned)
        (void)json_object_set_new(approval->result, "history_pruned", json_true());
}

/* An id can be used again after its removal, and then means the last request that had it. */
static void act_on_one(struct apm2_call *call, const struct approval_view *of_type)
{
    struct approval_call *approval = approval_of(call);
    const struct apm2_approval_task *task = &approval->task;
    struct apm2_error_detail why;
    const size_t last = approval_count_requests(approval, of_type->newest) - 1;
    const struct apm2_object *object = approval_view_at(approval, *of_type, last).object;

    if ((task->verb == APM2_APPROVAL_GET || approval->has_written) && object->votes_version != 0 &&
        !approval_ballots_read(&approval->ballots, &call->task, task->space, object,
                               call->deadline_ms))
        return;
    const struct approval_view view = approval_view_at(approval, *of_type, last);
    if (task->verb == APM2_APPROVAL_CANCEL && of_type->policy->withdraw != DEFINITION_UNKNOWN &&
        approval_view_is_own(&view))
        approval->task.verb = APM2_APPROVAL_WITHDRAW;
    const struct hash digest = approval_view_digest(view.object);
    if (!approval_step_check_digest(task, view.object, &why)) {
        approval_fail(call, &why);
        return;
    }
    if (task->verb == APM2_APPROVAL_REQUEST &&
        !approval_name_is_bound(log_text(task->id), &digest)) {
        (void)apm2_fail(&why, APM_ERR_REJECTED,
                        "another key has taken this request's id; choose another request id");
        call_end(call, &why);
        return;
    }
    json_decref(approval->result);
    approval->result = foresee(&view, task->verb);
    if (approval->has_written || task->verb == APM2_APPROVAL_GET)
        approval_succeed(call);
    else
        send_step(call, approval_step_on(task, &view, &why), &why);
}

/* ---- the course of the call ---- */

static bool is_meant(const struct apm2_approval_task *task, const struct policy_version *version)
{
    if (!version->is_newest && !(version->row.is_retired && task->includes_history))
        return false;
    if (task->id != nullptr)
        return policy_version_governs(version, task->id);
    return task->policy == nullptr || policy_version_is_named(version, task->policy);
}

/* True: this version is dealt with, and the next may follow. */
static bool visit(struct apm2_call *call, struct policy_version *version, uint64_t now_ms)
{
    struct approval_call *approval = approval_of(call);
    const struct apm2_approval_task *task = &approval->task;
    struct approval_policy policy;
    const struct approval_view view = {.newest = version,
                                       .policy = &policy,
                                       .reader = &call->task.engine->key.key.pair.public_key};
    struct apm2_error_detail why;

    if (version->definition == nullptr) {
        approval_ask_for(call, version);
        return false;
    }
    if (!approval_has_extras(call, version))
        return false;
    if (task->verb == APM2_APPROVAL_POLICIES &&
        definition_approvers(version->definition).need > 0) {
        (void)json_array_append_new(json_object_get(approval->result, "policies"),
                                    policy_version_json(version, approval->names, io_wall_ms()));
        approval->has_policy = true;
        return true;
    }
    if (!approval_policy_of(version->definition, &policy))
        return true;
    approval->has_policy = true;
    if (task->verb == APM2_APPROVAL_REQUEST && !approval->has_written) {

        send_step(call, approval_step_to_ask(task, &view, view.reader, &why), &why);
        return false;
    }
    if (!approval_has_requests(call, &view, now_ms))
        return false;
    if (task->verb == APM2_APPROVAL_LIST) {
        add_to_list(approval, &view);
    } else if (approval_count_requests(approval, version) > 0) {
        act_on_one(call, &view);
        return false;
    }
    approval_drop_requests(approval);
    return true;
}

static void go_on(struct apm2_call *call, uint64_t now_ms)
{
    struct approval_call *approval = approval_of(call);

    if (!approval->has_versions) {
        approval_ask_for(call, nullptr);
        return;
    }
    for (; approval->at < approval->versions.n; approval->at++) {
        struct policy_version *version = approval_version_in_turn(approval);
        if (is_meant(&approval->task, version) && !visit(call, version, now_ms))
            return;
    }
    if (is_list(&approval->task) && (approval->has_policy || approval->task.policy == nullptr))
        approval_succeed(call);
    else
        approval_fail_absent(call);
}

static void advance(struct apm2_call *call, uint64_t now_ms)
{
    struct apm2_error_detail why;

    if (approval_wait_rests(call, now_ms))
        return;
    if (approval_of(call)->number_by_ms != 0)
        approval_await_number(call, now_ms);
    else if (request_is_done(call->request) && call->request->verb != nullptr)
        approval_take_answer(call);
    else if (request_is_done(call->request))
        take_outcome(call);
    if (!call->is_done && call->request == nullptr && !approval_of(call)->wait.is_resting)
        go_on(call, now_ms);
    if (!call->is_done && call_is_late(call, now_ms) && approval_of(call)->has_written) {
        (void)apm2_fail(&why, APM_ERR_TIMED_OUT, nullptr);
        approval_fail(call, &why);
    }
}

static const struct call_kind kind = {
    .state_size = sizeof(struct approval_call), .step = advance, .stop = stop};

static void explain_undecided(struct apm2_call *, struct apm2_error_detail *ret_detail)
{
    (void)apm2_fail(ret_detail, APM_ERR_TIMED_OUT,
                    "the request was not decided in time, and stays open");
}

static const struct call_kind waiting_kind = {.state_size = sizeof(struct approval_call),
                                              .step = advance,
                                              .explain = explain_undecided,
                                              .stop = stop};

/* ---- starting ---- */

static bool check(const struct apm2_approval_task *task, const char *space,
                  struct apm2_error_detail *ret_detail)
{
    const bool is_request = task->verb == APM2_APPROVAL_REQUEST;
    const bool has_id = !is_request && !is_list(task);

    if (!space_name_check(space, ret_detail) ||
        (has_id &&
         !object_name_check(task->id, EVENT_RESOURCE_MAX, "a request's id", ret_detail)) ||
        ((is_request || (!has_id && task->policy != nullptr)) &&
         !object_name_check(task->policy, EVENT_RESOURCE_MAX, "a policy's name", ret_detail)))
        return false;
    if (is_request && task->payload == nullptr)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a request needs a payload");
    if (task->reason != nullptr && !utf8_is_valid(log_text(task->reason)))
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "reason: must be UTF-8");
    return task->request_id == nullptr || task->request_id[0] != 0 ||
           apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a request id is not empty");
}

static void approval_init(struct approval_call *approval, const struct apm2_approval_task *task,
                          const char *space)
{
    struct apm2_approval_task *own = &approval->task;
    const bool is_request = task->verb == APM2_APPROVAL_REQUEST;
    struct hash random;

    io_random(random.b, sizeof(random.b));
    const struct hash_text salt = hash_to_text(&random);
    *own = *task;
    own->space = keep(approval, space);
    own->policy = keep(approval, task->policy);
    own->id = is_request || is_list(task) ? nullptr : keep(approval, task->id);
    own->payload = keep(approval, task->payload);
    own->request_id =
        keep(approval, task->request_id == nullptr && is_request ? salt.text : task->request_id);
    own->reason = keep(approval, task->reason);
    own->digest = keep(approval, task->digest);
    if (task->verb != APM2_APPROVAL_LIST)
        own->includes_history = task->verb == APM2_APPROVAL_GET;
    own->includes_ended |= own->includes_history;
    approval->creators = json_object();
    if (is_list(task))
        approval->result =
            json_pack("{s:[]}", task->verb == APM2_APPROVAL_LIST ? "approvals" : "policies");
}

static struct apm2_call *start(struct apm2_session *session, const struct apm2_approval_task *task,
                               const struct call_kind *of_kind,
                               struct apm2_error_detail *ret_detail)
{
    struct apm2_call *call = nullptr;

    if (!session_enter(session, ret_detail))
        return nullptr;
    const char *space = task->space != nullptr ? task->space : session->space;
    if (check(task, space, ret_detail)) {
        call = call_new(session, CALL_PUBLIC, of_kind,
                        task->timeout_ms != 0 ? task->timeout_ms : TIMEOUT_MS);
        approval_init(call->state, task, space);
        approval_of(call)->wait.is_wanted = of_kind == &waiting_kind;
    }
    engine_unlock(session->engine);
    return call;
}

bool apm2_call_approval(struct apm2_session *session, const struct apm2_approval_task *task,
                        struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(start(session, task, &kind, ret_detail), ret_call);
}

bool apm2_call_approval_wait(struct apm2_session *session, const struct apm2_approval_task *task,
                             struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    MUST(task->verb == APM2_APPROVAL_GET);
    return call_hand_out(start(session, task, &waiting_kind, ret_detail), ret_call);
}
