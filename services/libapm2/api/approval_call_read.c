/* Reads what an apm2_call_approval needs: definitions, names, and present or past requests. */
#include <stdio.h>

#include "common/platform/schema/policy_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/login.h"
#include "services/libapm2/api/approval_call.h"
#include "services/libapm2/confirm/listing.h"
#include "services/libapm2/confirm/quorum_read.h"
#include "common/pure/event/party.h"

constexpr unsigned AGAIN_MS = 250;
/* A name is not worth delaying a list of very many requesters. */
constexpr unsigned NAME_LOOKUPS_MAX = 64;

/* ---- definitions ---- */

void approval_ask_for(struct apm2_call *call, struct policy_version *version)
{
    json_t *args = json_pack("{s:s, s:b}", "namespace", approval_of(call)->task.space, "groups", 1);

    if (version != nullptr)
        (void)json_object_update_new(args, json_pack("{s:b, s:s, s:s}", "standing", 1, "resource",
                                                     version->row.prefix, "digest",
                                                     hash_to_text(&version->row.digest).text));
    approval_of(call)->asked = version;
    call->request = quorum_request(&call->task, "definitions", args);
}

static void take_definitions(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);
    const char *answer = call->request->answer;
    struct apm2_error_detail why;
    bool is_read = answer != nullptr &&
                   (approval->asked != nullptr
                        ? policy_version_learn(approval->asked, answer)
                        : policy_versions_read(&approval->versions, approval->task.space, answer));

    if (answer == nullptr)
        request_explain(call->request, &why);
    else if (!is_read)
        (void)apm2_fail(&why, APM_ERR_CORRUPT, "a definition cannot be read by this version");
    request_free(&call->request);
    approval->has_versions = true;
    if (!is_read)
        approval_fail(call, &why);
}

/* Names and the text of a proposal are left out if they cannot be read. */
static void take_extra(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);
    json_t *answer =
        call->request->answer != nullptr ? answer_read(call->request->answer) : nullptr;

    for (size_t i = 0; i < json_array_size(json_object_get(answer, "key_names")); i++)
        approval->has_moved_names |=
            json_object_get(json_array_get(json_object_get(answer, "key_names"), i),
                            "current_key") != nullptr;
    if (approval->names == nullptr)
        approval->names = policy_names_of(answer);
    else if (strcmp(call->request->verb, "key_names") == 0)
        (void)json_object_update_new(approval->names, policy_names_of(answer));
    else
        approval_version_in_turn(approval)->proposal =
            answer != nullptr ? json_incref(answer) : json_null();
    json_decref(answer);
    request_free(&call->request);
}

bool approval_has_extras(struct apm2_call *call, const struct policy_version *version)
{
    const struct approval_call *approval = approval_of(call);
    json_t *seq = json_object_get(json_object_get(version->standing, "proposal"), "seq");

    if (version->standing != nullptr && approval->names == nullptr)
        call->request = quorum_request(&call->task, "key_names",
                                       json_pack("{s:s}", "namespace", approval->task.space));
    else if (approval->task.verb == APM2_APPROVAL_POLICIES && seq != nullptr &&
             version->proposal == nullptr)
        call->request = quorum_request(&call->task, "event_get",
                                       json_pack("{s:s, s:O, s:b}", "namespace",
                                                 approval->task.space, "seq", seq, "by_number", 1));
    return call->request == nullptr;
}

/* ---- reading requests ---- */

/* False: the listing is under way, or the call has ended. */
static bool has_objects(struct apm2_call *call, const struct policy_version *newest,
                        uint64_t now_ms)
{
    struct approval_call *approval = approval_of(call);
    const struct apm2_selection selection = {
        .size = sizeof(selection),
        .name = approval->task.id,
        .prefix = approval->task.id == nullptr ? newest->row.prefix : nullptr};
    struct apm2_error_detail why;

    if (approval->objects != nullptr)
        return true;
    if (approval->listing == nullptr && now_ms < approval->again_ms) {
        task_at(&call->task, approval->again_ms);
        return false;
    }
    if (approval->listing == nullptr)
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
        approval_fail(call, &why);
    } else if (state == LISTING_TOO_FEW) {
        listing_free(&approval->listing);
        approval->again_ms = now_ms + AGAIN_MS;
        task_at(&call->task, approval->again_ms);
    }
    return false;
}

