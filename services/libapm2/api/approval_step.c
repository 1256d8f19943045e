#include "services/libapm2/api/approval_step.h"

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_input.h"
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/text.h"
#include "common/pure/event/outcome.h"
#include "common/pure/schema/value.h"
#include "services/libapm2/cluster/cluster.h"

static json_t *refuse(enum apm_err err, const char *text, struct apm2_error_detail *ret_detail)
{
    (void)apm2_fail(ret_detail, err, text);
    return nullptr;
}

/* Consumes the envelope. */
static json_t *step_of(const struct approval_view *view, uint32_t step, json_t *envelope)
{
    const struct span name = definition_step(view->newest->definition, step).name;

    return json_pack("{s:s%, s:s, s:o}", "type", (const char *)name.data, name.size, "namespace",
                     view->newest->row.space, "payload", envelope);
}

/* ---- asking ---- */

static enum apm_err name_request(const struct apm2_approval_task *task,
                                 const struct approval_view *view, const struct key *requester,
                                 json_t *envelope, struct error_detail *detail)
{
    const struct definition *definition = view->newest->definition;
    char step[DEFINITION_NAME_MAX + 1], name[APPROVAL_NAME_DIGITS + 1];
    struct buf value;

    if (strlen(view->newest->row.prefix) + APPROVAL_NAME_DIGITS > EVENT_RESOURCE_MAX)
        return explain(detail, APM_ERR_BAD_INPUT, "the policy's prefix leaves no room for an id");
    (void)snprintf(step, sizeof(step), "%.*s",
                   SCHEMA_NAME(definition_step(definition, view->policy->request).name));
    buf_init(&value, VALUE_BYTES_MAX);
    enum apm_err err = definition_payload_of_json(
        definition, step, json_object_get(envelope, "data"), &value, detail);
    const struct hash digest = approval_digest(requester, buf_span(&value));
    approval_name(&digest, log_text(task->request_id), name);
    (void)json_object_set_new(envelope, "resource",
                              json_sprintf("%s%s", view->newest->row.prefix, name));
    buf_release(&value);
    return err;
}

json_t *approval_step_to_ask(const struct apm2_approval_task *task,
                             const struct approval_view *view, const struct key *requester,
                             struct apm2_error_detail *ret_detail)
{
    struct error_detail detail = {""};
    json_t *data = nullptr;

    if (task->needs_use && view->policy->use == DEFINITION_UNKNOWN)
        return refuse(APM_ERR_NOT_FOUND,
                      "this policy does not have exactly one step that uses an approval",
                      ret_detail);
    enum apm_err err = json_input_parse(log_text(task->payload), JSON_INPUT_DENSE | JSON_INPUT_NUL,
                                        &data, &detail);
    if (err != APM_OK)
        return refuse(err, detail.text, ret_detail);
    json_t *envelope = json_pack("{s:o, s:i}", "data", data, "if_revision", 0);
    if (task->ttl_ms != 0)
        (void)json_object_set_new(envelope, "ttl_ms",
                                  json_integer((json_int_t)(task->ttl_ms < DEFINITION_LAPSE_MAX_MS
                                                                ? task->ttl_ms
                                                                : DEFINITION_LAPSE_MAX_MS)));
    err = name_request(task, view, requester, envelope, &detail);
    if (err == APM_OK)
        return step_of(view, view->policy->request, envelope);
    json_decref(envelope);
    return refuse(err, detail.text, ret_detail);
}

/* ---- steps on a request ---- */

bool approval_step_check_digest(const struct apm2_approval_task *task,
                                const struct apm2_object *object,
                                struct apm2_error_detail *ret_detail)
{
    const struct hash digest = approval_view_digest(object);
    struct hash meant;

    if (task->digest == nullptr ||
        (text_hex_read(task->digest, sizeof(meant.b), meant.b) && hash_eq(&meant, &digest)))
        return true;
    (void)apm2_fail(ret_detail, APM_ERR_REJECTED,
                    "the request has another digest than the one that was given");
    (void)snprintf(ret_detail->error, sizeof(ret_detail->error), "%s",
                   outcome_name(OUTCOME_REVISION_MISMATCH));
    return false;
}

static const char *const votes[APM2_APPROVAL_POLICIES + 1] = {[APM2_APPROVAL_APPROVE] = "yes",
                                                              [APM2_APPROVAL_DENY] = "no",
                                                              [APM2_APPROVAL_RETRACT] = "retract",
                                                              [APM2_APPROVAL_CANCEL] = "cancel"};

json_t *approval_step_on(const struct apm2_approval_task *task, const struct approval_view *view,
                         struct apm2_error_detail *ret_detail)
{
    const struct apm2_object *object = view->object;
    const struct hash digest = approval_view_digest(object);
    const struct hash of_value = hash_bytes(span_of(object->value, object->value_size));
    const char *vote = votes[task->verb];
    const bool is_vote = vote != nullptr, takes_back = task->verb >= APM2_APPROVAL_WITHDRAW;
    const uint32_t step = is_vote                           ? view->policy->vote
                          : task->verb == APM2_APPROVAL_USE ? view->policy->use
                                                            : view->policy->withdraw;

    if (step == DEFINITION_UNKNOWN)
        return refuse(APM_ERR_NOT_FOUND, "the type of this request has no step for that",
                      ret_detail);
    if (is_vote && takes_back && view->newest->standing == nullptr)
        return refuse(APM_ERR_REJECTED, RULES_MOVE_TEXT, ret_detail);
    if (task->digest == nullptr && !takes_back &&
        !approval_name_is_bound(log_text(object->name), &digest))
        return refuse(APM_ERR_BAD_INPUT,
                      "digest: needed, because this id does not determine its request", ret_detail);
    json_t *envelope = json_pack("{s:s, s:o}", "resource", object->name, "if_digest",
                                 json_of_hex(of_value.b, sizeof(of_value.b)));
    if (is_vote)
        (void)json_object_update_new(envelope,
                                     json_pack("{s:s, s:I, s:{s:s*}}", "vote", vote, "request",
                                               (json_int_t)object->request_revision, "data",
                                               "reason", task->reason));
    return step_of(view, step, envelope);
}
