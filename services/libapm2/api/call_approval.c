/* apm2_call_approval: reads the namespace's types, then the request, and then sends a step.
 *
 * `advance` does the first thing that is still missing. Whenever it needs a definition, it asks for
 * that and begins again with the answer. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"
#include "services/libapm2/api/approval_step.h"
#include "services/libapm2/cluster/build_objects.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/confirm/listing.h"
#include "services/libapm2/watch/subscription.h"
#include "services/libapm2/confirm/quorum_read.h"
#include "common/platform/json/json_show.h"
#include "services/libapm2/api/approval_ballots.h"
#include "common/platform/schema/policy_json.h"

#define TIMEOUT_MS 30000u
#define AGAIN_MS 250u
/* The step has taken effect by then, and the caller may have to act on it. */
#define NUMBER_MS 2000u

struct approval {
    struct apm2_approval_task task; /* its texts are in `texts` */
    char *texts[8];
    size_t n_texts;

    struct policy_versions versions;
    bool has_versions;
    struct policy_version *asked; /* whose definition the call's request is for; NULL: the list */
    size_t at;                    /* the version whose requests are being read */
    bool has_policy;              /* one of those before it was meant */
    struct listing *listing;
    json_t *names; /* NULL: they have not been read */
    struct approval_ballots ballots;
    struct apm2_objects *objects;
    uint64_t again_ms;

    bool has_written;
    uint64_t revision;     /* of the write; 0: it is not known */
    json_t *result;        /* the list so far, or the approval as it was last seen */
    uint64_t number_by_ms; /* 0: the call's request is not for the number of the write's record */
};

static const char *keep(struct approval *approval, const char *text)
{
    MUST(approval->n_texts < N_ELEMENTS(approval->texts));
    return text != NULL ? (approval->texts[approval->n_texts++] = mem_strdup(text)) : NULL;
}

static struct approval *approval_of(const struct apm2_call *call)
{
    return call->state;
}

static bool is_list(const struct apm2_approval_task *task)
{
    return task->verb == APM2_APPROVAL_LIST || task->verb == APM2_APPROVAL_POLICIES;
}

static void stop(struct apm2_call *call)
{
    struct approval *approval = approval_of(call);

    for (size_t i = 0; i < approval->n_texts; i++)
        free(approval->texts[i]);
    policy_versions_release(&approval->versions);
    listing_free(&approval->listing);
    apm2_objects_free(&approval->objects);
    approval_ballots_release(&approval->ballots);
    json_decref(approval->names);
    json_decref(approval->result);
}

/* ---- ends ---- */

/* A revision is a token plus one, and only a token from before all recoveries is its record's
 * number. */
static bool needs_number(const struct approval *approval)
{
    return approval->revision > SUBSCRIPTION_FAR;
}

static void end_with_result(struct apm2_call *call)
{
    struct approval *approval = approval_of(call);

    request_free(&call->request); /* so that the call keeps the write's receipt */
    if (approval->revision != 0 && !needs_number(approval))
        (void)json_object_set_new(approval->result, "seq",
                                  json_integer((json_int_t)approval->revision - 1));
    call->json = json_show(approval->result, JSON_COMPACT);
    MUST(call->json != NULL);
    call_end(call, NULL);
}

static void succeed(struct apm2_call *call)
{
    struct approval *approval = approval_of(call);

    if (!needs_number(approval)) {
        end_with_result(call);
        return;
    }
    json_t *args = json_pack("{s:s, s:I}", "namespace", approval->task.space, "token",
                             (json_int_t)approval->revision - 1);
    call->request = quorum_request(&call->task, "event_get", args);
    approval->number_by_ms = io_now_ms() + NUMBER_MS + engine_allowance_ms(call->task.engine);
    task_at(&call->task, approval->number_by_ms);
}

/* Without an answer in time, the result has no "seq". */
static void await_number(struct apm2_call *call, uint64_t now_ms)
{
    struct approval *approval = approval_of(call);
    const bool is_done = request_is_done(call->request);

    if (!is_done && now_ms < approval->number_by_ms) {
        task_at(&call->task, approval->number_by_ms);
        return;
    }
    json_t *record = is_done && call->request->answer != NULL
                         ? json_loads(call->request->answer, JSON_ALLOW_NUL, NULL)
                         : NULL;
    if (json_is_integer(json_object_get(record, "seq")))
        (void)json_object_set(approval->result, "seq", json_object_get(record, "seq"));
    json_decref(record);
    end_with_result(call);
}