/* The objects below the prefix of a type that has left are not its own. */
static size_t count_present(const struct approval_call *approval,
                            const struct policy_version *version)
{
    return version->is_newest ? approval->objects->n : 0;
}

size_t approval_count_requests(const struct approval_call *approval,
                               const struct policy_version *version)
{
    return approval->history.n + count_present(approval, version);
}

struct approval_view approval_view_at(const struct approval_call *approval,
                                      struct approval_view view, size_t i)
{
    const struct approval_history *history = &approval->history;

    view.past = i < history->n ? &history->removed[i] : nullptr;
    view.object =
        view.past != nullptr ? view.past->object : approval->objects->list[i - history->n];
    view.voted = policy_versions_find(&approval->versions, view.newest, view.object->votes_version);
    view.names = approval->names;
    view.ballots = approval->ballots.all;
    view.seat_ballots = approval->ballots.of_seat;
    view.creators = approval->creators;
    view.parties = view.past != nullptr ? view.past->parties
                                        : json_object_get(approval->parties, view.object->name);
    return view;
}

void approval_drop_requests(struct approval_call *approval)
{
    apm2_objects_free(&approval->objects);
    approval_history_release(&approval->history);
    approval->n_looked_up = 0;
    approval->n_named = 0;
    json_decref(approval->parties);
    approval->parties = nullptr;
    approval->n_with_parties = 0;
}

static bool has_history(struct apm2_call *call, const struct policy_version *version,
                        uint64_t now_ms)
{
    struct approval_call *approval = approval_of(call);
    const struct apm2_approval_task *task = &approval->task;
    const struct history_search search = {&call->task,
                                          &approval->versions,
                                          version,
                                          task->id,
                                          approval->objects->revision,
                                          task->since_s != 0 ? UINT64_C(1000) * task->since_s
                                                             : APM2_FOREVER};
    struct apm2_error_detail why = {"", ""};

    if (!task->includes_history || (task->id != nullptr && count_present(approval, version) > 0))
        return true;
    if (approval_history_read(&approval->history, &search, &why)) {
        approval->is_pruned |= approval->history.is_pruned;
        return true;
    }
    if (why.error[0] == 0 && call_is_late(call, now_ms))
        (void)apm2_fail(
            &why, APM_ERR_TIMED_OUT,
            "the history of removed requests was not read in time; allow a longer timeout");
    if (why.error[0] != 0)
        approval_fail(call, &why);
    return false;
}

/* Votes under a version that is newer than the list make the call begin again. An older one that
 * the list lacks was dropped. */
static bool has_voters(struct apm2_call *call, const struct approval_view *of_type)
{
    struct approval_call *approval = approval_of(call);

    for (size_t i = 0; i < approval_count_requests(approval, of_type->newest); i++) {
        const uint64_t number = approval_view_at(approval, *of_type, i).object->votes_version;
        struct policy_version *voted =
            policy_versions_find(&approval->versions, of_type->newest, number);
        if (voted != nullptr ? voted->definition != nullptr : number < of_type->newest->row.version)
            continue;
        if (voted == nullptr) {
            approval->at = 0;
            approval_drop_requests(approval);
            (void)json_array_clear(json_object_get(approval->result, "approvals"));
        }
        approval_ask_for(call, voted);
        return false;
    }
    return true;
}

static bool is_shown(const struct approval_call *approval, const struct approval_view *view)
{
    return approval->task.id != nullptr || approval->task.includes_ended ||
           !approval_view_has_ended(view);
}

/* A requester without a given name may be a login. Logins came with the same rules as seats that
 * follow rotations. */
static bool has_login_names(struct apm2_call *call, const struct approval_view *of_type)
{
    struct approval_call *approval = approval_of(call);
    const size_t n = approval_count_requests(approval, of_type->newest);

    if (!policy_version_follows_rotations(of_type->newest))
        return true;
    json_t *keys = json_array();
    for (; approval->n_named < n && json_array_size(keys) < LOGIN_LOOKUPS_MAX;
         approval->n_named++) {
        const struct approval_view view = approval_view_at(approval, *of_type, approval->n_named);
        struct hash_text hex;
        hex_encode(view.object->creator, APM2_HASH_BYTES, hex.text);
        if (is_shown(approval, &view) && json_object_get(approval->names, hex.text) == nullptr)
            (void)json_array_append_new(keys, json_string(hex.text));
    }
    if (json_array_size(keys) > 0)
        call->request = quorum_request(
            &call->task, "key_names",
            json_pack("{s:s, s:O}", "namespace", approval->task.space, "logins", keys));
    json_decref(keys);
    return call->request == nullptr;
}

