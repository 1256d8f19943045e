/* Clients register two shipped types, and take their objects through their states. */
#include "common/platform/os/buf.h"
#include "common/platform/schema/definition_json.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/workloads/worker.h"
#include "common/platform/schema/definition_file.h"
#include "common/pure/base/hash.h"

static bool register_type(struct worker *worker, const char *name,
                          const struct definition_options *options)
{
    struct definition *definition = NULL;
    struct buf fields;

    MUST(definition_load(name, options, &definition, NULL) == APM_OK);
    buf_init(&fields, 64 * KIB);
    buf_text(&fields, phrase("'resource':'%s/','definition':'", name).text);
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
    struct apm2_object *object = NULL;

    if (worker_note(worker, "get", apm2_object_get(worker->session, name, &object, &worker->detail),
                    "") &&
        (object == NULL || object->revision != revision || strcmp(object->state, state) != 0))
        violation("linearizable", "%s is not %s at revision %" PRIu64, name, state, revision);
    free(object);
}

static bool define(struct worker *worker, const char *prefix, bool is_retired, struct hash *digest)
{
    json_t *json = json_pack("{s:s, s:b, s:{s:{s:s, s:{s:[{s:[s]}, {s:[s]}]}}}}", "type", "u",
                             "retired", is_retired, "steps", "u.Noted", "to", "none", "payload",
                             "oneOf", "required", "a", "required", "b");
    struct definition *definition = NULL;
    struct buf fields;

    MUST(definition_of_json(json, NULL, &definition, NULL) == APM_OK);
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
        {"WorkOpened", "{\"title\":\"paint\"}", "open", NULL},
        {"WorkCompleted", "{}", "completed", "STEP_WRONG_STATE"},
        {"WorkTransitioned", "{}", "claimed", NULL},
        {"WorkCompleted", "{\"summary\":\"red\"}", "completed", NULL},
    };
    const struct phrase name = phrase("work/%s", unique_name().text);

    if (!is_registered && !register_type(worker, "work", NULL))
        return;
    is_registered = true;
    for (size_t i = 0; i < N_ELEMENTS(course) && !worker->has_failed; i++) {
        const struct apm2_step step = {.size = sizeof(step),
                                       .event = course[i].event,
                                       .name = name.text,
                                       .payload = course[i].payload,
                                       .state = course[i].state,
                                       .timeout_ms = draw_timeout_ms()};
        const bool is_lawful = course[i].refusal == NULL;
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

/* ---- approvals: the administrator's key approves ---- */

#define APPROVER_PATH "/approver.pem"

static bool do_task(struct worker *worker, struct apm2_session *session,
                    struct apm2_approval_task task, const char *refusals)
{
    static const char *const verbs[] = {"get", "list",     "request", "approve", "deny",
                                        "use", "withdraw", "retract", "cancel",  "policies"};

    task.timeout_ms = draw_timeout_ms();
    return worker_await(
        worker, phrase("approval-%s", verbs[task.verb]).text,
        apm2_call_approval(session, &task, worker_next_call(worker), &worker->detail), refusals);
}

static bool vote(struct worker *worker, struct apm2_approval_task task, const char *refusals)
{
    char key[KIB] = "";

    (void)inode_read(disk_find(run.admin.host->disk, KEY_PATH), 0, key, sizeof(key) - 1);
    disk_put(this_host()->disk, APPROVER_PATH, key);
    struct apm2_session *approver = worker_open_session(APPROVER_PATH);
    const bool is_ok = do_task(worker, approver, task, refusals);
    apm2_call_close(&worker->call);
    apm2_session_close(&approver);
    return is_ok;
}

static void decide_and_use(struct worker *worker, const json_t *request, bool may_lapse)
{
    static const char too_late[] = "STEP_WRONG_STATE VOTE_TOO_LATE REVISION_MISMATCH";
    struct apm2_approval_task task = {.id = text_at(request, "id"),
                                      .digest = text_at(request, "digest")};
    uint32_t n_uses_left = !one_in(3);

    task.verb = n_uses_left > 0 ? APM2_APPROVAL_APPROVE : APM2_APPROVAL_DENY;
    if (!vote(worker, task, may_lapse ? too_late : ""))
        return;
    if (n_uses_left > 0 && !may_lapse && one_in(3)) {
        task.verb = one_in(2) ? APM2_APPROVAL_RETRACT : APM2_APPROVAL_CANCEL;
        if (!vote(worker, task, "REJECTED")) /* under rules 3 */
            return;
        n_uses_left = 0;
    }
    task.verb = APM2_APPROVAL_USE;
    while (do_task(worker, worker->session, task, may_lapse || n_uses_left == 0 ? too_late : ""))
        if (n_uses_left-- == 0)
            violation("at most once", "%s is used without an approval", task.id);
}

void step_approval(struct worker *worker)
{
    static bool is_registered;
    const struct definition_options options = {
        .approvers = &run.admin.key, .n_approvers = 1, .need = 1};
    const struct phrase payload = phrase("{'action':{'pay':'%s'}}", unique_name().text);
    const struct apm2_approval_task task = {.verb = APM2_APPROVAL_REQUEST,
                                            .policy = "adjudication",
                                            .payload = payload.text,
                                            .ttl_ms = one_in(3) ? draw(1000, 3000) : 0};

    if (!is_registered && !register_type(worker, "adjudication", &options))
        return;
    is_registered = true;
    if (!do_task(worker, worker->session, task, NO_ROOM))
        return;
    json_t *request = json_loads(apm2_call_json(worker->call), 0, NULL);
    const struct apm2_approval_task list = {.verb = APM2_APPROVAL_LIST, .includes_ended = true};
    if (!one_in(3))
        decide_and_use(worker, request, task.ttl_ms > 0);
    else if (do_task(worker, worker->session, list, "") &&
             strstr(apm2_call_json(worker->call), text_at(request, "id")) == NULL)
        violation("linearizable", "the list lacks the request %s", text_at(request, "id"));
    json_decref(request);
}
