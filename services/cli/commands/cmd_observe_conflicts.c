#include <stdio.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/observed_state.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "services/cli/observe/observer.h"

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

static void print(struct observer *observer, const json_t *all)
{
    if (say_is_json(observer->invocation)) {
        json_t *body = json_pack("{s:O}", "conflicts", all);
        output_json(body);
        json_decref(body);
    } else if (json_array_size(all) == 0) {
        (void)printf("no conflicts\n");
    } else {
        print_table(observer, &(struct table){.n_columns = 0}, all);
    }
}

static void replay(struct observer *observer)
{
    struct wire_observe_list list = {.limit = UINT64_MAX,
                                     .space = log_text(observer->query.space),
                                     .kind = log_text(observer->query.kind)};
    struct observed_state state = {.merge = record_merge_new(true)};

    if (observed_state_read(&observer->invocation->target, &list, &state, &observer->error) ==
        APM_OK) {
        json_t *all = record_merge_conflicts(state.merge, observer->query.since_ms);
        print(observer, all);
        json_decref(all);
    }
    record_merge_destroy(&state.merge);
}

int cmd_observe_conflicts(const struct invocation *invocation)
{
    struct observer observer;

    if (observer_open(invocation, APM2_OBSERVE_CONFLICTS, observer_is_client(invocation),
                      &observer) == APM_OK)
        observer_print_all(&observer, "conflicts", print_table);
    if (observer_meets_release(&observer))
        replay(&observer);
    return observer_close(&observer);
}
