/* Observations: reports and reads that need no quorum. */
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "services/gateway/native/operations.h"
#include "services/libapm2/apm2_command.h"
#include "services/libapm2/apm2_observe.h"
#include "common/pure/base/limits.h"

#define TAG "Observations"

static const struct shape shape_copies = {.kind = SHAPE_NUMBER, .min = 1, .max = VALIDATORS_MAX};
static const struct shape shape_cursor = {
    .kind = SHAPE_TEXT, .min = 1, .max = 2048, .form = &form_word};
static const struct shape shape_page = {.kind = SHAPE_NUMBER, .min = 1, .max = 1000};
static const struct shape shape_hold = {.kind = SHAPE_NUMBER, .max = 10000};
static const struct shape shape_op = ONE_OF("put", "add", "remove", "subtract");
static const struct shape shape_amount = {
    .kind = SHAPE_NUMBER, .max = SHAPE_NUMBER_MAX, .is_signed = true};
static const struct shape shape_sum = {.kind = SHAPE_NUMBER};
static const struct shape shape_age = {.kind = SHAPE_NUMBER, .min = 1, .max = SHAPE_NUMBER_MAX};

#define ID_MEMBER MUST_HAVE("id", shape_object_name, "What was observed.")
#define KIND_TEXT                                                                                  \
    "Decides how values merge, as in Progress, counter:done, set:hosts or once:result."
#define COPIES_MEMBER                                                                              \
    MAY_HAVE("copies", shape_copies,                                                               \
             "Nodes that must store it, or agree. The default is f + 1, and n - f for removals.")
#define INSTANCE_MEMBER MAY_HAVE("instance", shape_id, "Whose running total a counter's value is.")
#define FILE_MEMBER                                                                                \
    MAY_HAVE("file_base64", shape_base64, "A file. `value` is then an object, or left out.")
#define AMOUNT_MEMBER                                                                              \
    MAY_HAVE("amount", shape_amount, "What is added. It may be negative. The default is 1.")
#define ONLY_KIND MAY_HAVE("kind", shape_id, "Only this kind.")
#define AFTER_MEMBER MAY_HAVE("after", shape_cursor, "The `next` of the page before.")
#define NEXT_MEMBER MAY_HAVE("next", shape_text, "There may be more: pass this as `after`.")
#define NODES_MEMBER MUST_HAVE("nodes", shape_number, "How many nodes the answer rests on.")

/* ---- writes ---- */

static const char *text_of(const json_t *item, const char *name)
{
    return json_string_value(json_object_get(item, name));
}

static void report(struct job *job, const json_t *list, const char *usual_op)
{
    const size_t n = list != nullptr ? json_array_size(list) : 1;
    struct apm2_observation *items = mem_new(n, sizeof(*items));
    struct held {
        char *json;
        uint8_t *file;
        size_t file_size;
    } *held = mem_new(n, sizeof(*held));

    for (size_t i = 0; i < n; i++) {
        const json_t *item = list != nullptr ? json_array_get(list, i) : job->input;
        const json_t *file = json_object_get(item, "file_base64");
        const char *op = text_of(item, "op") != nullptr ? text_of(item, "op") : usual_op;
        const json_t *given = json_object_get(item, "amount");
        const json_int_t amount = given != nullptr ? json_integer_value(given) : 1;
        held[i].json = json_dumps(json_object_get(item, "value"), JSON_COMPACT | JSON_ENCODE_ANY);
        if (file != nullptr)
            held[i].file = shape_base64_decode(json_string_value(file), &held[i].file_size);
        items[i] = (struct apm2_observation){.id = text_of(item, "id"),
                                             .kind = text_of(item, "kind"),
                                             .json = held[i].json,
                                             .amount = (uint64_t)amount,
                                             .file = held[i].file,
                                             .file_size = held[i].file_size};
        while (strcmp(shape_op.choices[items[i].op], op) != 0)
            items[i].op++;
        if (items[i].op == APM2_OBSERVE_ADD && amount < 0) {
            items[i].op = APM2_OBSERVE_SUBTRACT;
            items[i].amount = (uint64_t)-amount;
        }
    }
    const struct apm2_report whole = {.size = sizeof(whole),
                                      .items = items,
                                      .n_items = n,
                                      .instance = job_text(job, "instance"),
                                      .request_id = job->request_id,
                                      .copies = (uint32_t)job_number(job, "copies", 0),
                                      .timeout_ms = job->timeout_ms};
    job_await(job, apm2_call_report(job->session, &whole, &job->call, &job->why), job_pass_json);
    for (size_t i = 0; i < n; i++) {
        free(held[i].json);
        free(held[i].file);
    }
    free(held);
    free(items);
}

