#include <stdio.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/cli/cluster/known_namespace.h"
#include "services/cli/cluster/observed_state.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

/* One row for each side. */
static void print_table(const json_t *all)
{
    static const char *const headers[] = {"ID", "KIND", "AUTHOR", "AGE", "WON", "VALUE"};
    uint64_t now_ms = clock_wall_ms();
    struct table table;
    size_t i = 0, j = 0;
    json_t *conflict = NULL, *side = NULL;

    table_init(&table, headers, N_ELEMENTS(headers));
    json_array_foreach((json_t *)(uintptr_t)all, i, conflict)
    {
        json_array_foreach(json_object_get(conflict, "sides"), j, side)
        {
            uint64_t time_ms = json_u64(side, "time_ms");
            char *value =
                json_dumps(json_object_get(side, "value"), JSON_COMPACT | JSON_ENCODE_ANY);
            char age[32];
            age_text(now_ms > time_ms ? now_ms - time_ms : 0, age);
            table_add(&table,
                      (const char *[]){json_text(conflict, "id"), json_text(conflict, "kind"),
                                       json_text(side, "author"), age,
                                       json_flag(side, "won") ? "yes" : "no",
                                       value != NULL ? value : ""});
            free(value);
        }
    }
    table_print(&table);
}

static void print(const struct invocation *invocation, const json_t *all)
{
    if (say_is_json(invocation)) {
        json_t *body = json_pack("{s:O}", "conflicts", all);
        output_json(body);
        json_decref(body);
    } else if (json_array_size(all) == 0) {
        (void)printf("no conflicts\n");
    } else {
        print_table(all);
    }
}

int cmd_observe_conflicts(const struct invocation *invocation)
{
    const char *space = invocation->option[OPTION_namespace];
    struct command_error error = {0};
    struct observed_state state = {.n = 0};
    uint64_t period_ms = 0;
    struct wire_observe_list list = {
        .limit = UINT64_MAX,
        .space = log_text(space != NULL ? space : "kernel"),
        .kind = log_text(invocation->option[OPTION_kind]),
    };

    enum apm_err err = parse_ms(invocation, OPTION_since, &period_ms, &error);
    if (err == APM_OK)
        err = observed_state_read(invocation, &list, OBSERVED_CLAIMS, &state, &error);
    if (err == APM_OK && state.n == 0)
        err = known_namespace_check(invocation, &error);
    if (err == APM_OK) {
        uint64_t now_ms = clock_wall_ms();
        json_t *all = observed_conflicts_json(
            &state, period_ms > 0 && period_ms < now_ms ? now_ms - period_ms : 0);
        print(invocation, all);
        json_decref(all);
    }
    observed_state_release(&state);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
