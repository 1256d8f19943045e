#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "services/cli/line/parse_value.h"
#include "services/cli/object/object_read.h"
#include "services/cli/output/output_text.h"
#include "services/cli/output/value_text.h"

#define TERMINAL_ROWS 100u

static void add_row(struct table *table, const struct apm2_object *object)
{
    char *text = apm2_object_json(object);
    json_t *json = json_loads(text, JSON_ALLOW_NUL, NULL);
    char *value = value_text(json);
    char revision[24];

    (void)snprintf(revision, sizeof(revision), "%llu", (unsigned long long)object->revision);
    table_add(table, (const char *const[]){object->name, revision,
                                           object->lease != NULL ? object->lease : "-",
                                           object->state != NULL ? object->state : "-", value});
    free(value);
    json_decref(json);
    free(text);
}

static void print(const struct invocation *invocation, const struct apm2_call *call,
                  struct command_error *error)
{
    static const char *const headers[] = {"NAME", "REVISION", "LEASE", "STATE", "VALUE"};
    const struct apm2_objects *objects = apm2_call_objects(call);
    struct table table;

    (void)error;
    if (say_is_json(invocation)) {
        (void)puts(apm2_call_json(call));
        return;
    }
    table_init(&table, headers, N_ELEMENTS(headers));
    for (size_t i = 0; i < objects->n; i++)
        add_row(&table, objects->list[i]);
    table_print(&table);
    (void)fflush(stdout);
    if (objects->count > objects->n)
        (void)fprintf(stderr, "apm2: these are %zu of %llu objects; --limit shows more\n",
                      objects->n, (unsigned long long)objects->count);
}

int cmd_object_list(const struct invocation *invocation)
{
    bool is_for_eyes = isatty(STDOUT_FILENO) == 1 && !say_is_json(invocation);
    struct apm2_selection selection = {
        .prefix = invocation->n_args == 1 ? invocation->args[0] : parse_prefix(invocation),
        .lease = invocation->option[OPTION_lease],
        .limit = is_for_eyes ? TERMINAL_ROWS : 0,
    };
    struct command_error error = {0};

    if (invocation->n_args == 1 && has_option(invocation, OPTION_prefix))
        return say_usage(invocation, "give the prefix once: as PREFIX, or with --prefix");
    if (parse_u64(invocation, OPTION_limit, (struct bounds){1, UINT32_MAX}, &selection.limit,
                  &error) != APM_OK)
        return say_error(invocation, &error);
    return object_read(invocation, selection, print);
}