/* Once the step has taken effect, a failed read must not say otherwise. */
static void fail(struct apm2_call *call, const struct apm2_error_detail *why)
{
    struct apm2_error_detail undecided;

    if (!approval_of(call)->has_written) {
        call_end(call, why);
    } else if (approval_of(call)->result != NULL) {
        end_with_result(call);
    } else {
        (void)apm2_fail(&undecided, APM_ERR_UNDECIDED,
                        "the request was made, but has ended already or cannot be read");
        call_end(call, &undecided);
    }
}

static void fail_absent(struct apm2_call *call)
{
    const struct apm2_approval_task *task = &approval_of(call)->task;
    struct apm2_error_detail why;
    char text[sizeof(why.text)];

    (void)snprintf(text, sizeof(text), "there is no %s %.200s in %.64s",
                   task->id != NULL ? "request" : "policy",
                   task->id != NULL ? task->id : task->policy, task->space);
    (void)apm2_fail(&why, APM_ERR_NOT_FOUND, text);
    fail(call, &why);
}

/* ---- definitions ---- */

static void ask_for(struct apm2_call *call, struct policy_version *version)
{
    json_t *args = json_pack("{s:s}", "namespace", approval_of(call)->task.space);

    if (version != NULL)
        (void)json_object_update_new(args, json_pack("{s:b, s:s, s:s}", "standing", 1, "resource",
                                                     version->row.prefix, "digest",
                                                     hash_to_text(&version->row.digest).text));
    approval_of(call)->asked = version;
    call->request = quorum_request(&call->task, "definitions", args);
}

static void take_answer(struct apm2_call *call)
{
    struct approval *approval = approval_of(call);
    const char *answer = call->request->answer;
    struct apm2_error_detail why;
    bool is_read = answer != NULL &&
                   (approval->asked != NULL
                        ? policy_version_learn(approval->asked, answer)
                        : policy_versions_read(&approval->versions, approval->task.space, answer));

    if (answer == NULL)
        request_explain(call->request, &why);
    else if (!is_read)
        (void)apm2_fail(&why, APM_ERR_CORRUPT, "a definition cannot be read by this version");
    request_free(&call->request);
    approval->has_versions = true;
    if (!is_read)
        fail(call, &why);
}

/* Names and the text of a proposal are left out if they cannot be read. */
static void take_extra(struct apm2_call *call)
{
    struct approval *approval = approval_of(call);
    json_t *answer = call->request->answer != NULL ? answer_read(call->request->answer) : NULL;

    if (approval->names == NULL)
        approval->names = policy_names_of(answer);
    else
        approval->versions.all[approval->at].proposal =
            answer != NULL ? json_incref(answer) : json_null();
    json_decref(answer);
    request_free(&call->request);
}

/* False: a question is under way. */
static bool has_extras(struct apm2_call *call, const struct policy_version *version)
{
    const struct approval *approval = approval_of(call);
    json_t *seq = json_object_get(json_object_get(version->standing, "proposal"), "seq");

    if (version->standing != NULL && approval->names == NULL)
        call->request = quorum_request(&call->task, "key_names",
                                       json_pack("{s:s}", "namespace", approval->task.space));
    else if (approval->task.verb == APM2_APPROVAL_POLICIES && seq != NULL &&
             version->proposal == NULL)
        call->request =
            quorum_request(&call->task, "event_get",
                           json_pack("{s:s, s:O}", "namespace", approval->task.space, "seq", seq));
    return call->request == NULL;
}

/* ---- writing ---- */

/* Consumes the step. If that is NULL, `why` says why. */
static void send_step(struct apm2_call *call, json_t *step, struct apm2_error_detail *why)
{
    struct approval *approval = approval_of(call);
    const struct apm2_approval_task *task = &approval->task;
    struct apm2_cluster *cluster = call->task.engine->cluster;
    const bool is_named = task->verb != APM2_APPROVAL_REQUEST && task->request_id != NULL;
    struct apm2_event *event = NULL;

    if (step != NULL && apm2_cluster_learn_type(cluster, task->space,
                                                approval->versions.all[approval->at].answer, why))
        event = step_event(cluster, step, why);
    if (event != NULL && task->id == NULL)
        approval->task.id =
            keep(approval,
                 json_string_value(json_object_get(json_object_get(step, "payload"), "resource")));
    json_decref(step);
    if (event == NULL) {
        fail(call, why);
        return;
    }
    call->request =
        request_event(&call->task, event, is_named ? task->request_id : NULL, REQUEST_CONFIRMED);
}

/* A request that exists already is the same one, as its name shows. */
static void take_outcome(struct apm2_call *call)
{
    struct approval *approval = approval_of(call);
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
    apm2_objects_free(&approval->objects);
    if (verb != APM2_APPROVAL_USE && verb != APM2_APPROVAL_WITHDRAW)
        return;
    if (approval->revision != 0)
        (void)json_object_set_new(approval->result, "revision",
                                  json_integer((json_int_t)approval->revision));
    succeed(call);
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
    later.object = &object;
    json_t *json = approval_view_json(&later);
    (void)json_object_del(json, "lapses_ms");
    return json;
}

