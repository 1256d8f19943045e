#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/ops/observe/observer.h"

static const char *reason_of(const json_t *late)
{
    const char *reason = json_text(late, "reason");

    if (strcmp(reason, "unconfirmed") == 0)
        return "too few validators have accepted it so far";
    if (strcmp(reason, "refused") == 0)
        return "not accepted in this joint namespace";
    return strcmp(reason, "removed") == 0 ? "stamped before a removal"
                                          : "cut off beyond the horizon";
}

static void print(struct observer *observer, struct table *table, const json_t *items)
{
    static const char *const headers[] = {"ID",    "KIND",   "AUTHOR", "AGE",
                                          "WRITE", "REASON", "VALUE"};

    if (table->n_columns == 0)
        table_init(table, headers, N_ELEMENTS(headers));
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *late = json_array_get(items, i);
        char *value = observer_text(json_object_get(late, "value"));
        char age[32];
        const uint64_t now_ms = clock_wall_ms(), time_ms = json_u64(late, "time_ms");
        age_text(now_ms > time_ms ? now_ms - time_ms : 0, age);
        table_add(table, (const char *[]){json_text(late, "id"), json_text(late, "kind"),
                                          observer_author(observer, late).text, age,
                                          json_text(late, "op"), reason_of(late), value});
        free(value);
    }
    table_print(table);
}

int cmd_observe_late(const struct invocation *invocation)
{
    struct observer observer;

    if (observer_start(invocation, APM2_OBSERVE_LATE, OBSERVE_AS_CLIENT, &observer) == APM_OK)
        observer_print_all(invocation, &observer, "late", print);
    return observer_finish(invocation, &observer);
}
