/* Clients register types, and take their objects through their states. */
#include "common/platform/os/buf.h"
#include "common/platform/schema/definition_json.h"
#include "tests/whole/workloads/worker.h"
#include "common/platform/schema/definition_file.h"
#include "common/pure/base/hash.h"

bool register_type(struct worker *worker, const char *name, const char *prefix,
                   const struct definition_options *options)
{
    struct definition *definition = nullptr;
    struct buf fields;

    MUST(definition_load(name, options, &definition, nullptr) == APM_OK);
    buf_init(&fields, 64 * KIB);
    buf_text(&fields, phrase("'resource':'%s','definition':'", prefix).text);
    buf_hex(&fields, definition_bytes(definition));
    buf_char(&fields, '"');
    const bool is_ok = worker_apply(worker, "SchemaRegistered", buf_str(&fields), NO_ROOM);
    buf_release(&fields);
    definition_free(definition);
    return is_ok;
}

static void expect_state(struct worker *worker, const char *name, const char *state,
                         uint64_t revision)
{
    const struct model_object *object = model_object(history_model(), KERNEL, span_of_text(name));

    if (object == nullptr || object->fact.revision != revision ||
        !span_eq(object->fact.typed.state, span_of_text(state)))
        violation("true answers", "%s is not %s at revision %" PRIu64, name, state, revision);
    (void)read_object(worker, name);
}

static bool define(struct worker *worker, const char *prefix, bool is_retired, struct hash *digest)
{
    json_t *json = json_pack("{s:s, s:b, s:{s:{s:s, s:{s:[{s:[s]}, {s:[s]}]}}}}", "type", "u",
                             "retired", is_retired, "steps", "u.Noted", "to", "none", "payload",
                             "oneOf", "required", "a", "required", "b");
    struct definition *definition = nullptr;
    struct buf fields;

    MUST(definition_of_json(json, nullptr, &definition, nullptr) == APM_OK);
    buf_init(&fields, KIB);
    if (is_retired)
        buf_text(&fields, phrase("'replaces':'%s',", hash_to_text(digest).text).text);
    buf_text(&fields, phrase("'resource':'%s','definition':'", prefix).text);
    buf_hex(&fields, definition_bytes(definition));
    buf_char(&fields, '"');
    *digest = definition_digest(definition_bytes(definition));
    json_decref(json);
    definition_free(definition);
    const bool is_ok = worker_apply(worker, "SchemaDefined", buf_str(&fields),
                                    "UNKNOWN_TYPE REJECTED SCHEMA_FULL " NO_ROOM);
    buf_release(&fields);
    return is_ok;
}

/* A type with a union is registered, used and retired. Rules 3 refuse the first of these. */
static void step_short_lived_type(struct worker *worker)
{
    const struct phrase prefix = phrase("u/%s/", unique_name().text);
    const struct apm2_step step = {.size = sizeof(step),
                                   .event = "u.Noted",
                                   .name = prefix.text,
                                   .payload = "{\"a\":1}",
                                   .timeout_ms = draw_timeout_ms()};
    struct hash digest;
    uint64_t revision;

    if (define(worker, prefix.text, false, &digest) &&
        worker_note(worker, step.event,
                    apm2_object_step(worker->session, &step, &revision, &worker->detail),
                    NO_ROOM) &&
        define(worker, prefix.text, true, &digest) &&
        worker_note(worker, step.event,
                    apm2_object_step(worker->session, &step, &revision, &worker->detail),
                    "UNKNOWN_TYPE NOT_FOUND"))
        violation("true answers", "the retired type of %s takes a step", prefix.text);
}

void step_work_item(struct worker *worker)
{
    static bool is_registered;
    static const struct {
        const char *event, *payload, *state, *refusal;
    } course[] = {
        {"WorkOpened", "{\"title\":\"paint\"}", "open", nullptr},
        {"WorkCompleted", "{}", "completed", "STEP_WRONG_STATE"},
        {"WorkTransitioned", "{}", "claimed", nullptr},
        {"WorkCompleted", "{\"summary\":\"red\"}", "completed", nullptr},
    };
    const struct phrase name = phrase("work/%s", unique_name().text);

    if (!is_registered && !register_type(worker, "work", "work/", nullptr))
        return;
    is_registered = true;
    for (size_t i = 0; i < N_ELEMENTS(course) && !worker->has_failed; i++) {
        const struct apm2_step step = {.size = sizeof(step),
                                       .event = course[i].event,
                                       .name = name.text,
                                       .payload = course[i].payload,
                                       .state = course[i].state,
                                       .timeout_ms = draw_timeout_ms()};
        const bool is_lawful = course[i].refusal == nullptr;
        uint64_t revision = 0;
        const bool is_ok =
            worker_note(worker, step.event,
                        apm2_object_step(worker->session, &step, &revision, &worker->detail),
                        is_lawful ? NO_ROOM : course[i].refusal);
        if (is_ok && !is_lawful)
            violation("true answers", "%s skips a state", name.text);
        if (is_ok)
            expect_state(worker, name.text, step.state, revision);
        else if (is_lawful)
            return;
    }
    if (!worker->has_failed)
        (void)worker_apply(worker, "WorkOpened",
                           phrase("'resource':'%s-b','data':{'title':'dry'}", name.text).text,
                           NO_ROOM);
    if (!worker->has_failed && one_in(4))
        step_short_lived_type(worker);
}