/* ---- reading requests ---- */

/* False: the listing is under way, or the call has ended. */
static bool has_objects(struct apm2_call *call, const struct policy_version *newest,
                        uint64_t now_ms)
{
    struct approval *approval = approval_of(call);
    const struct apm2_selection selection = {
        .size = sizeof(selection),
        .name = approval->task.id,
        .prefix = approval->task.id == NULL ? newest->row.prefix : NULL};
    struct apm2_error_detail why;

    if (approval->objects != NULL)
        return true;
    if (approval->listing == NULL && now_ms < approval->again_ms) {
        task_at(&call->task, approval->again_ms);
        return false;
    }
    if (approval->listing == NULL)
        approval->listing =
            listing_start(&call->task, &(struct listing_plan){.space = approval->task.space,
                                                              .objects = &selection});
    const enum listing_state state = listing_state(approval->listing);
    if (state == LISTING_DONE) {
        approval->objects = listing_take_objects(approval->listing);
        listing_free(&approval->listing);
        return true;
    }
    if (state == LISTING_REFUSED || call_is_late(call, now_ms)) {
        listing_explain(approval->listing, &why);
        fail(call, &why);
    } else if (state == LISTING_TOO_FEW) {
        listing_free(&approval->listing);
        approval->again_ms = now_ms + AGAIN_MS;
        task_at(&call->task, approval->again_ms);
    }
    return false;
}

/* False: a question is under way. Votes under a version that is newer than the list make the call
 * begin again. */
static bool has_voters(struct apm2_call *call, const struct policy_version *newest)
{
    struct approval *approval = approval_of(call);

    for (size_t i = 0; i < approval->objects->n; i++) {
        const uint64_t number = approval->objects->list[i]->votes_version;
        struct policy_version *voted = policy_versions_find(&approval->versions, newest, number);
        if (number == 0 || (voted != NULL && voted->definition != NULL))
            continue;
        if (voted == NULL) {
            approval->at = 0;
            apm2_objects_free(&approval->objects);
            (void)json_array_clear(json_object_get(approval->result, "approvals"));
        }
        ask_for(call, voted);
        return false;
    }
    return true;
}

static struct approval_view view_of(const struct approval *approval, struct approval_view view,
                                    size_t i)
{
    view.object = approval->objects->list[i];
    view.voted = policy_versions_find(&approval->versions, view.newest, view.object->votes_version);
    view.names = approval->names;
    view.ballots = approval->ballots.all;
    return view;
}

static void add_to_list(struct approval *approval, const struct approval_view *of_type)
{
    for (size_t i = 0; i < approval->objects->n; i++) {
        const struct approval_view view = view_of(approval, *of_type, i);
        if (approval->task.includes_ended || !approval_view_has_ended(&view))
            (void)json_array_append_new(json_object_get(approval->result, "approvals"),
                                        approval_view_json(&view));
    }
    apm2_objects_free(&approval->objects);
}

static void act_on_one(struct apm2_call *call, const struct approval_view *of_type)
{
    struct approval *approval = approval_of(call);
    const struct apm2_approval_task *task = &approval->task;
    struct apm2_error_detail why;

    if (approval->objects->n == 0) {
        fail_absent(call);
        return;
    }
    const struct apm2_object *object = approval->objects->list[0];
    if ((task->verb == APM2_APPROVAL_GET || approval->has_written) && object->votes_version != 0 &&
        !approval_ballots_read(&approval->ballots, &call->task, task->space, object,
                               call->deadline_ms))
        return;
    if (task->verb == APM2_APPROVAL_CANCEL && of_type->policy->withdraw != DEFINITION_UNKNOWN &&
        memcmp(of_type->reader->b, object->creator, sizeof(object->creator)) == 0)
        approval->task.verb = APM2_APPROVAL_WITHDRAW;
    const struct approval_view view = view_of(approval, *of_type, 0);
    const struct hash digest = approval_view_digest(view.object);
    if (!approval_step_check_digest(task, view.object, &why)) {
        fail(call, &why);
        return;
    }
    if (task->verb == APM2_APPROVAL_REQUEST && !approval_name_is_bound(task->id, &digest)) {
        (void)apm2_fail(&why, APM_ERR_REJECTED,
                        "another key has taken this request's id; choose another request id");
        call_end(call, &why);
        return;
    }
    json_decref(approval->result);
    approval->result = foresee(&view, task->verb);
    if (approval->has_written || task->verb == APM2_APPROVAL_GET)
        succeed(call);
    else
        send_step(call, approval_step_on(task, &view, &why), &why);
}

