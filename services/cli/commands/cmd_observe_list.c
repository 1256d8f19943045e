#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/cli/ops/cluster/known_namespace.h"
#include "services/cli/ops/cluster/observation.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_text.h"
#include "services/cli/observe/observer.h"
#include "common/pure/observe/merge.h"
#include "common/platform/keys/genesis.h"
#include "common/platform/proof/entry_json.h"

constexpr unsigned ROWS_MAX = 1000000;
constexpr int AUTHOR_COLUMN = 1;
constexpr unsigned ROWS_AT_ONCE = 1000;
constexpr unsigned RECENT_REPORTS = 4096;
constexpr unsigned FOLLOW_PAUSE_MS = 200;

static const char *const columns[] = {"cursor", "author", "seq",    "namespace",
                                      "kind",   "id",     "payload"};

struct listing {
    const struct invocation *invocation;
    struct observer authors; /* only for the names of keys */
    struct table table;
    json_t *rows; /* not printed yet */
    uint64_t n_printed, dropped;
    struct genesis *genesis; /* with --reports */
    uint64_t recent[RECENT_REPORTS];
};

static void print_table(struct listing *listing)
{
    char texts[N_ELEMENTS(columns)][SCALAR_BYTES];
    const char *cells[N_ELEMENTS(columns)];
    size_t i = 0;
    json_t *row = nullptr;

    json_array_foreach(listing->rows, i, row)
    {
        for (size_t j = 0; j + 1 < N_ELEMENTS(columns); j++) {
            scalar_text(json_object_get(row, columns[j]), texts[j]);
            cells[j] = texts[j];
        }
        const struct key_label author = observer_author(&listing->authors, row);
        if (observer_has_name(&listing->authors, json_text(row, "author")))
            cells[AUTHOR_COLUMN] = author.text;
        char *payload = observer_text(json_object_get(row, "payload"));
        cells[N_ELEMENTS(columns) - 1] = payload;
        table_add(&listing->table, cells);
        free(payload);
    }
    table_print(&listing->table);
}

/* A follower prints a line for each, so that a program can read them one by one. */
static void print_json(struct listing *listing)
{
    for (size_t i = 0; i < json_array_size(listing->rows); i++) {
        const json_t *row = json_array_get(listing->rows, i);
        char *line = has_option(listing->invocation, OPTION_follow) ? observer_text(row) : nullptr;
        if (line != nullptr)
            (void)puts(line);
        else
            observer_stream("observations", row, listing->n_printed++);
        free(line);
    }
}

static void print_new(struct listing *listing)
{
    if (say_is_json(listing->invocation))
        print_json(listing);
    else
        print_table(listing);
    (void)json_array_clear(listing->rows);
}

/* Until Ctrl-C, or until nobody reads any more. */
static bool wait_for_more(void *context)
{
    print_new(context);
    if (fflush(stdout) != 0)
        return false;
    clock_sleep_ms(FOLLOW_PAUSE_MS);
    return true;
}

/* ---- the command ---- */

static struct span filter(const struct invocation *invocation, enum option option)
{
    const char *text = invocation->option[option];
    return log_text(text != nullptr ? text : "");
}

/* Several nodes carry a report. Copies that arrive far apart are both listed, under one "report".
 */
static void add_report(struct listing *listing, const struct observation_record *observed)
{
    static const char *const ops[REPORT_OPS] = {"put", "add", "remove", "subtract"};
    const struct span kind = filter(listing->invocation, OPTION_kind),
                      id = filter(listing->invocation, OPTION_id);
    struct wire_reported item;
    struct carried carried;

    if (!carried_decode(&observed->record, &carried))
        return;
    const uint64_t mark = u64_list_get(hash_span(&carried.id), 0);
    if (listing->recent[mark % RECENT_REPORTS] == mark ||
        !report_verify(&listing->genesis->chain, &carried.id, &carried.report))
        return;
    listing->recent[mark % RECENT_REPORTS] = mark;
    for (size_t cursor = 0; report_next(&carried.report, &cursor, &item);) {
        struct wire_state_entry entry = merge_entry_of(&carried.report, &item);
        struct observation_record shown = *observed;
        if ((kind.size > 0 && !span_eq(kind, item.kind)) || (id.size > 0 && !span_eq(id, item.id)))
            continue;
        entry.carrier = observed->record.author;
        shown.record.kind = item.kind;
        shown.record.key = item.id;
        shown.record.payload = item.value;
        shown.record.hlc = carried.report.stamp;
        json_t *row = observation_to_json(&shown);
        json_object_update_new(
            row, json_pack("{s:o, s:o, s:s, s:o}", "author", entry_author_json(&entry), "carrier",
                           json_of_span(entry.carrier), "op", ops[item.op], "report",
                           json_of_hex(&carried.id, sizeof(carried.id))));
        json_array_append_new(listing->rows, row);
    }
}

