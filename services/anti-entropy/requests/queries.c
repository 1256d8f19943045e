#include "services/anti-entropy/requests/queries.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin_json.h"
#include "common/pure/event/refusal.h"
#include "services/anti-entropy/merged/awaited.h"
#include "services/anti-entropy/requests/lookups.h"
#include "services/anti-entropy/requests/proofs.h"
#include "services/anti-entropy/requests/usage.h"
#include "services/anti-entropy/requests/values.h"

constexpr unsigned PAGE_VALUES_MAX = 1000;
/* So long a query waits for a state that is being loaded, merged or fetched. */
constexpr unsigned PATIENCE_MS = 3000;

static enum apm_err list_values(struct reading *reading)
{
    return reading_each_prefix(reading, values_list);
}

static enum apm_err list_conflicts(struct reading *reading)
{
    return reading_each_prefix(reading, lookup_conflicts);
}

static enum apm_err list_late(struct reading *reading)
{
    return reading_each_prefix(reading, lookup_late);
}

/* An operation whose name ends in -within reads below each of "prefixes", which consensus has
 * checked. It has its own name so that an older service refuses it instead of reading all. */
static const struct operation {
    const char *name;
    enum apm_err (*answer)(struct reading *reading);
    const char *list; /* the member that holds its items */
    bool has_prefixes;
} operations[] = {
    {"list", list_values, "values", false},
    {"list-within", list_values, "values", true},
    {"watch", watch_read, "values", false},
    {"watch-within", watch_read, "values", true},
    {"conflicts", list_conflicts, "conflicts", false},
    {"conflicts-within", list_conflicts, "conflicts", true},
    {"late", list_late, "late", false},
    {"late-within", list_late, "late", true},
    {"usage", usage_list, "usage", false},
    {"removed", lookup_removed, nullptr, false},
    {"file", lookup_file, nullptr, false},
    {"anchor", lookup_anchor, nullptr, false},
    {"proof", lookup_proof, "entries", false},
};

static enum apm_err select_prefixes(struct reading *reading)
{
    const json_t *prefixes = json_object_get(reading->args, "prefixes");
    bool is_valid = json_is_array(prefixes) && json_text(reading->args, "id")[0] == 0 &&
                    json_text(reading->args, "prefix")[0] == 0;

    for (size_t i = 0; i < json_array_size(prefixes); i++) {
        const size_t size = json_string_length(json_array_get(prefixes, i));
        is_valid &= size > 0 && size <= OBSERVATION_ID_BYTES_MAX;
    }
    reading->prefixes = prefixes;
    return is_valid ? APM_OK
                    : explain(&reading->detail, APM_ERR_BAD_INPUT,
                              "prefixes: must be a list of prefixes, in place of id and prefix");
}

static enum apm_err select_keys(struct reading *reading)
{
    const struct span id = log_text(json_text(reading->args, "id")),
                      prefix = log_text(json_text(reading->args, "prefix"));
    const uint64_t limit = json_u64(reading->args, "limit");

    reading->space = log_text(json_text(reading->args, "namespace"));
    reading->kind = log_text(json_text(reading->args, "kind"));
    reading->limit = limit > 0 && limit < PAGE_VALUES_MAX ? limit : PAGE_VALUES_MAX;
    if (reading->space.size > ID_BYTES_MAX || reading->kind.size > ID_BYTES_MAX ||
        id.size > OBSERVATION_ID_BYTES_MAX || prefix.size > OBSERVATION_ID_BYTES_MAX)
        return explain(&reading->detail, APM_ERR_TOO_LARGE,
                       "an id has at most 512 bytes, and a kind or a namespace 64");
    entry_key_start(&reading->prefix, RANGE_VALUE);
    entry_key_name(&reading->prefix, reading->space);
    if (id.size > 0)
        entry_key_object(
            &reading->prefix, RANGE_VALUE,
            &(struct wire_state_entry){.space = reading->space, .id = id, .kind = reading->kind});
    else
        entry_key_add(&reading->prefix, prefix);
    reading->next = reading->end = reading->prefix;
    entry_key_successor(&reading->end);
    return reading_resume(reading, json_text(reading->args, "after"))
               ? APM_OK
               : explain(&reading->detail, APM_ERR_BAD_INPUT,
                         "after: is not the `next` of an earlier page");
}