static void put(struct job *job)
{
    report(job, json_object_get(job->input, "items"), "put");
}

static void add(struct job *job)
{
    report(job, nullptr, "add");
}

static void remove_values(struct job *job)
{
    report(job, nullptr, "remove");
}

static const struct shape shape_reported = OBJECT_OF(
    "Reported", NODES_MEMBER, MUST_HAVE("time_ms", shape_number, "The report's stamp."),
    MUST_HAVE("feed", shape_hash, "A feed that carries it."),
    MUST_HAVE("seq", shape_number, "Its record there."),
    MUST_HAVE("late", shape_number, "Earlier writes of this key that came too late to count."),
    MAY_HAVE("newer", shape_number, "How many removals leave a value that was written meanwhile."));
static const struct shape put_input = OBJECT_OF(
    nullptr, ID_MEMBER, MUST_HAVE("kind", shape_id, KIND_TEXT),
    MAY_HAVE("value", shape_anything, "Any JSON."), FILE_MEMBER, INSTANCE_MEMBER, COPIES_MEMBER);
static const struct shape add_input =
    OBJECT_OF(nullptr, ID_MEMBER, MUST_HAVE("kind", shape_id, "Begins with counter:."),
              AMOUNT_MEMBER, COPIES_MEMBER);
static const struct shape remove_input =
    OBJECT_OF(nullptr, ID_MEMBER, MAY_HAVE("kind", shape_id, "Only this kind."),
              MAY_HAVE("value", shape_anything, "Only this member of a set."), COPIES_MEMBER);
static const struct shape shape_item = OBJECT_OF(
    "ReportItem", MAY_HAVE("op", shape_op, "The default is put."), ID_MEMBER,
    MAY_HAVE("kind", shape_id, KIND_TEXT),
    MAY_HAVE("value", shape_anything, "As for a put or a removal."), AMOUNT_MEMBER, FILE_MEMBER);
static const struct shape shape_items = ARRAY_OF(shape_item, 1, APM2_REPORT_ITEMS_MAX);
static const struct shape report_input = OBJECT_OF(
    nullptr, MUST_HAVE("items", shape_items, "In their order."), INSTANCE_MEMBER, COPIES_MEMBER);

#define WRITE(name, text, shape, function)                                                         \
    {.id = (name),                                                                                 \
     .tag = TAG,                                                                                   \
     .summary = (text),                                                                            \
     .input = &(shape),                                                                            \
     .output = &shape_reported,                                                                    \
     .has_payload = true,                                                                          \
     .run = (function)}
const struct operation op_observation_put =
    WRITE("putObservation", "Report a value or a file", put_input, put);
const struct operation op_observation_add =
    WRITE("addObservation", "Add to a counter", add_input, add);
const struct operation op_observation_remove =
    WRITE("removeObservation", "Remove the values of an id", remove_input, remove_values);
const struct operation op_observation_report =
    WRITE("reportObservations", "Make many writes under one signature", report_input, put);

/* ---- clean-up ---- */

