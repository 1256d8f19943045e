#include <inttypes.h>
#include <stdio.h>

#include "services/cli/front/observe_command.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/observe/cleanup.h"

static void list_in_json(const struct cleanup *self, const json_t *values)
{
    for (size_t i = 0; i < json_array_size(values); i++)
        observer_stream("values", json_array_get(values, i), self->n_removed + i);
    (void)fflush(stdout);
}

static void list_in_table(const struct cleanup *self, const json_t *values)
{
    struct table *table = self->context;

    for (size_t i = 0; i < json_array_size(values); i++) {
        const json_t *value = json_array_get(values, i);
        table_add(table, (const char *[]){json_text(value, "id"), json_text(value, "kind")});
    }
    if (table->n_rows > 0)
        table_print(table);
    (void)fflush(stdout);
}

static void print_result(const struct invocation *invocation, const struct cleanup *self)
{
    if (!say_is_json(invocation)) {
        (void)puts(cleanup_counts(self).text);
        return;
    }
    if (self->options.dry_run)
        observer_stream("values", nullptr, self->n_removed);
    (void)printf("%c\n  \"removed\": %" PRIu64 ",\n  \"listed\": %" PRIu64
                 ",\n  \"undated\": 0,\n  \"newer\": %" PRIu64 "\n}\n",
                 self->options.dry_run ? ',' : '{', self->n_removed - self->n_newer, self->n_listed,
                 self->n_newer);
}

static int remove_many(const struct invocation *invocation)
{
    static const char *const headers[] = {"ID", "KIND"};
    struct table table;
    struct cleanup cleanup = {.options = {.all = has_option(invocation, OPTION_all),
                                          .dry_run = has_option(invocation, OPTION_dry_run)},
                              .list = say_is_json(invocation) ? list_in_json : list_in_table,
                              .context = &table};
    struct command_error error = {0};
    struct observer observer;

    if (has_value(invocation, OPTION_prefix, ""))
        return say_usage(invocation,
                         "--prefix is empty; to clean up the whole namespace, give --all instead");
    if (has_option(invocation, OPTION_copies))
        return say_usage(invocation, "--copies goes with an ID");
    if (parse_ms(invocation, OPTION_older_than, &cleanup.options.older_than_ms, &error) != APM_OK)
        return say_error(invocation, &error);
    if (has_option(invocation, OPTION_older_than) && cleanup.options.older_than_ms == 0)
        return say_usage(invocation,
                         "--older-than must be above 0; leave it out to remove values of any age");

    table_init(&table, headers, N_ELEMENTS(headers));
    table.is_whole = true;
    if (observer_start(invocation, APM2_OBSERVE_LIST, OBSERVE_UNCONNECTED, &observer) == APM_OK &&
        cleanup_run(&observer, &cleanup) == APM_OK)
        print_result(invocation, &cleanup);
    else if (cleanup.n_listed > 0)
        (void)fputs(advice("%-s; to skip these, repeat the command with --after %s\n",
                           cleanup_counts(&cleanup).text, observer.after)
                        .text,
                    stderr);
    return observer_finish(invocation, &observer);
}

int cmd_observe_remove(const struct invocation *invocation)
{
    const struct apm2_observation item = {.op = APM2_OBSERVE_REMOVE,
                                          .id = invocation->args[0],
                                          .kind = invocation->option[OPTION_kind],
                                          .json = invocation->n_args > 1 ? invocation->args[1]
                                                                         : nullptr};
    struct command_error error = {0};

    if (parse_check_no_pattern(invocation, &error) != APM_OK)
        return say_error(invocation, &error);
    if ((invocation->n_args > 0) + has_option(invocation, OPTION_prefix) +
            has_option(invocation, OPTION_all) !=
        1)
        return say_usage(invocation, "name one thing to remove: an ID, --prefix PREFIX or --all");
    if (invocation->n_args == 0)
        return remove_many(invocation);
    if (has_option(invocation, OPTION_older_than) || has_option(invocation, OPTION_dry_run) ||
        has_option(invocation, OPTION_after))
        return say_usage(
            invocation,
            "--older-than, --dry-run and --after go with --prefix or --all, not with an ID");
    struct observer observer;
    if (observer_start(invocation, APM2_OBSERVE_GET, OBSERVE_UNCONNECTED, &observer) == APM_OK)
        observer_report(invocation, &observer, &item);
    return observer_finish(invocation, &observer);
}
