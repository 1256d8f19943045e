#include <inttypes.h>

#include "tests/whole/checkers/answers.h"
#include "tests/whole/run/run.h"

/* Correct clocks differ by less. */
constexpr unsigned SKEW_MS = 500;

static const struct {
    const char *name, *key;
} subjects[] = {
    [OF_LEASE] = {"leases", "resource"},      [OF_CAPABILITY] = {"capabilities", "id"},
    [OF_ACTOR] = {"actors", "key"},           [OF_OBJECT] = {"objects", "name"},
    [OF_READ_OBJECT] = {"objects", "name"},   [OF_PROVEN_OBJECT] = {"proven objects", "name"},
    [OF_APPROVAL] = {"approvals", "id"},      [OF_NAMESPACE] = {"namespaces", "name"},
    [OF_PARAMETERS] = {"parameters", nullptr}};

const char *subject_name(enum subject subject)
{
    return subjects[subject].name;
}

struct view view_new(struct selection of)
{
    return (struct view){.of = of, .rows = json_object()};
}

void view_add(struct view *view, const char *name, json_t *row)
{
    if (json_object_get(view->rows, name) != nullptr)
        violation("linearizable", "a list has %s twice", name);
    (void)json_object_set_new(view->rows, name, row);
}

static struct span text_or_none(const char *text)
{
    return text != nullptr ? span_of_text(text) : NO_NAME;
}

static struct object_fact fact_of(const struct apm2_object *object)
{
    struct object_fact fact = {.revision = object->revision,
                               .created = object->created_revision,
                               .n_changes = object->n_changes,
                               .omits_value = object->value == nullptr,
                               .value = span_of(object->value, object->value_size),
                               .lease = text_or_none(object->lease),
                               .typed = {.type = text_or_none(object->type),
                                         .state = text_or_none(object->state),
                                         .lapses_ms = object->lapses_ms,
                                         .request_revision = object->request_revision,
                                         .yes = object->yes_votes,
                                         .no = object->no_votes,
                                         .votes_version = object->votes_version}};

    memcpy(&fact.lease_id, object->lease_id, sizeof(fact.lease_id));
    memcpy(&fact.typed.creator, object->creator, sizeof(fact.typed.creator));
    return fact;
}

void view_add_object(struct view *view, const struct apm2_object *object)
{
    const struct object_fact fact = fact_of(object);

    view_add(view, object->name, object_row(&fact));
}

struct view view_of_answer(struct selection of, const json_t *answer)
{
    json_t *list = json_object_get(answer, subject_name(of.subject));
    struct view view = view_new(of);

    if (of.subject == OF_PARAMETERS)
        view_add(&view, "", json_incref(list));
    else if (!json_is_array(list))
        violation("true answers", "an answer about %s has no list", subject_name(of.subject));
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *row = json_array_get(list, i);
        view_add(&view, text_at(row, subjects[of.subject].key), json_incref(row));
    }
    return view;
}

/* ---- comparing a view with one state ---- */

/* Answers leave out some members that are empty. */
static bool is_empty(const json_t *value)
{
    return value == nullptr || json_is_null(value) ||
           (json_is_integer(value) && json_integer_value(value) == 0) ||
           (json_is_string(value) && json_string_length(value) == 0);
}

static bool may_have_passed(uint64_t time_ms)
{
    return time_ms > 0 && time_ms < true_wall_ms() + SKEW_MS;
}

/* A read leaves out a lease that has run out, even before a block has ended it. */
static bool may_be_missing(const struct view *view, const json_t *due)
{
    return view->of.subject == OF_LEASE &&
           may_have_passed(number_at(json_object_get(due, "details"), "over_ms")) &&
           (view->is_stale ||
            history_grant(view->of.space, number_at(due, "token"))->promised_until_us < true_us);
}

/* A lease's end may be that of a later block. A liar can make it earlier, but never later. */
static bool has_true_end(const struct view *view, const char *name, const json_t *shown,
                         const json_t *due)
{
    const struct model_lease *now =
        model_lease(history_model(), view->of.space, span_of_text(name));
    const uint64_t expires_ms = number_at(shown, "expires_ms");

    return (run.has_liars ||
            expires_ms >= number_at(json_object_get(due, "details"), "expires_ms")) &&
           (now == nullptr || now->token != number_at(due, "token") ||
            expires_ms <= now->expires_ms);
}