/* ---- the course of the call ---- */

static bool is_meant(const struct apm2_approval_task *task, const struct policy_version *version)
{
    if (task->id != NULL)
        return policy_version_governs(version, task->id);
    return task->policy != NULL ? policy_version_is_named(version, task->policy)
                                : version->is_newest;
}

/* True: this version is dealt with, and the next may follow. */
static bool visit(struct apm2_call *call, struct policy_version *version, uint64_t now_ms)
{
    struct approval *approval = approval_of(call);
    const struct apm2_approval_task *task = &approval->task;
    struct approval_policy policy;
    const struct approval_view view = {.newest = version,
                                       .policy = &policy,
                                       .reader = &call->task.engine->key.key.pair.public_key};
    struct apm2_error_detail why;

    if (version->definition == NULL) {
        ask_for(call, version);
        return false;
    }
    if (!has_extras(call, version))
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
    if (!has_objects(call, version, now_ms) || !has_voters(call, version))
        return false;
    if (task->verb != APM2_APPROVAL_LIST) {
        act_on_one(call, &view);
        return false;
    }
    add_to_list(approval, &view);
    return true;
}

static void go_on(struct apm2_call *call, uint64_t now_ms)
{
    struct approval *approval = approval_of(call);

    if (!approval->has_versions) {
        ask_for(call, NULL);
        return;
    }
    for (; approval->at < approval->versions.n; approval->at++) {
        struct policy_version *version = &approval->versions.all[approval->at];
        if (is_meant(&approval->task, version) && !visit(call, version, now_ms))
            return;
    }
    if (is_list(&approval->task) && (approval->has_policy || approval->task.policy == NULL))
        succeed(call);
    else
        fail_absent(call);
}

static void advance(struct apm2_call *call, uint64_t now_ms)
{
    struct apm2_error_detail why;

    if (approval_of(call)->number_by_ms != 0)
        await_number(call, now_ms);
    else if (request_is_done(call->request) && call->request->verb != NULL)
        (strcmp(call->request->verb, "definitions") == 0 ? take_answer : take_extra)(call);
    else if (request_is_done(call->request))
        take_outcome(call);
    if (!call->is_done && call->request == NULL)
        go_on(call, now_ms);
    if (!call->is_done && call_is_late(call, now_ms) && approval_of(call)->has_written) {
        (void)apm2_fail(&why, APM_ERR_TIMED_OUT, NULL);
        fail(call, &why);
    }
}

static const struct call_kind kind = {
    .state_size = sizeof(struct approval), .step = advance, .stop = stop};

/* ---- starting ---- */

static bool check(const struct apm2_approval_task *task, const char *space,
                  struct apm2_error_detail *ret_detail)
{
    const bool is_request = task->verb == APM2_APPROVAL_REQUEST;
    const bool has_id = !is_request && !is_list(task);

    if (!space_name_check(space, ret_detail) ||
        (has_id &&
         !object_name_check(task->id, EVENT_RESOURCE_MAX, "a request's id", ret_detail)) ||
        ((is_request || (!has_id && task->policy != NULL)) &&
         !object_name_check(task->policy, EVENT_RESOURCE_MAX, "a policy's name", ret_detail)))
        return false;
    if (is_request && task->payload == NULL)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a request needs a payload");
    if (task->reason != NULL && !utf8_is_valid(log_text(task->reason)))
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "reason: must be UTF-8");
    return task->request_id == NULL || task->request_id[0] != 0 ||
           apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a request id is not empty");
}

static void approval_init(struct approval *approval, const struct apm2_approval_task *task,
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
    own->id = is_request || is_list(task) ? NULL : keep(approval, task->id);
    own->payload = keep(approval, task->payload);
    own->request_id =
        keep(approval, task->request_id == NULL && is_request ? salt.text : task->request_id);
    own->reason = keep(approval, task->reason);
    own->digest = keep(approval, task->digest);
    if (is_list(task))
        approval->result =
            json_pack("{s:[]}", task->verb == APM2_APPROVAL_LIST ? "approvals" : "policies");
}

bool apm2_call_approval(struct apm2_session *session, const struct apm2_approval_task *task,
                        struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    struct apm2_call *call = NULL;

    if (!session_enter(session, ret_detail))
        return false;
    const char *space = task->space != NULL ? task->space : session->space;
    if (check(task, space, ret_detail)) {
        call = call_new(session, CALL_PUBLIC, &kind,
                        task->timeout_ms != 0 ? task->timeout_ms : TIMEOUT_MS);
        approval_init(call->state, task, space);
    }
    engine_unlock(session->engine);
    return call_hand_out(call, ret_call);
}
