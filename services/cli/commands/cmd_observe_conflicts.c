#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/ops/observe/observer.h"
#include "services/cli/output/output_text.h"

/* One row for each side. */
static void print_table(struct observer *observer, struct table *table, const json_t *all)
{
    static const char *const headers[] = {"ID", "KIND", "AUTHOR", "AGE", "WON", "VALUE"};
    uint64_t now_ms = clock_wall_ms();

    size_t i = 0, j = 0;
    json_t *conflict = nullptr, *side = nullptr;

    if (table->n_columns == 0)
        table_init(table, headers, N_ELEMENTS(headers));
    json_array_foreach((json_t *)(uintptr_t)all, i, conflict)
    {
        json_array_foreach(json_object_get(conflict, "sides"), j, side)
        {
            uint64_t time_ms = json_u64(side, "time_ms");
            char *value = observer_text(json_object_get(side, "value"));
            char age[32];
            age_text(now_ms > time_ms ? now_ms - time_ms : 0, age);
            table_add(table,
                      (const char *[]){json_text(conflict, "id"), json_text(conflict, "kind"),
                                       observer_author(observer, side).text, age,
                                       json_flag(side, "won") ? "yes" : "no", value});
            free(value);
        }
    }
    table_print(table);
}

int cmd_observe_conflicts(const struct invocation *invocation)
{
    struct observer observer;

    if (observer_start(invocation, APM2_OBSERVE_CONFLICTS, OBSERVE_EITHER, &observer) == APM_OK)
        observer_print_all(invocation, &observer, "conflicts", print_table);
    return observer_finish(invocation, &observer);
}