static bool is_same_member(const struct view *view, const char *member, const json_t *shown,
                           const json_t *due)
{
    const json_t *a = json_object_get(shown, member), *b = json_object_get(due, member);

    if (strcmp(member, "later") == 0 ||
        (view->members != nullptr && !is_among(member, view->members)))
        return true;
    if (strcmp(member, "details") == 0)
        return has_true_end(view, text_at(due, "resource"), shown, due);
    if (json_equal(a, b) || (is_empty(a) && is_empty(b)))
        return true;
    /* A capability is shown as expired even before a block has ended it. */
    return view->of.subject == OF_CAPABILITY && strcmp(member, "state") == 0 &&
           strcmp(text_at(shown, member), "expired") == 0 &&
           strcmp(text_at(due, member), "live") == 0 &&
           may_have_passed(number_at(due, "expires_ms"));
}

static bool is_same_row(const struct view *view, const json_t *shown, json_t *due)
{
    json_t *later = json_object_get(due, "later");

    if (later != nullptr && is_same_row(view, shown, later))
        return true;
    for (void *at = json_object_iter(due); at != nullptr && shown != nullptr;
         at = json_object_iter_next(due, at))
        if (!is_same_member(view, json_object_iter_key(at), shown, due))
            return false;
    return shown != nullptr || may_be_missing(view, due);
}

/* The name of a row in which the two differ, or NULL. */
static const char *find_difference(const struct view *view, json_t *due)
{
    for (void *at = json_object_iter(view->rows); at != nullptr;
         at = json_object_iter_next(view->rows, at))
        if (json_object_get(due, json_object_iter_key(at)) == nullptr)
            return json_object_iter_key(at);
    for (void *at = json_object_iter(due); at != nullptr; at = json_object_iter_next(due, at))
        if (!is_same_row(view, json_object_get(view->rows, json_object_iter_key(at)),
                         json_object_iter_value(at)))
            return json_object_iter_key(at);
    return nullptr;
}

static const char *show_row(const json_t *rows, const char *name)
{
    return json_object_get(rows, name) != nullptr
               ? json_dumps(json_object_get(rows, name), JSON_COMPACT)
               : "absent";
}

void check_view(struct view *view, uint64_t first_height, uint64_t last_height)
{
    trace_count("checked reads of", subject_name(view->of.subject));
    if (first_height > last_height || last_height > history.height)
        violation("linearizable",
                  "a read shows block %" PRIu64 ", which is not from %" PRIu64 " to %" PRIu64,
                  last_height, first_height, history.height);
    for (uint64_t height = first_height;; height++) {
        json_t *due = expected_rows(history.blocks[height].model, &view->of);
        const char *name = find_difference(view, due);
        if (name != nullptr && height == last_height)
            violation("linearizable",
                      "a read of %s fits no block from %" PRIu64 " to %" PRIu64
                      ": %.80s is %.600s, and in the model %.600s",
                      subject_name(view->of.subject), first_height, last_height, name,
                      show_row(view->rows, name), show_row(due, name));
        json_decref(due);
        if (name == nullptr)
            break;
    }
    json_decref(view->rows);
}

void check_view_at(struct view *view, uint64_t first_height, uint64_t n_records)
{
    uint64_t from = first_height;

    while (from < history.height && history_count_records(view->of.space, from) < n_records)
        from++;
    if (history_count_records(view->of.space, from) != n_records)
        violation("linearizable", "no block from %" PRIu64 " on ends after %" PRIu64 " records",
                  first_height, n_records);
    uint64_t to = from;
    while (to < history.height && history_count_records(view->of.space, to + 1) == n_records)
        to++;
    check_view(view, from, to);
}

void check_view_at_revision(struct view *view, uint64_t first_height, uint64_t revision)
{
    uint64_t height = first_height;

    while (height < history.height && history_revision_at(view->of.space, height) < revision)
        height++;
    if (history_revision_at(view->of.space, height) != revision)
        violation("linearizable", "no block from %" PRIu64 " on ends at revision %" PRIu64,
                  first_height, revision);
    check_view_at(view, height, history_count_records(view->of.space, height));
}

