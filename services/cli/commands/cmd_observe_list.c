#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/observe/observe_history.h"
#include "services/cli/ops/observe/observer.h"
#include "services/cli/output/output_text.h"

constexpr unsigned ROWS_MAX = 1000000;
constexpr int AUTHOR_COLUMN = 1;
constexpr unsigned ROWS_AT_ONCE = 1000;
constexpr unsigned FOLLOW_PAUSE_MS = 200;

static const char *const columns[] = {"cursor", "author", "seq",    "namespace",
                                      "kind",   "id",     "payload"};

struct listing {
    const struct invocation *invocation;
    struct observer *authors; /* for the names of keys */
    struct table table;
    json_t *rows; /* not printed yet */
    uint64_t n_printed;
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
        const struct key_label author = observer_author(listing->authors, row);
        if (observer_has_name(listing->authors, json_text(row, "author")))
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

static void add(void *context, json_t *row)
{
    struct listing *listing = context;

    json_array_append_new(listing->rows, row);
    if (json_array_size(listing->rows) >= ROWS_AT_ONCE)
        print_new(listing);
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

static void list_history(const struct invocation *invocation, struct observer *observer)
{
    static const char *const headers[] = {"CURSOR", "AUTHOR", "SEQ",    "NAMESPACE",
                                          "KIND",   "ID",     "PAYLOAD"};
    struct wire_observe_list list = {
        .limit = INT64_MAX,
        .space = log_text(invocation->target.space),
        .kind = log_text(observer->query.kind),
        .key = log_text(observer->query.id),
    };
    struct listing listing = {.invocation = invocation, .authors = observer, .rows = json_array()};
    bool is_following = has_option(invocation, OPTION_follow);
    const struct history_sink sink = {&listing, add, is_following ? wait_for_more : nullptr};

    table_init(&listing.table, headers, N_ELEMENTS(headers));
    enum apm_err err = read_bounds(invocation, &list, &observer->error);
    if (err == APM_OK)
        err = observe_history(&invocation->target, &list, has_option(invocation, OPTION_reports),
                              &sink, &observer->error);
    if (err == APM_OK)
        print_new(&listing);
    if (err == APM_OK && say_is_json(invocation) && !is_following) {
        observer_stream("observations", nullptr, listing.n_printed);
        (void)printf(",\n  \"next\": %llu\n}\n", (unsigned long long)list.after);
    }

    json_decref(listing.rows);
}

int cmd_observe_list(const struct invocation *invocation)
{
    struct observer observer;

    if (observer_start(invocation, APM2_OBSERVE_LIST, OBSERVE_UNCONNECTED, &observer) != APM_OK)
        return observer_finish(invocation, &observer);
    if (!has_option(invocation, OPTION_prefix) && !observer_is_client(&observer))
        list_history(invocation, &observer);
    else if (has_option(invocation, OPTION_follow) || has_option(invocation, OPTION_reports))
        (void)command_fail(&observer.error, APM_ERR_USAGE,
                           "--follow and --reports read a node's history, on its host and without "
                           "--prefix or a key; `apm2 observe watch` follows values from anywhere");
    else if (observer_connect(&observer) == APM_OK)
        observer_print_all(invocation, &observer, "values", observer_print_values);
    return observer_finish(invocation, &observer);
}
