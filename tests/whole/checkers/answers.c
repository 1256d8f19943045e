#include <inttypes.h>

#include "common/pure/event/outcome.h"
#include "tests/whole/checkers/answers.h"
#include "tests/whole/run/run.h"

/* Correct clocks differ by less. */
#define SKEW_MS 500u

struct view view_new(enum subject subject, const char *prefix)
{
    return (struct view){.subject = subject, .prefix = prefix, .rows = json_object()};
}

void view_add(struct view *view, const char *name, uint64_t seq, const char *text)
{
    if (json_object_get(view->rows, name) != NULL)
        violation("linearizable", "a list has %s twice", name);
    (void)json_object_set_new(view->rows, name, json_pack("[I, s]", (json_int_t)seq, text));
}

struct view view_of_leases(const char *prefix, const json_t *answer)
{
    const json_t *list = json_object_get(answer, "leases");
    struct view view = view_new(OF_LEASE, prefix);

    if (!json_is_array(list))
        violation("true answers", "an answer about leases has no list");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *row = json_array_get(list, i);
        view_add(&view, text_at(row, "resource"), number_at(row, "token"), text_at(row, "holder"));
    }
    return view;
}

/* A read leaves out a lease that is revoked or has run out, even before the record of its end. */
static bool is_shown_rightly(const struct view *view, const struct past_change *change,
                             const json_t *row, uint64_t height)
{
    if (change->revoked_height != 0 && change->revoked_height <= height)
        return row == NULL;
    /* A node that is behind does not know of the renewal. */
    if (row == NULL && view->is_stale && height < change->renewed_height)
        return true;
    if (row == NULL)
        return change->text == NULL || (change->sure_until_ms < true_wall_ms() + SKEW_MS &&
                                        (view->is_stale || change->promised_until_us < true_us));
    return change->text != NULL &&
           (uint64_t)json_integer_value(json_array_get(row, 0)) == change->seq &&
           strcmp(json_string_value(json_array_get(row, 1)), change->text) == 0;
}

/* Returns the name at which the view differs from the state, or NULL. */
static const char *difference_at(const struct view *view, uint64_t height)
{
    json_t *seen = json_object();
    const char *name = NULL;
    size_t n_shown = 0;

    for (uint64_t i = history.n_changes; i-- > 0 && name == NULL;) {
        const struct past_change *change = &history.changes[i];
        if (change->height > height || change->subject != view->subject ||
            !has_prefix(change->name, view->prefix) || json_object_get(seen, change->name) != NULL)
            continue;
        const json_t *row = json_object_get(view->rows, change->name);
        (void)json_object_set_new(seen, change->name, json_null());
        n_shown += row != NULL;
        name = is_shown_rightly(view, change, row, height) ? NULL : change->name;
    }
    json_decref(seen);
    return name == NULL && n_shown != json_object_size(view->rows) ? "an unknown name" : name;
}

void check_view(struct view *view, uint64_t first_height, uint64_t last_height)
{
    trace_count("checked", view->subject == OF_LEASE ? "reads of leases" : "reads of objects");
    for (uint64_t height = first_height; height <= least(last_height, history.height); height++) {
        if (difference_at(view, height) != NULL)
            continue;
        json_decref(view->rows);
        return;
    }
    const char *name = difference_at(view, first_height);
    violation("linearizable",
              "a read of \"%s\" fits no block from %" PRIu64 " to %" PRIu64 ", as for %s: %.300s",
              view->prefix, first_height, last_height, name != NULL ? name : "its height",
              json_dumps(view->rows, JSON_COMPACT));
}

void check_view_at(struct view *view, uint64_t first_height, uint64_t n_records)
{
    uint64_t height = first_height;

    while (height < history.height && history.blocks[height].n_records < n_records)
        height++;
    if (history.blocks[height].n_records != n_records)
        violation("linearizable", "no block from %" PRIu64 " on ends at revision %" PRIu64,
                  first_height, n_records);
    check_view(view, height, height);
}

void check_record(uint64_t seq, const char *json)
{
    const struct past_record *record = &history.records[least(seq, history.n_records)];
    json_t *told = json_loads(json, 0, NULL);

    trace_count("checked", "records");
    if (seq >= history.n_records || number_at(told, "seq") != seq ||
        number_at(told, "height") != record->height ||
        strcmp(text_at(told, "outcome"), outcome_name(record->code)) != 0 ||
        (record->type != EVENT_NONE &&
         strcmp(text_at(told, "type"), event_info(record->type)->name) != 0) ||
        strstr(json, "impostor") != NULL)
        violation("true answers", "record %" PRIu64 " is not %.400s", seq, json);
    json_decref(told);
}

/* A token is the number of its grant's record, so the ledger's tokens grow. */
struct past_change *check_grant(const char *resource, const char *holder, uint64_t token,
                                uint64_t n_records)
{
    trace_count("checked", "grants");
    if (token < n_records)
        violation("growing tokens", "%s gets the old token %" PRIu64, holder, token);
    for (uint64_t i = history.n_changes; i-- > 0;) {
        struct past_change *grant = &history.changes[i];
        if (grant->seq == token && grant->kind == APM2_ITEM_GRANTED &&
            strcmp(grant->name, resource) == 0 && strcmp(grant->text, holder) == 0)
            return grant;
    }
    violation("growing tokens", "record %" PRIu64 " does not grant %s to %s", token, resource,
              holder);
}

void check_promise(struct past_change *grant, uint64_t until_us)
{
    grant->promised_until_us = most(grant->promised_until_us, until_us);
    for (const struct past_change *later = grant + 1; later < history.changes + history.n_changes;
         later++)
        if (later->kind == APM2_ITEM_GRANTED && later->executed_us < until_us &&
            strcmp(later->name, grant->name) == 0)
            violation("one holder", "%s believes that it holds %s, which %s has got", grant->text,
                      grant->name, later->text);
}