static void add(void *context, const struct observation_record *observed, struct span)
{
    struct listing *listing = context;

    if (listing->genesis != nullptr)
        add_report(listing, observed);
    else
        json_array_append_new(listing->rows, observation_to_json(observed));
    if (json_array_size(listing->rows) >= ROWS_AT_ONCE)
        print_new(listing);
}

static enum apm_err choose_reports(struct listing *listing, struct wire_observe_list *list,
                                   struct command_error *error)
{
    struct error_detail detail;
    struct cluster cluster;

    list->kind = log_text(FEED_KIND_REPORT);
    list->key = log_text("");
    if (cluster_open(&listing->invocation->target, &cluster, error) != APM_OK)
        return error->err;
    const enum apm_err err = genesis_read_as_client(cluster.genesis, &listing->genesis, &detail);
    return err == APM_OK ? err : command_fail(error, err, "%s", detail.text);
}

static enum apm_err read_bounds(const struct invocation *invocation, struct wire_observe_list *list,
                                struct command_error *error)
{
    enum apm_err err =
        parse_u64(invocation, OPTION_after, (struct bounds){0, INT64_MAX}, &list->after, error);

    if (err == APM_OK)
        err =
            parse_u64(invocation, OPTION_limit, (struct bounds){1, ROWS_MAX}, &list->limit, error);
    return err;
}

static int list_history(const struct invocation *invocation)
{
    static const char *const headers[] = {"CURSOR", "AUTHOR", "SEQ",    "NAMESPACE",
                                          "KIND",   "ID",     "PAYLOAD"};
    struct command_error error = {0};
    struct wire_observe_list list = {
        .limit = INT64_MAX,
        .space = filter(invocation, OPTION_namespace),
        .kind = filter(invocation, OPTION_kind),
        .key = filter(invocation, OPTION_id),
    };
    struct listing listing = {
        .invocation = invocation, .authors.invocation = invocation, .rows = json_array()};
    bool is_following = has_option(invocation, OPTION_follow);
    const struct observation_visitor visitor = {
        &listing, add, is_following ? wait_for_more : nullptr, &listing.dropped};

    table_init(&listing.table, headers, N_ELEMENTS(headers));
    enum apm_err err = read_bounds(invocation, &list, &error);
    if (err == APM_OK)
        err = known_namespace_check(&invocation->target, &error);
    if (err == APM_OK && has_option(invocation, OPTION_reports))
        err = choose_reports(&listing, &list, &error);
    if (err == APM_OK)
        err = observation_each(&invocation->target, &list, &visitor, &error);
    if (err == APM_OK)
        print_new(&listing);
    if (err == APM_OK && say_is_json(invocation) && !is_following) {
        observer_stream("observations", nullptr, listing.n_printed);
        (void)printf(",\n  \"next\": %llu\n}\n", (unsigned long long)list.after);
    }
    genesis_destroy(&listing.genesis);
    json_decref(listing.rows);
    key_namer_release(&listing.authors.namer);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}

int cmd_observe_list(const struct invocation *invocation)
{
    struct observer observer;

    if (!has_option(invocation, OPTION_prefix) && !observer_is_client(invocation))
        return list_history(invocation);
    if (has_option(invocation, OPTION_follow) || has_option(invocation, OPTION_reports))
        return say_usage(invocation,
                         "--follow and --reports read a node's history, on its host and without "
                         "--prefix or a key; `apm2 observe watch` follows values from anywhere");
    if (observer_open(invocation, APM2_OBSERVE_LIST, true, &observer) == APM_OK)
        observer_print_all(&observer, "values", observer_print_values);
    return observer_close(&observer);
}