/* ---- records and changes ---- */

void check_record(uint32_t space, uint64_t seq, const char *json)
{
    const struct past_record *record = &history.of[space].records[least(seq, HISTORY_MAX - 1)];
    json_t *told = json_loads(json, 0, nullptr);

    trace_count("checked", "records");
    if (record->is == nullptr || number_at(told, "seq") != seq ||
        number_at(told, "height") != record->height ||
        strcmp(text_at(told, "outcome"), outcome_name((uint8_t)record->is->outcome)) != 0 ||
        !span_eq(span_of_text(text_at(told, "type")), record->is->type) ||
        strstr(json, "impostor") != nullptr)
        violation("true answers", "record %" PRIu64 " is not %.400s", seq, json);
    json_decref(told);
}

static bool is_same_party(const struct model_change *grant, const struct apm2_item *item)
{
    json_t *told = json_loads(item->json, 0, nullptr);
    const struct phrase issuer = hex_of(&grant->lease.issuer, sizeof(struct key));
    const bool is_same =
        strcmp(text_at(told, "issuer"), grant->names_party ? issuer.text : "") == 0 &&
        span_eq(span_of_text(text_at(told, "member")), grant->member);

    json_decref(told);
    return is_same;
}

bool is_same_change(const struct past_change *change, const struct apm2_item *item)
{
    static const enum apm2_item_kind kinds[] = {
        [LEASE_IS_GRANTED] = APM2_ITEM_GRANTED,  [LEASE_IS_RELEASED] = APM2_ITEM_RELEASED,
        [LEASE_IS_EXPIRED] = APM2_ITEM_EXPIRED,  [OBJECT_IS_PUT] = APM2_ITEM_PUT,
        [OBJECT_IS_DELETED] = APM2_ITEM_DELETED, [OBJECT_IS_EXPIRED] = APM2_ITEM_EXPIRED};
    const struct model_change *due = change->is;

    if (item->kind != kinds[due->kind] || strcmp(change->name, item->resource) != 0)
        return false;
    if (due->kind == LEASE_IS_GRANTED)
        return item->token == due->lease.token && is_same_party(due, item) &&
               span_eq(span_of_text(item->holder), due->lease.holder);
    if (due->kind != OBJECT_IS_PUT)
        return item->revision == due->object.revision;
    struct object_fact fact = fact_of(item->object);
    if (hash_is_zero(&fact.lease_id)) /* a watch tells it only if the writer has named it */
        fact.lease_id = due->object.lease_id;
    json_t *shown = object_row(&fact), *expected = object_row(&due->object);
    const bool is_same = json_equal(shown, expected);
    json_decref(shown);
    json_decref(expected);
    return is_same;
}

/* ---- grants ---- */

/* The model's tokens grow with the numbers of their records. */
struct past_change *check_grant(const char *resource, const char *holder, uint64_t token,
                                uint64_t n_records)
{
    struct past_change *grant = history_grant(KERNEL, token);

    trace_count("checked", "grants");
    if (grant != nullptr && grant->is->lease.seq < n_records)
        violation("growing tokens", "%s gets the old token %" PRIu64, holder, token);
    if (grant == nullptr || strcmp(grant->name, resource) != 0 ||
        !span_eq(grant->is->lease.holder, span_of_text(holder)))
        violation("growing tokens", "record %" PRIu64 " does not grant %s to %s", token, resource,
                  holder);
    return grant;
}

void check_promise(struct past_change *grant, uint64_t until_us)
{
    const struct past_space *kernel = &history.of[KERNEL];

    grant->promised_until_us = most(grant->promised_until_us, until_us);
    for (const struct past_change *later = grant + 1; later < kernel->changes + kernel->n_changes;
         later++)
        if (later->is->kind == LEASE_IS_GRANTED && later->executed_us < until_us &&
            strcmp(later->name, grant->name) == 0)
            violation("one holder", "%.*s believes that it holds %s, which %.*s has got",
                      SPAN_ARGS(grant->is->lease.holder), grant->name,
                      SPAN_ARGS(later->is->lease.holder));
}
