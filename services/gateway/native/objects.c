/* Objects: named values with revisions. */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/pure/base/limits.h"
#include "common/pure/object/object_fact.h"
#include "services/gateway/native/grant.h"
#include "services/gateway/native/operations.h"

#define TAG "Objects"
constexpr unsigned PAGE_VALUES_MAX = 256;
/* A page ends with the row that takes it beyond this. */
#define PAGE_BYTES (2u * MIB)

static const struct shape shape_object = OBJECT_OF(
    "Object", MUST_HAVE("name", shape_text, "Its name."),
    MUST_HAVE("revision", shape_number, "The revision of its last change."), OBJECT_DETAIL_MEMBERS);

/* ---- writing ---- */

struct draft {
    struct apm2_expectation expectations[APM2_LARGE_CHANGES_MAX];
    struct apm2_change changes[APM2_LARGE_CHANGES_MAX];
    struct grant_name leases[APM2_LARGE_CHANGES_MAX];
    uint8_t *decoded[APM2_LARGE_CHANGES_MAX];
    uint32_t n_expectations, n_changes;
};

static const char *text_in(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

static void expect(struct draft *draft, const json_t *object, const char *revision_member)
{
    const json_t *revision = json_object_get(object, revision_member);

    if (revision != nullptr)
        draft->expectations[draft->n_expectations++] = (struct apm2_expectation){
            text_in(object, "name"), (uint64_t)json_integer_value(revision)};
}

static void add_change(const struct job *job, struct draft *draft, const json_t *object,
                       bool is_delete)
{
    const uint32_t i = draft->n_changes++;
    struct apm2_change *change = &draft->changes[i];
    const char *text = text_in(object, "value"), *base64 = text_in(object, "value_base64");

    *change = (struct apm2_change){.name = text_in(object, "name"), .is_delete = is_delete};
    if (is_delete)
        return;
    if (base64 != nullptr) {
        change->value = draft->decoded[i] = shape_base64_decode(base64, &change->value_size);
    } else {
        change->value = text != nullptr ? text : "";
        change->value_size = strlen(change->value);
    }
    if (grant_name_find(job, object, &draft->leases[i])) {
        change->lease = draft->leases[i].resource;
        change->lease_id = draft->leases[i].id;
    }
}

static void submit(struct job *job, struct draft *draft)
{
    const struct apm2_transaction transaction = {.size = sizeof(transaction),
                                                 .expectations = draft->expectations,
                                                 .n_expectations = draft->n_expectations,
                                                 .changes = draft->changes,
                                                 .n_changes = draft->n_changes,
                                                 .timeout_ms = job->timeout_ms,
                                                 .request_id = job->request_id};

    job_await(job, apm2_call_change(job->session, &transaction, &job->call, &job->why),
              job_pass_revision);
    for (uint32_t i = 0; i < draft->n_changes; i++)
        free(draft->decoded[i]);
}

static void write_one(struct job *job, bool is_delete)
{
    struct draft draft = {.n_changes = 0};

    expect(&draft, job->input, "if_revision");
    add_change(job, &draft, job->input, is_delete);
    submit(job, &draft);
}

static void put(struct job *job)
{
    write_one(job, false);
}

static void delete_object(struct job *job)
{
    write_one(job, true);
}

static const struct shape shape_value = {
    .kind = SHAPE_TEXT, .form = &form_text, .example = "\"10.0.0.7:5432\""};

#define NAME_MEMBER MUST_HAVE("name", shape_object_name, "The object's name.")
#define CONDITION_MEMBER                                                                           \
    MAY_HAVE("if_revision", shape_number,                                                          \
             "Only if this is its revision; 0: only if it does not exist.")
#define VALUE_MEMBERS                                                                              \
    MAY_HAVE("value", shape_value, "Its value as text, of at most 1.5 MiB; empty by default."),    \
        MAY_HAVE_UNLESS("value", "value_base64", shape_base64, "Its value as any bytes."),         \
        MAY_HAVE("lease", shape_grant_name, "The object ends with this lease."),                   \
        MAY_HAVE_UNLESS("lease", "session", shape_session, "The object ends with this session.")

static const struct shape put_input =
    OBJECT_OF("PutObject", NAME_MEMBER, VALUE_MEMBERS, CONDITION_MEMBER);
static const struct shape delete_input = OBJECT_OF("DeleteObject", NAME_MEMBER, CONDITION_MEMBER);

const struct operation op_object_put = {
    .id = "putObject",
    .tag = TAG,
    .summary = "Create or replace an object",
    .description = "REVISION_MISMATCH means that `if_revision` does not hold.",
    .input = &put_input,
    .output = &shape_written,
    .run = put,
};

const struct operation op_object_delete = {
    .id = "deleteObject",
    .tag = TAG,
    .summary = "Delete an object",
    .description = "Without `if_revision`, it succeeds also if the object does not exist.",
    .input = &delete_input,
    .output = &shape_written,
    .run = delete_object,
};

static void change(struct job *job)
{
    const json_t *expectations = json_object_get(job->input, "expect");
    const json_t *changes = json_object_get(job->input, "changes");
    struct draft draft = {.n_changes = 0};

    for (size_t i = 0; i < json_array_size(expectations); i++)
        expect(&draft, json_array_get(expectations, i), "revision");
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *one = json_array_get(changes, i), *to_put = json_object_get(one, "put");
        add_change(job, &draft, to_put != nullptr ? to_put : json_object_get(one, "delete"),
                   to_put == nullptr);
    }
    submit(job, &draft);
}

