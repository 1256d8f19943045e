/* Registered types, and the events that take their steps. */
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/definition_json.h"
#include "services/gateway/native/grant.h"
#include "services/gateway/native/operations.h"

#define TAG "Types"

/* ---- steps ---- */

static void step(struct job *job)
{
    char *payload = json_dumps(json_object_get(job->input, "payload"), JSON_COMPACT);
    struct grant_name lease;
    bool has_lease = grant_name_find(job, job->input, &lease);
    const struct apm2_step options = {.size = sizeof(options),
                                      .event = job_text(job, "type"),
                                      .name = job_text(job, "object"),
                                      .payload = payload,
                                      .state = job_text(job, "state"),
                                      .ttl_ms = job_number(job, "ttl_ms", 0),
                                      .has_condition = job_has(job, "if_revision"),
                                      .if_revision = job_number(job, "if_revision", 0),
                                      .lease = has_lease ? lease.resource : nullptr,
                                      .lease_id = has_lease ? lease.id : nullptr,
                                      .timeout_ms = job->timeout_ms,
                                      .request_id = job->request_id};

    job_await(job, apm2_call_step(job->session, &options, &job->call, &job->why),
              job_pass_revision);
    free(payload);
}

static const struct shape step_input = OBJECT_OF(
    "Event", MUST_HAVE("type", shape_id, "The step's name in the type's definition."),
    MUST_HAVE("object", shape_name, "The object's name. Its prefix selects the type."),
    MAY_HAVE("payload", shape_any_object, "As the step's schema demands; {} by default."),
    MAY_HAVE("state", shape_id, "The state that it leads to, if the step has several."),
    MAY_HAVE("ttl_ms", shape_ttl, "That state lapses sooner than the type says."),
    MAY_HAVE("if_revision", shape_number, "Only if this is the object's revision."),
    MAY_HAVE("lease", shape_grant_name, "For a state that lapses with a lease: that lease."),
    MAY_HAVE_UNLESS("lease", "session", shape_session, "Or this session."));

const struct operation op_type_step = {
    .id = "submitEvent",
    .tag = TAG,
    .summary = "Submit an event of a registered type",
    .description = "A rejection names the field, or the state that the object is in.",
    .input = &step_input,
    .output = &shape_written,
    .has_payload = true,
    .run = step,
};

/* ---- definitions ---- */

static const struct shape shape_version = OBJECT_OF(
    "TypeVersion", MUST_HAVE("prefix", shape_text, "It governs the objects below this prefix."),
    MUST_HAVE("name", shape_text, "The type's name."),
    MUST_HAVE("version", shape_number, "Counts the versions of this prefix from 1."),
    MUST_HAVE("digest", shape_hash, "Of the definition."),
    MUST_HAVE("newest", shape_flag, "It is the version in force."),
    MAY_HAVE("retired", shape_flag, "This version has retired the type."),
    MUST_HAVE("registered_by", shape_hash, "The key that registered it."),
    MUST_HAVE("registered_ms", shape_number, "When it was registered."),
    MUST_HAVE("height", shape_number, "The block that registered it."),
    MUST_HAVE("seq", shape_number, "The record that registered it."),
    MUST_HAVE("size", shape_number, "Of the encoded definition, in bytes."),
    MAY_HAVE("definition", shape_any_object, "As `apm2 schema show` prints it. Not in lists."));

/* The type governs some names that begin with `prefix`. */
static bool concerns(const json_t *version, const char *prefix)
{
    const json_t *own = json_object_get(version, "prefix");
    size_t size = strlen(prefix);

    return json_is_string(own) &&
           strncmp(json_string_value(own), prefix,
                   size < json_string_length(own) ? size : json_string_length(own)) == 0;
}

static void on_listed(struct job *job, struct apm2_call *call)
{
    json_t *answer = job_json_of(job, call);
    if (answer == nullptr)
        return;
    json_t *versions = json_array();
    const json_t *all = json_object_get(answer, "definitions");

    for (size_t i = 0; i < json_array_size(all); i++)
        if (concerns(json_array_get(all, i), job_prefix(job)))
            (void)json_array_append(versions, json_array_get(all, i));
    job_answer(job, json_pack("{s:o}", "types", versions));
    json_decref(answer);
}

static void list(struct job *job)
{
    if (job_prefix(job) != nullptr)
        job_ask(job, "definitions", json_pack("{s:b}", "groups", 1), on_listed);
}

static const struct shape list_input = OBJECT_OF(
    nullptr, MAY_HAVE("prefix", shape_prefix, "Only types that govern names with this beginning."));
static const struct shape shape_versions = ARRAY_OF(shape_version, 0, 0);
static const struct shape list_output = OBJECT_OF(
    "Types", MUST_HAVE("types", shape_versions, "All versions that are kept, oldest first."));

const struct operation op_type_list = {
    .id = "listTypes",
    .tag = TAG,
    .summary = "List the registered types and their versions",
    .input = &list_input,
    .output = &list_output,
    .run = list,
};

/* nullptr: this program cannot read it. */
static json_t *definition_of_hex(const json_t *hex, struct error_detail *ret_detail)
{
    size_t size = json_string_length(hex) / 2;
    uint8_t *bytes = mem_new(1, size + 1);
    struct definition *definition = nullptr;
    json_t *json = nullptr;

    if (json_hex(hex, size, bytes) &&
        definition_of_bytes(span_of(bytes, size), &definition, ret_detail) == APM_OK) {
        json = definition_json(definition);
        definition_free(definition);
    }
    free(bytes);
    return json;
}

static void answer_version(struct job *job, json_t *version)
{
    struct error_detail detail = {"it is not hex"};
    json_t *definition = definition_of_hex(json_object_get(version, "definition"), &detail);

    if (definition == nullptr) {
        job_refuse(job, APM_ERR_PROGRAM_TOO_OLD, "this gateway cannot read the definition: %s",
                   detail.text);
        return;
    }
    (void)json_object_set_new(version, "definition", definition);
    job_answer(job, json_incref(version));
}

static void on_got(struct job *job, struct apm2_call *call)
{
    json_t *answer = job_json_of(job, call);
    if (answer == nullptr)
        return;
    json_t *version = json_array_get(json_object_get(answer, "definitions"), 0);

    if (version != nullptr && caller_grants_touch(job->grants, json_text(version, "prefix")))
        answer_version(job, version);
    else
        job_refuse(job, APM_ERR_NOT_FOUND, "no %s governs %s",
                   job_has(job, "digest") ? "version with this digest" : "type",
                   job_text(job, "object"));
    json_decref(answer);
}

/* No type's prefix is longer than a resource's name. */
static void get(struct job *job)
{
    job_ask(job, "definitions",
            json_pack("{s:s#, s:s*}", "resource", job_text(job, "object"),
                      (int)strnlen(job_text(job, "object"), EVENT_RESOURCE_MAX), "digest",
                      job_text(job, "digest")),
            on_got);
}

static const struct shape get_input = OBJECT_OF(
    nullptr, MUST_HAVE("object", shape_object_name, "An object's name, or the type's prefix."),
    MAY_HAVE("digest", shape_hash, "This version instead of the one in force."));

const struct operation op_type_get = {
    .id = "getType",
    .tag = TAG,
    .summary = "Show the definition that governs an object",
    .input = &get_input,
    .output = &shape_version,
    .run = get,
};
