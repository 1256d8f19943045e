#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <string.h>

#include "common/platform/json/json_show.h"
#include "services/cli/front/object_read.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "services/cli/output/value_text.h"

constexpr unsigned TERMINAL_ROWS = 100;

static void add_row(struct table *table, const struct apm2_object *object)
{
    char *text = apm2_object_json(object);
    json_t *json = json_loads(text, JSON_ALLOW_NUL, nullptr);
    char *value = value_text(json);
    char revision[24];

    (void)snprintf(revision, sizeof(revision), "%llu", (unsigned long long)object->revision);
    table_add(table, (const char *const[]){object->name, revision,
                                           object->lease != nullptr ? object->lease : "-",
                                           object->state != nullptr ? object->state : "-", value});
    free(value);
    json_decref(json);
    free(text);
}

/* 0: all. */
static enum apm_err read_limit(const struct invocation *invocation, uint64_t *ret_limit,
                               struct command_error *error)
{
    *ret_limit = isatty(STDOUT_FILENO) == 1 && !say_is_json(invocation) ? TERMINAL_ROWS : 0;
    return parse_u64(invocation, OPTION_limit, (struct bounds){1, UINT32_MAX}, ret_limit, error);
}

static void print_json(const struct apm2_call *call, const char *state, uint64_t limit)
{
    if (state == nullptr) {
        (void)puts(apm2_call_json(call));
        return;
    }
    json_t *answer = json_loads(apm2_call_json(call), JSON_ALLOW_NUL, nullptr);
    output_keep_state(answer, "objects", state);
    json_t *kept = json_object_get(answer, "objects");
    (void)json_object_set_new(answer, "count", json_integer((json_int_t)json_array_size(kept)));
    while (limit > 0 && json_array_size(kept) > limit)
        (void)json_array_remove(kept, json_array_size(kept) - 1);
    json_show_line(answer, stdout, JSON_COMPACT);
    json_decref(answer);
}

static void print_table(const struct apm2_objects *objects, const char *state, uint64_t limit)
{
    static const char *const headers[] = {"NAME", "REVISION", "LEASE", "STATE", "VALUE"};
    unsigned long long count = objects->count, n_shown = 0;
    struct table table;

    table_init(&table, headers, N_ELEMENTS(headers));
    for (size_t i = 0; i < objects->n; i++) {
        const struct apm2_object *object = objects->list[i];
        if (state != nullptr && (object->state == nullptr || strcmp(object->state, state) != 0)) {
            count--;
        } else if (limit == 0 || n_shown < limit) {
            add_row(&table, object);
            n_shown++;
        }
    }
    table_print(&table);
    (void)fflush(stdout);
    if (count > n_shown)
        (void)fprintf(stderr, "apm2: these are %llu of %llu objects; --limit shows more\n", n_shown,
                      count);
}

static void print(const struct invocation *invocation, const struct apm2_call *call,
                  struct command_error *error)
{
    uint64_t limit = 0;

    (void)read_limit(invocation, &limit, error);
    if (say_is_json(invocation))
        print_json(call, invocation->option[OPTION_state], limit);
    else
        print_table(apm2_call_objects(call), invocation->option[OPTION_state], limit);
}

int cmd_object_list(const struct invocation *invocation)
{
    struct apm2_selection selection = {
        .prefix = invocation->n_args == 1 ? invocation->args[0] : parse_prefix(invocation),
        .lease = invocation->option[OPTION_lease],
    };
    struct command_error error = {0};

    if (invocation->n_args == 1 && has_option(invocation, OPTION_prefix))
        return say_usage(invocation, "give the prefix once: as PREFIX, or with --prefix");
    if (invocation->n_args == 1 && strchr(invocation->args[0], '*') != nullptr)
        return say_usage(invocation, "PREFIX " PARSE_NO_PATTERN);
    if (read_limit(invocation, &selection.limit, &error) != APM_OK)
        return say_error(invocation, &error);
    if (has_option(invocation, OPTION_state)) /* validators have no index of states */
        selection.limit = 0;
    return object_read(invocation, selection, print);
}
