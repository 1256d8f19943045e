#include <stdio.h>

#include "services/cli/front/answer.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/output/output_text.h"

static void add_state(struct table *table, const json_t *state)
{
    char height[SCALAR_BYTES], id[17], time[LEASE_TIME_BYTES], certified[32] = "no";
    char agreeing[CELL_BYTES_MAX], differing[CELL_BYTES_MAX];
    bool is_file = json_flag(state, "file"), is_base = json_flag(state, "base");
    const char *kept = is_file && is_base ? "file, base"
                       : is_file          ? "file"
                       : is_base          ? "base"
                                          : "-";

    scalar_text(json_object_get(state, "height"), height);
    (void)snprintf(id, sizeof(id), "%s", json_text(state, "state"));
    const struct size_text size = size_text(json_u64(state, "bytes"));
    lease_time_text(json_u64(state, "time_ms"), time);
    if (json_flag(state, "certified"))
        (void)snprintf(certified, sizeof(certified), "epoch %llu",
                       (unsigned long long)json_u64(state, "certified_epoch"));
    names_text(json_object_get(state, "agreeing"), agreeing, sizeof(agreeing));
    names_text(json_object_get(state, "differing"), differing, sizeof(differing));
    table_add(table, (const char *[]){height, id, time, size.text, kept, certified,
                                      agreeing[0] != 0 ? agreeing : "-",
                                      differing[0] != 0 ? differing : "-"});
}

static void print_text(const json_t *body)
{
    static const char *const headers[] = {"HEIGHT",  "STATE",     "TIME",  "SIZE",
                                          "KEPT AS", "CERTIFIED", "AGREE", "DIFFER"};
    const json_t *states = json_object_get(body, "states");
    const char *error = json_text(json_object_get(body, "saved_states"), "save_error");
    struct table table;

    if (json_array_size(states) > 0) {
        table_init(&table, headers, N_ELEMENTS(headers));
        for (size_t i = 0; i < json_array_size(states); i++)
            add_state(&table, json_array_get(states, i));
        table_print(&table);
    } else {
        (void)printf("%s has no saved state yet: it saves one after about %llu events\n",
                     json_text(body, "node_id"),
                     (unsigned long long)json_u64(body, "state_interval"));
    }
    if (error[0] != 0)
        (void)printf("the last attempt to save failed: %s\n", error);
}

int cmd_ledger_states(const struct invocation *invocation)
{
    return ask_and_print(invocation, &(struct request){nullptr, "states", nullptr}, print_text);
}