static void clean_page(struct job *job)
{
    if ((json_text(job->input, "prefix")[0] != 0) == json_flag(job->input, "all")) {
        job_refuse_content(job, "give either a prefix that is not empty, or \"all\": true");
        return;
    }
    const char *prefix = job_prefix(job);
    if (prefix == nullptr)
        return;
    const struct apm2_cleanup cleanup = {.size = sizeof(cleanup),
                                         .prefix = prefix,
                                         .kind = job_text(job, "kind"),
                                         .older_than_ms = job_number(job, "older_than_ms", 0),
                                         .all = prefix[0] == 0,
                                         .dry_run = json_flag(job->input, "dry_run"),
                                         .after = job_text(job, "after"),
                                         .timeout_ms = job->timeout_ms};
    job_await(job, apm2_call_cleanup(job->session, &cleanup, &job->call, &job->why), job_pass_json);
}

static const struct shape cleanup_input = OBJECT_OF(
    nullptr, MAY_HAVE("prefix", shape_object_prefix, "Only ids that begin with this. Not empty."),
    MAY_HAVE("all", shape_flag, "In place of a prefix: all ids that the caller may use."),
    ONLY_KIND, MAY_HAVE("older_than_ms", shape_age, "Only values whose last write is older."),
    MAY_HAVE("dry_run", shape_flag, "Only list what would be removed."), AFTER_MEMBER);
static const struct shape shape_removed =
    OBJECT_OF("RemovedValue", MUST_HAVE("id", shape_text, "What was observed."),
              MUST_HAVE("kind", shape_text, "Its kind."));
static const struct shape shape_removed_list = ARRAY_OF(shape_removed, 0, 0);
static const struct shape cleanup_output = OBJECT_OF(
    "Cleaned", MUST_HAVE("values", shape_removed_list, "What this page has removed."),
    MUST_HAVE("listed", shape_number, "How many values it has looked at."),
    MUST_HAVE("undated", shape_number, "Always 0."),
    MAY_HAVE("newer", shape_number, "How many of `values` keep a write with a later timestamp."),
    NEXT_MEMBER);

const struct operation op_observation_cleanup = {
    .id = "cleanUpObservations",
    .tag = TAG,
    .summary = "Remove one page of values by prefix and age",
    .input = &cleanup_input,
    .output = &cleanup_output,
    .run = clean_page,
};

/* ---- reads ---- */

static void pass_found(struct job *job, struct apm2_call *call)
{
    json_t *answer = job_json_of(job, call);

    if (json_array_size(json_object_get(answer, "values")) > 0)
        job_pass_json(job, call);
    else if (answer != nullptr)
        job_refuse(job, APM_ERR_NOT_FOUND, "nobody has observed this id");
    json_decref(answer);
}

/* The caller's prefixes as a new array, in order and without those that lie within another. */
static json_t *list_prefixes(const struct caller_grants *grants)
{
    json_t *prefixes = json_array();

    for (const char *last = nullptr;;) {
        const char *least = nullptr;
        for (uint32_t i = 0; i < grants->n; i++) {
            const char *own = caller_grant_prefix(&grants->list[i]);
            if ((last == nullptr || strncmp(own, last, strlen(last)) > 0) &&
                (least == nullptr || strcmp(own, least) < 0))
                least = own;
        }
        if (least == nullptr)
            return prefixes;
        json_array_append_new(prefixes, json_string(least));
        last = least;
    }
}

