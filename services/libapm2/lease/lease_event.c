#include "services/libapm2/lease/lease_event.h"

#include <stdlib.h>

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/confirm/quorum_read.h"

/* Consumes the payload, which is nullptr if a text in it was not UTF-8. */
static struct apm2_event *make(struct engine *engine, const char *space, enum event_type type,
                               json_t *payload, struct apm2_error_detail *ret_detail)
{
    json_t *json = json_pack("{s:s, s:s, s:o}", "type", event_info(type)->name, "namespace", space,
                             "payload", payload);
    char *text = json_dumps(json, JSON_COMPACT);
    struct apm2_event *event = nullptr;

    if (text != nullptr)
        (void)apm2_event_new(engine->cluster, text, strlen(text), &event, ret_detail);
    else
        (void)apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "a name is no UTF-8 text");
    free(text);
    json_decref(json);
    return event;
}

static bool is_resource(const char *name)
{
    size_t size = 0;

    while (name[size] > ' ' && name[size] <= '~')
        size++;
    return name[size] == 0 && size <= EVENT_RESOURCE_MAX;
}

bool lease_options_check(struct engine *engine, const struct apm2_lease_options *options,
                         struct apm2_error_detail *ret_detail)
{
    if (options->resource == nullptr || options->resource[0] == 0)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "the lease's resource has no name");
    if (!is_resource(options->resource))
        return apm2_fail(
            ret_detail, APM_ERR_BAD_INPUT,
            "a resource's name must be at most 256 printable ASCII characters, no blanks");
    json_t *payload =
        json_pack("{s:s, s:s, s:I}", "resource", options->resource, "holder", options->holder,
                  "ttl_ms", (json_int_t)min_u64(options->ttl_ms, INT64_MAX));
    struct apm2_event *event = make(engine, options->space, EVENT_LeaseIssued, payload, ret_detail);
    bool is_valid = event != nullptr;
    apm2_event_free(&event);
    return is_valid;
}

struct request *lease_submit_event(struct task *owner, enum event_type type,
                                   const struct lease_name *name, json_t *payload)
{
    return lease_submit_named(owner, type, name, payload, nullptr);
}

enum outcome lease_outcome_of(const struct apm2_receipt *receipt)
{
    if (receipt->fate == APM2_FATE_FINAL)
        return (enum outcome)receipt->code;
    return receipt->fate == APM2_FATE_EXPIRED ? OUTCOME_EXPIRED
                                              : refusal_in(&receipt->detail).outcome;
}

struct request *lease_submit_named(struct task *owner, enum event_type type,
                                   const struct lease_name *name, json_t *payload,
                                   const char *request_id)
{
    bool is_request = type == EVENT_LeaseIssued || type == EVENT_LeaseAwaited;
    struct apm2_error_detail why;

    MUST(json_object_set_new(payload, "resource", json_string(name->resource)) == 0);
    struct apm2_event *event = make(owner->engine, name->space, type, payload, &why);
    if (event == nullptr) /* genesis need not have every type in force */
        return request_refused(owner, &why);
    peer_table_note_lease_use(&owner->engine->panel->peers);
    return request_event(owner, event, request_id,
                         REQUEST_CONFIRMED | (is_request ? 0 : REQUEST_URGENT));
}

json_t *lease_id_payload(const struct lease_name *name)
{
    char id[2 * APM2_HASH_BYTES + 1];

    hex_encode(name->id, sizeof(name->id), id);
    return json_pack("{s:s}", "lease_id", id);
}

json_t *lease_question_args(const struct lease_name *name)
{
    return json_pack("{s:s, s:s}", "namespace", name->space, "resource", name->resource);
}

struct request *lease_ask_terms(struct task *owner, const struct lease_name *name,
                                bool may_be_stale)
{
    char key[2 * APM2_HASH_BYTES + 1];
    json_t *args = lease_question_args(name);

    hex_encode(apm2_key_public(&owner->engine->key.key), APM2_HASH_BYTES, key);
    (void)json_object_update_new(
        args, json_pack("{s:s, s:b, s:b}", "key", key, "terms", 1, "stale", may_be_stale));
    return quorum_request(owner, "lease_scope", args);
}

struct lease_terms lease_read_terms(const char *answer, const char *resource)
{
    json_t *body = answer != nullptr ? answer_read(answer) : nullptr;
    const json_t *bytes = json_object_get(body, "prefix_bytes");
    const json_t *may_renew = json_object_get(body, "may_renew");
    struct lease_terms terms = {
        .scope_bytes = strlen(resource),
        .ttl_max_ms = (uint64_t)json_integer_value(json_object_get(body, "lease_ttl_max_ms")),
    };

    if (json_is_integer(bytes) && (uint64_t)json_integer_value(bytes) < terms.scope_bytes)
        terms.scope_bytes = (uint64_t)json_integer_value(bytes);
    if (json_is_boolean(may_renew))
        terms.renewal = json_is_true(may_renew) ? RENEWAL_ALLOWED : RENEWAL_DENIED;
    json_decref(body);
    return terms;
}
