#include "services/libapm2/api/object_standing.h"

#include "common/pure/base/hash.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/confirm/object_pages.h"
#include "services/libapm2/confirm/quorum_read.h"

static void ask_for(struct object_standing *standing, struct apm2_call *call,
                    struct policy_version *version)
{
    json_t *args =
        json_pack("{s:s, s:b}", "namespace", objects_namespace(standing->objects), "groups", 1);

    if (version != nullptr)
        (void)json_object_update_new(args, json_pack("{s:b, s:s, s:s}", "standing", 1, "resource",
                                                     version->row.prefix, "digest",
                                                     hash_to_text(&version->row.digest).text));
    standing->asked = version;
    call->request = quorum_request(&call->task, "definitions", args);
}

/* False: the call has failed. */
static bool take_answer(struct object_standing *standing, struct apm2_call *call)
{
    const char *answer = call->request->answer, *space = objects_namespace(standing->objects);
    const bool is_read =
        answer != nullptr &&
        (standing->asked != nullptr ? policy_version_learn(standing->asked, answer)
                                    : policy_versions_read(&standing->versions, space, answer));
    struct apm2_error_detail why;

    if (answer == nullptr)
        request_explain(call->request, &why);
    else if (!is_read)
        (void)apm2_fail(&why, APM_ERR_CORRUPT, "a definition cannot be read by this version");
    request_free(&call->request);
    standing->has_versions = true;
    if (!is_read)
        call_end(call, &why);
    return is_read;
}

static struct policy_version *newest_for(const struct policy_versions *versions, const char *name)
{
    for (size_t i = 0; i < versions->n; i++)
        if (versions->all[i].is_newest && policy_version_governs(&versions->all[i], name))
            return &versions->all[i];
    return nullptr;
}

/* False: it has asked for what it needs first. */
static bool judge_next(struct object_standing *standing, struct apm2_call *call)
{
    const struct apm2_object *object = standing->objects->list[standing->n_judged];

    if (object->state == nullptr || object->yes_votes == 0)
        return true;
    if (!standing->has_versions) {
        ask_for(standing, call, nullptr);
        return false;
    }
    struct policy_version *newest = newest_for(&standing->versions, object->name);
    if (newest == nullptr)
        return true;
    struct policy_version *voted =
        policy_versions_find(&standing->versions, newest, object->votes_version);
    if (newest->definition == nullptr || (voted != nullptr && voted->definition == nullptr)) {
        ask_for(standing, call, newest->definition == nullptr ? newest : voted);
        return false;
    }
    const struct approval_view view = {.object = object, .newest = newest, .voted = voted};
    struct span state;
    const uint64_t yes = approval_view_counting_yes(&view, &state);
    if (yes != object->yes_votes)
        objects_restate(standing->objects, standing->n_judged, state, yes);
    return true;
}

void object_standing_step(struct object_standing *standing, struct apm2_call *call)
{
    if (call->request != nullptr &&
        !(request_is_done(call->request) && take_answer(standing, call)))
        return;
    for (; standing->n_judged < standing->objects->n; standing->n_judged++)
        if (!judge_next(standing, call))
            return;
    call->objects = standing->objects;
    standing->objects = nullptr;
    call_end(call, nullptr);
}

void object_standing_release(struct object_standing *standing)
{
    apm2_objects_free(&standing->objects);
    policy_versions_release(&standing->versions);
}