static const struct shape shape_expectation =
    OBJECT_OF("Expectation", NAME_MEMBER,
              MUST_HAVE("revision", shape_number, "Its revision; 0: it does not exist."));
static const struct shape shape_put = OBJECT_OF("Put", NAME_MEMBER, VALUE_MEMBERS);
static const struct shape shape_delete = OBJECT_OF("Delete", NAME_MEMBER);
static const struct shape shape_change = {
    .kind = SHAPE_OBJECT,
    .title = "Change",
    .min = 1,
    .members = MEMBERS(MAY_HAVE("put", shape_put, "Create or replace this object."),
                       MAY_HAVE_UNLESS("put", "delete", shape_delete, "Or delete this one."))};
static const struct shape shape_expectations =
    ARRAY_OF(shape_expectation, 0, APM2_LARGE_CHANGES_MAX);
static const struct shape shape_changes = ARRAY_OF(shape_change, 0, APM2_LARGE_CHANGES_MAX);
static const struct shape change_input =
    OBJECT_OF("ChangeObjects", MAY_HAVE("expect", shape_expectations, "All of these have to hold."),
              MUST_HAVE("changes", shape_changes, "At most 1.75 MiB in all, each name once."));

const struct operation op_object_change = {
    .id = "changeObjects",
    .tag = TAG,
    .summary = "Change several objects at once",
    .description = "All changes take effect with one revision. If an expectation does not hold, "
                   "none does, and the error is REVISION_MISMATCH.",
    .input = &change_input,
    .output = &shape_written,
    .run = change,
};

/* ---- get ---- */

static void select_objects(struct job *job, struct apm2_selection selection, job_fn *then)
{
    selection.size = sizeof(selection);
    selection.timeout_ms = job->timeout_ms;
    job_await(job, apm2_call_list(job->session, &selection, &job->call, &job->why), then);
}

static void on_got(struct job *job, struct apm2_call *call)
{
    const struct apm2_objects *objects = apm2_call_objects(call);

    if (objects->n == 0) {
        job_refuse(job, APM_ERR_NOT_FOUND, "there is no object %s", job_text(job, "name"));
        return;
    }
    char *text = apm2_object_json(objects->list[0]);
    exchange_answer_bytes(job->exchange, 200, "application/json", log_text(text));
    free(text);
}

static void get(struct job *job)
{
    select_objects(job,
                   (struct apm2_selection){.name = job_text(job, "name"), .skips_revision = true},
                   on_got);
}

static const struct shape get_input = OBJECT_OF(nullptr, NAME_MEMBER);

const struct operation op_object_get = {
    .id = "getObject",
    .tag = TAG,
    .summary = "Read an object",
    .input = &get_input,
    .output = &shape_object,
    .run = get,
};

/* ---- list ---- */

/* Empty names stand for the beginning and the end of all names. */
struct object_page {
    char from[OBJECT_BOUND_MAX + 1], to[OBJECT_BOUND_MAX + 1];
    uint64_t n_skipped;
};

static const char *bound(const char *name)
{
    return name[0] != 0 ? name : nullptr;
}