static enum apm_err read_state(struct reading *reading)
{
    const struct operation *operation = operations;

    while (strcmp(operation->name, json_text(reading->args, "op")) != 0)
        if (++operation == operations + N_ELEMENTS(operations))
            return explain(&reading->detail, APM_ERR_BAD_INPUT,
                           "op: this node knows no such query");
    if (operation->list != nullptr)
        json_object_set(reading->answer, operation->list, reading->list);
    enum apm_err err = select_keys(reading);
    if (err == APM_OK && operation->has_prefixes)
        err = select_prefixes(reading);
    if (err == APM_OK)
        err = operation->answer(reading);
    if (reading->next.size > 0) {
        json_object_set_new(reading->answer, "next",
                            json_of_span_hex(span_of(reading->next.bytes, reading->next.size)));
    }
    return err;
}

/* Returns why the state cannot be read now, or nullptr. */
static const char *find_hindrance(const struct queries *queries)
{
    const struct merged_state *state = queries->state;

    if (state->is_changing)
        return MERGED_CHANGING_TEXT;
    if (!state->is_loaded || !tables_are_good(state->tables))
        return "this node's database does not answer";
    return follower_hindrance(queries->follower);
}

static bool merge_awaited(struct merged_state *state, struct request *request)
{
    const struct span id = log_text(json_text(request->args, "id"));
    const struct span bound = id.size > 0 ? id : log_text(json_text(request->args, "prefix"));

    /* A watch that waits wants news at once. */
    if (request->seen != 0 && state->merge_ms > 1)
        state->merge_ms = 1;
    return awaited_merge(state,
                         &(struct awaited){.space = log_text(json_text(request->args, "namespace")),
                                           .ids = {bound, bound, id.size == 0},
                                           .came_ms = request->came_ms,
                                           .serial = &request->serial});
}

enum request_step queries_answer(struct queries *queries, struct request *request)
{
    struct merged_state *state = queries->state;

    state->shared_until_ms = merged_now_ms(state) + MERGED_SHARED_MS;
    if (request->args == nullptr)
        request->args = admin_args(request->relay.args);
    struct reading reading = {.state = state,
                              .follower = queries->follower,
                              .anchorer = queries->anchorer,
                              .changes = &queries->changes,
                              .request = request,
                              .args = request->args,
                              .answer = json_object(),
                              .list = json_array()};
    const char *hindrance = find_hindrance(queries);
    const bool is_merging = hindrance == nullptr && !merge_awaited(state, request);
    if (is_merging)
        hindrance = "this node is still merging its stored observations: see apm2 sync status";
    const bool was_damaged = state->live.is_damaged;
    state->live.is_damaged = false;
    enum apm_err err = hindrance == nullptr ? read_state(&reading) : APM_OK;
    if (hindrance == nullptr && (state->live.is_damaged || !tables_are_good(state->tables)))
        hindrance = "this node cannot read its stored observations just now";
    state->live.is_damaged |= was_damaged;
    if (hindrance != nullptr) {
        err = explain(&reading.detail,
                      tables_are_good(state->tables) ? APM_ERR_BUSY : APM_ERR_DB_UNREACHABLE, "%s",
                      hindrance);
        reading.waits = clock_mono_ms() < request->tried_ms + PATIENCE_MS;
    } else {
        request->tried_ms = clock_mono_ms();
    }
    /* Pages are measured in this form. Clients escape hidden characters when they show them. */
    char *text =
        err == APM_OK && !reading.waits ? json_dumps(reading.answer, JSON_COMPACT) : nullptr;
    if (text != nullptr && strlen(text) > JSON_BYTES_MAX)
        err = explain(&reading.detail, APM_ERR_TOO_LARGE, "the answer has more than 1 MiB");
    if (!reading.waits && err == APM_OK)
        request_reply(&state->host, request, err, log_text(text));
    else if (!reading.waits)
        request_reply_error(&state->host, request, err, reading.detail.text);
    free(text);
    json_decref(reading.answer);
    json_decref(reading.list);
    if (!reading.waits)
        return REQUEST_ENDED;
    return is_merging || reading.has_more_work ? REQUEST_UNFINISHED : REQUEST_PARKED;
}