static void read_as(struct job *job, enum apm2_observe_what what)
{
    const struct caller_grants *grants = job->grants;
    const bool has_id = job_has(job, "id");
    const char *prefix = nullptr;
    const bool spans = !has_id && json_text(job->input, "prefix")[0] == 0 &&
                       caller_grants_narrow(grants, "", &prefix) == PREFIX_SPANS;

    prefix = has_id || spans ? nullptr : job_prefix(job);
    if (!has_id && !spans && prefix == nullptr)
        return;
    const struct apm2_observe_query query = {
        .size = sizeof(query),
        .what = what,
        .id = job_text(job, "id"),
        .prefix = prefix,
        .kind = job_text(job, "kind"),
        .after = job_text(job, what == APM2_OBSERVE_WATCH ? "cursor" : "after"),
        .limit = (uint32_t)job_number(job, "limit", 0),
        .copies = (uint32_t)job_number(job, "copies", 0),
        .since_ms = job_number(job, "since_ms", 0),
        .wait_ms = job_number(job, "wait_ms", shape_hold.max / 2),
        .member = job_text(job, "member"),
        .complete = json_flag(job->input, "complete"),
        .flags = json_flag(job->input, "stale") ? APM2_OBSERVE_STALE : 0,
        .timeout_ms = what == APM2_OBSERVE_PROOF ? 0 : job->timeout_ms};
    json_t *prefixes = spans ? list_prefixes(grants) : nullptr;
    job_await(
        job,
        spans ? apm2_call_observations_within(job->session, &query, prefixes, &job->call, &job->why)
              : apm2_call_observations(job->session, &query, &job->call, &job->why),
        what == APM2_OBSERVE_GET ? pass_found : job_pass_json);
    json_decref(prefixes);
}

#define NAME_MEMBERS                                                                               \
    MUST_HAVE("namespace", shape_text, "Its namespace."),                                          \
        MUST_HAVE("kind", shape_text, KIND_TEXT),                                                  \
        MUST_HAVE("id", shape_text, "What was observed."),                                         \
        MUST_HAVE("rule", shape_text, "lww, set_union, g_counter, or manual for once:.")
#define SIDE_MEMBERS                                                                               \
    MAY_HAVE("value", shape_anything, "Of a set its members, and of a counter the sum."),          \
        MAY_HAVE("author", shape_text,                                                             \
                 "An actor's key, or a node's name. Empty for a shared sum."),                     \
        MAY_HAVE("time_ms", shape_number, "When the author stamped it.")
#define SELECTION_MEMBERS                                                                          \
    MAY_HAVE("prefix", shape_object_prefix, "Only ids that begin with this."),                     \
        MAY_HAVE("id", shape_object_name, "Only this id, in place of a prefix."), ONLY_KIND,       \
        MAY_HAVE("limit", shape_page, "The most items of a page.")

static const struct shape shape_side =
    OBJECT_OF("ObservedSide", SIDE_MEMBERS,
              MAY_HAVE("won", shape_flag, "In a conflict: this is the value now."));
static const struct shape shape_sides = ARRAY_OF(shape_side, 0, 0);
static const struct shape shape_value = OBJECT_OF(
    "Observation", NAME_MEMBERS, SIDE_MEMBERS,
    MAY_HAVE("updated_ms", shape_number, "Its last write."),
    MAY_HAVE("increases", shape_sum, "Of a counter that was lowered: all that was added."),
    MAY_HAVE("decreases", shape_sum, "Of a counter that was lowered: all that was subtracted."),
    MAY_HAVE("defects", shape_sides, "Of once: the other values that were reported."),
    MAY_HAVE("anchor", shape_number, "The anchor since which it is as shown, or 0."),
    MAY_HAVE("provisional", shape_flag, "Of once: no anchor has made it final yet."),
    MAY_HAVE("file", shape_any_object, "The sha256, size and time_ms of its newest file."),
    MAY_HAVE("partial", shape_flag, "These are only some members of a large set."),
    MAY_HAVE("removed", shape_flag, "In a watch: it has no value any more."));
static const struct shape shape_values = ARRAY_OF(shape_value, 0, 0);
static const struct shape shape_conflict =
    OBJECT_OF("Conflict", NAME_MEMBERS, MUST_HAVE("sides", shape_sides, "Oldest first."));
static const struct shape shape_conflicts = ARRAY_OF(shape_conflict, 0, 0);
static const struct shape shape_late = OBJECT_OF(
    "LateWrite", NAME_MEMBERS, SIDE_MEMBERS, MUST_HAVE("op", shape_op, "What it would have done."),
    MAY_HAVE("reason", shape_text,
             "horizon: it was cut off for too long. removed: it was stamped before a removal. "
             "unconfirmed: too few validators have accepted it so far. refused: a joint namespace "
             "has not accepted it."));
