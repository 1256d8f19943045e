#include <stdio.h>
#include <time.h>

#include "common/platform/os/log.h"
#include "services/cli/cluster/known_namespace.h"
#include "services/cli/cluster/observation.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

#define ROWS_MAX 1000000u
#define FOLLOW_PAUSE_NS 200000000

static const char *const columns[] = {"cursor", "author", "seq",    "namespace",
                                      "kind",   "id",     "payload"};

struct listing {
    const struct invocation *invocation;
    struct table table;
    json_t *rows; /* not printed yet */
};

static void print_table(struct listing *listing)
{
    char texts[N_ELEMENTS(columns)][SCALAR_BYTES];
    const char *cells[N_ELEMENTS(columns)];
    size_t i = 0;
    json_t *row = NULL;

    json_array_foreach(listing->rows, i, row)
    {
        for (size_t j = 0; j + 1 < N_ELEMENTS(columns); j++) {
            scalar_text(json_object_get(row, columns[j]), texts[j]);
            cells[j] = texts[j];
        }
        char *payload = json_dumps(json_object_get(row, "payload"), JSON_COMPACT | JSON_ENCODE_ANY);
        cells[N_ELEMENTS(columns) - 1] = payload != NULL ? payload : "";
        table_add(&listing->table, cells);
        free(payload);
    }
    table_print(&listing->table);
}

static void add(void *context, const struct observation_record *observed, struct span bytes)
{
    (void)bytes;
    (void)json_array_append_new(((struct listing *)context)->rows, observation_to_json(observed));
}

/* ---- following ---- */

/* A line for each, so that a program can read them one by one. */
static void print_lines(const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        (void)json_dumpf(json_array_get(rows, i), stdout, JSON_COMPACT);
        (void)fputc('\n', stdout);
    }
}

static void print_new(struct listing *listing)
{
    if (say_is_json(listing->invocation))
        print_lines(listing->rows);
    else
        print_table(listing);
    (void)json_array_clear(listing->rows);
}

/* Until Ctrl-C, or until nobody reads any more. */
static bool wait_for_more(void *context)
{
    const struct timespec pause = {0, FOLLOW_PAUSE_NS};

    print_new(context);
    if (fflush(stdout) != 0)
        return false;
    (void)nanosleep(&pause, NULL);
    return true;
}

/* ---- the command ---- */

static struct span filter(const struct invocation *invocation, enum option option)
{
    const char *text = invocation->option[option];
    return log_text(text != NULL ? text : "");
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

int cmd_observe_list(const struct invocation *invocation)
{
    static const char *const headers[] = {"CURSOR", "AUTHOR", "SEQ",    "NAMESPACE",
                                          "KIND",   "ID",     "PAYLOAD"};
    struct command_error error = {0};
    struct wire_observe_list list = {
        .limit = ROWS_MAX,
        .space = filter(invocation, OPTION_namespace),
        .kind = filter(invocation, OPTION_kind),
        .key = filter(invocation, OPTION_id),
    };
    struct listing listing = {.invocation = invocation, .rows = json_array()};
    bool is_following = has_option(invocation, OPTION_follow);
    const struct observation_visitor visitor = {&listing, add, is_following ? wait_for_more : NULL};

    table_init(&listing.table, headers, N_ELEMENTS(headers));
    enum apm_err err = read_bounds(invocation, &list, &error);
    if (err == APM_OK)
        err = known_namespace_check(invocation, &error);
    if (err == APM_OK)
        err = observation_each(invocation, &list, &visitor, &error);
    if (err == APM_OK && say_is_json(invocation) && !is_following) {
        json_t *body =
            json_pack("{s:O, s:I}", "observations", listing.rows, "next", (json_int_t)list.after);
        output_json(body);
        json_decref(body);
    } else if (err == APM_OK) {
        print_new(&listing);
    }
    json_decref(listing.rows);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