static bool has_parties(struct apm2_call *call, const struct approval_view *of_type)
{
    struct approval_call *approval = approval_of(call);
    const size_t n = count_present(approval, of_type->newest);

    if (!policy_version_follows_rotations(of_type->newest))
        return true;
    json_t *names = json_array();
    for (; approval->n_with_parties < n && json_array_size(names) < PARTY_LOOKUPS_MAX;
         approval->n_with_parties++) {
        const struct approval_view view =
            approval_view_at(approval, *of_type, approval->history.n + approval->n_with_parties);
        if (is_shown(approval, &view))
            (void)json_array_append_new(names, json_string(view.object->name));
    }
    if (json_array_size(names) > 0)
        call->request =
            quorum_request(&call->task, "creator",
                           json_pack("{s:s, s:O, s:b}", "namespace", approval->task.space,
                                     "resources", names, "parties", 1));
    approval->asks_for_parties = call->request != nullptr;
    json_decref(names);
    return call->request == nullptr;
}

static void take_parties(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);
    json_t *answer =
        call->request->answer != nullptr ? answer_read(call->request->answer) : nullptr;

    if (approval->parties == nullptr)
        approval->parties = json_object();
    (void)json_object_update(approval->parties, json_object_get(answer, "parties"));
    approval->asks_for_parties = false;
    json_decref(answer);
    request_free(&call->request);
}

static struct hash_text creator_in_turn(const struct approval_call *approval)
{
    struct hash_text hex;

    hex_encode(approval->objects->list[approval->n_looked_up]->creator, APM2_HASH_BYTES, hex.text);
    return hex;
}

/* Only the validators know whether a requester's key is a former one of the reader, or of a key
 * that has a name. */
static bool needs_creator(const struct approval_call *approval, const struct approval_view *view)
{
    if (!policy_version_follows_rotations(view->newest))
        return false;
    const struct hash_text creator = creator_in_turn(approval);
    if (json_object_get(approval->creators, creator.text) != nullptr)
        return false;
    if (approval->task.verb == APM2_APPROVAL_CANCEL || approval_view_may_be_own(view))
        return true;
    return is_shown(approval, view) && approval->has_moved_names &&
           json_object_get(approval->names, creator.text) == nullptr &&
           json_object_size(approval->creators) < NAME_LOOKUPS_MAX;
}

static bool has_creators(struct apm2_call *call, const struct approval_view *of_type)
{
    struct approval_call *approval = approval_of(call);

    for (; approval->n_looked_up < count_present(approval, of_type->newest);
         approval->n_looked_up++) {
        const struct approval_view view =
            approval_view_at(approval, *of_type, approval->history.n + approval->n_looked_up);
        if (!needs_creator(approval, &view))
            continue;
        call->request = quorum_request(&call->task, "creator",
                                       json_pack("{s:s, s:s}", "namespace", approval->task.space,
                                                 "resource", view.object->name));
        return false;
    }
    return true;
}

/* Without an answer, the request counts as another key's. */
static void take_creator(struct apm2_call *call)
{
    struct approval_call *approval = approval_of(call);
    json_t *answer =
        call->request->answer != nullptr ? answer_read(call->request->answer) : nullptr;

    if (json_is_string(json_object_get(answer, "creator")))
        (void)json_object_set(approval->creators, creator_in_turn(approval).text,
                              json_object_get(answer, "creator"));
    approval->n_looked_up++;
    json_decref(answer);
    request_free(&call->request);
}

bool approval_has_requests(struct apm2_call *call, const struct approval_view *of_type,
                           uint64_t now_ms)
{
    return has_objects(call, of_type->newest, now_ms) &&
           has_history(call, of_type->newest, now_ms) && has_voters(call, of_type) &&
           has_login_names(call, of_type) && has_parties(call, of_type) &&
           has_creators(call, of_type);
}

void approval_take_answer(struct apm2_call *call)
{
    if (strcmp(call->request->verb, "definitions") == 0)
        take_definitions(call);
    else if (approval_of(call)->asks_for_parties)
        take_parties(call);
    else if (strcmp(call->request->verb, "creator") == 0)
        take_creator(call);
    else
        take_extra(call);
}