static void answer_page(struct job *job, const struct apm2_objects *objects, uint64_t n_skipped)
{
    struct buf body;
    size_t n = 0, n_given = 0;

    buf_init(&body, EXCHANGE_ANSWER_BYTES_MAX);
    buf_text(&body, "{\"objects\":[");
    for (; n < objects->n && body.size < PAGE_BYTES; n++) {
        const char *state = objects->list[n]->state;
        if (job_has(job, "state") &&
            (state == nullptr || strcmp(state, job_text(job, "state")) != 0))
            continue;
        char *text = apm2_object_json(objects->list[n]);
        buf_printf(&body, "%s%s", n_given++ > 0 ? "," : "", text);
        free(text);
    }
    buf_printf(&body, "],\"count\":%llu,\"skipped\":%llu,\"revision\":%llu",
               (unsigned long long)(n_skipped + objects->count), (unsigned long long)n_skipped,
               (unsigned long long)objects->revision);
    if (n > 0 && n < objects->count) {
        buf_text(&body, ",\"next\":");
        buf_json_string(&body, log_text(objects->list[n - 1]->name));
    }
    buf_char(&body, '}');
    exchange_answer_bytes(job->exchange, 200, "application/json", buf_span(&body));
    buf_release(&body);
}

static void on_listed(struct job *job, struct apm2_call *call)
{
    const struct object_page *page = job->state;

    answer_page(job, apm2_call_objects(call), page->n_skipped);
}

static void list_page(struct job *job)
{
    const struct object_page *page = job->state;
    bool omits_values = job_flag(job, "names_only");
    uint64_t limit = job_number(job, "limit", PAGE_ROWS_DEFAULT);

    select_objects(job,
                   (struct apm2_selection){
                       .from = bound(page->from),
                       .to = bound(page->to),
                       .limit = omits_values || limit < PAGE_VALUES_MAX ? limit : PAGE_VALUES_MAX,
                       .omits_values = omits_values},
                   on_listed);
}

static void on_skipped_some(struct job *job, struct apm2_call *call)
{
    struct object_page *page = job->state;

    page->n_skipped = apm2_call_objects(call)->count;
    list_page(job);
}

static void on_skipped_all(struct job *job, struct apm2_call *call)
{
    const struct apm2_objects *all = apm2_call_objects(call);

    answer_page(job, &(struct apm2_objects){.revision = all->revision}, all->count);
}

static void list(struct job *job)
{
    struct object_page *page = job->state;
    const char *prefix = job_prefix(job), *after = job_text(job, "after");
    uint8_t end[OBJECT_NAME_MAX];

    if (prefix == nullptr)
        return;
    (void)span_to_text(object_prefix_end(log_text(prefix), end), page->to, sizeof(page->to));
    if (after == nullptr || after[0] == 0 || strcmp(after, prefix) < 0) {
        (void)snprintf(page->from, sizeof(page->from), "%s", prefix);
        list_page(job);
        return;
    }
    (void)snprintf(page->from, sizeof(page->from), "%s!", after); /* the very next name */
    bool is_beyond = page->to[0] != 0 && strcmp(page->from, page->to) >= 0;
    select_objects(job,
                   (struct apm2_selection){.from = bound(prefix),
                                           .to = is_beyond ? page->to : page->from,
                                           .only_counts = true},
                   is_beyond ? on_skipped_all : on_skipped_some);
}

static const struct shape list_input = OBJECT_OF(
    nullptr, MAY_HAVE("prefix", shape_object_prefix, "Only objects whose names begin with this."),
    PAGE_INPUT_MEMBERS,
    MAY_HAVE("state", shape_id,
             "Leaves objects in other states out of each page. A page may then be empty and still "
             "have `next`; `count` and `skipped` include them."),
    MAY_HAVE("names_only", shape_flag,
             "Leave out the values. With values, a page has at most 256 rows and about 2 MiB."));
static const struct shape shape_objects = ARRAY_OF(shape_object, 0, 0);
static const struct shape list_output = OBJECT_OF(
    "ObjectPage", MUST_HAVE("objects", shape_objects, "Ordered by name."), PAGE_OUTPUT_MEMBERS,
    MUST_HAVE("revision", shape_number, "The page has all changes up to this, and no later one."));

const struct operation op_object_list = {
    .id = "listObjects",
    .tag = TAG,
    .summary = "List objects",
    .input = &list_input,
    .output = &list_output,
    .run = list,
    .state_size = sizeof(struct object_page),
};
