#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/observe/observer.h"

static void print(struct table *table, const json_t *items)
{
    static const char *const headers[] = {"ID", "KIND", "AUTHOR", "AGE", "WRITE", "VALUE"};

    if (table->n_columns == 0)
        table_init(table, headers, N_ELEMENTS(headers));
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *late = json_array_get(items, i);
        char *value = observer_text(json_object_get(late, "value"));
        char age[32];
        age_text(clock_wall_ms() - json_u64(late, "time_ms"), age);
        table_add(table,
                  (const char *[]){json_text(late, "id"), json_text(late, "kind"),
                                   observer_author(late).text, age, json_text(late, "op"), value});
        free(value);
    }
    table_print(table);
}

int cmd_observe_late(const struct invocation *invocation)
{
    struct observer observer;

    if (observer_open(invocation, APM2_OBSERVE_LATE, true, &observer) == APM_OK)
        observer_print_all(&observer, "late", print);
    return observer_close(&observer);
}
