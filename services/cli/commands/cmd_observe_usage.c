#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/observe/observe_usage.h"
#include "services/cli/ops/observe/observer.h"

/* Free it. */
static char *note_of(struct observer *observer, const struct observe_usage *usage,
                     const json_t *row)
{
    if (usage_is_successor(row))
        return mem_printf("successor of %s", observer_key(observer, json_text(row, "origin")).text);
    return mem_strdup(json_flag(usage->rotated, json_text(row, "key")) ? "former key" : "");
}

static void print_table(struct observer *observer, const struct observe_usage *usage,
                        const json_t *rows)
{
    static const char *const headers[] = {"TENANT", "TOTAL", "KEY", "USED", "NOTE"};
    struct table table;

    table_init(&table, headers, N_ELEMENTS(headers));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        char *note = note_of(observer, usage, row);
        char tenant[SCALAR_BYTES];
        scalar_text(json_object_get(row, "tenant"), tenant);
        table_add(&table, (const char *[]){tenant, size_text(usage_group_bytes(row)).text,
                                           observer_key(observer, json_text(row, "key")).text,
                                           size_text(json_u64(row, "bytes")).text, note});
        free(note);
    }
    table_print(&table);
}

static void print(const struct invocation *invocation, struct observer *observer,
                  const struct observe_usage *usage)
{
    json_t *rows = usage->rows;
    json_t *answer = json_pack("{s:O, s:i}", "usage", rows, "nodes", 1);

    if (say_is_json(invocation))
        observer_print_json(answer);
    else if (json_array_size(rows) == 0)
        (void)printf("no key uses any quota in namespace %s\n", observer->query.space);
    else
        print_table(observer, usage, rows);
    json_decref(answer);
}

int cmd_observe_usage(const struct invocation *invocation)
{
    struct observe_usage usage = {};
    struct observer observer;

    if (observer_start(invocation, APM2_OBSERVE_USAGE, OBSERVE_AS_CLIENT, &observer) == APM_OK &&
        observe_usage_read(&observer, &usage) == APM_OK)
        print(invocation, &observer, &usage);
    json_decref(usage.rows);

    json_decref(usage.rotated);
    return observer_finish(invocation, &observer);
}