static const struct shape shape_lates = ARRAY_OF(shape_late, 0, 0);

static const struct shape shape_member = {.kind = SHAPE_TEXT, .form = &form_text};
static const struct shape id_input = OBJECT_OF(nullptr, ID_MEMBER, ONLY_KIND, COPIES_MEMBER);
static const struct shape proof_input = OBJECT_OF(
    nullptr, ID_MEMBER, ONLY_KIND,
    MAY_HAVE("member", shape_member, "Only this member of the set `kind`, as JSON."),
    MAY_HAVE("complete", shape_flag, "Spells out that a set or a counter is proven whole."),
    MAY_HAVE("stale", shape_flag, "Prove the anchored value although newer writes wait."));
static const struct shape list_input =
    OBJECT_OF(nullptr, SELECTION_MEMBERS, AFTER_MEMBER, COPIES_MEMBER);
static const struct shape late_input = OBJECT_OF(nullptr, SELECTION_MEMBERS, AFTER_MEMBER);
static const struct shape conflicts_input =
    OBJECT_OF(nullptr, SELECTION_MEMBERS, AFTER_MEMBER,
              MAY_HAVE("since_ms", shape_number, "Only from this Unix time on."));
static const struct shape watch_input = OBJECT_OF(
    nullptr, SELECTION_MEMBERS,
    MAY_HAVE("cursor", shape_cursor, "That of the last answer, from any gateway."),
    MAY_HAVE("wait_ms", shape_hold, "How long to wait for a change. The default is 5000."));

static const struct shape list_output =
    OBJECT_OF("Observations", MUST_HAVE("values", shape_values, "By id and kind."), NEXT_MEMBER,
              NODES_MEMBER);
static const struct shape watch_output = OBJECT_OF(
    "ObservationChanges", MUST_HAVE("values", shape_values, "Listed, changed or removed."),
    MUST_HAVE("cursor", shape_text, "For the next request."),
    MUST_HAVE("reset", shape_flag, "The list begins here. What it does not name is gone."),
    MUST_HAVE("listing", shape_flag, "The list goes on in the next answer."), NODES_MEMBER);
static const struct shape conflicts_output =
    OBJECT_OF("Conflicts", MUST_HAVE("conflicts", shape_conflicts, "By id and kind."), NEXT_MEMBER,
              NODES_MEMBER);
static const struct shape late_output = OBJECT_OF(
    "LateWrites", MUST_HAVE("late", shape_lates, "By id and kind."), NEXT_MEMBER, NODES_MEMBER);
static const struct shape file_output = OBJECT_OF(
    "ObservedFile", MUST_HAVE("sha256", shape_hash, "The content has been checked against it."),
    MUST_HAVE("size", shape_number, "In bytes."), MUST_HAVE("base64", shape_text, "The content."),
    NODES_MEMBER);

#define READ(verb, what, name, text, in, out)                                                      \
    static void read_##verb(struct job *job)                                                       \
    {                                                                                              \
        read_as(job, APM2_OBSERVE_##what);                                                         \
    }                                                                                              \
    const struct operation op_observation_##verb = {.id = (name),                                  \
                                                    .tag = TAG,                                    \
                                                    .summary = (text),                             \
                                                    .input = &(in),                                \
                                                    .output = &(out),                              \
                                                    .run = read_##verb}
READ(get, GET, "getObservation", "Read the values of one id", id_input, list_output);
READ(list, LIST, "listObservations", "List values", list_input, list_output);
READ(watch, WATCH, "watchObservations", "List values, or wait for their changes", watch_input,
     watch_output);
READ(conflicts, CONFLICTS, "listConflicts", "List values that lost to a concurrent one",
     conflicts_input, conflicts_output);
READ(late, LATE, "listLateWrites", "List writes that came too late to count", late_input,
     late_output);
READ(file, FILE, "getObservedFile", "Read the newest file of an id", id_input, file_output);
READ(proof, PROOF, "proveObservation", "Prove the anchored values of an id", proof_input,
     shape_any_object);
