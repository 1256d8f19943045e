#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "services/cli/front/observe_command.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/observe/observe_state.h"
#include "services/cli/ops/observe/observer.h"
#include "services/cli/output/output_text.h"

static void print_table(struct observer *observer, const json_t *all)
{
    static const char *const headers[] = {"ID", "KIND", "RULE", "AUTHOR", "DEFECTS", "VALUE"};
    struct table table;
    size_t i = 0;
    json_t *object = nullptr;

    table_init(&table, headers, N_ELEMENTS(headers));
    json_array_foreach((json_t *)(uintptr_t)all, i, object)
    {
        char n_defects[24];
        char *value = observer_text(json_object_get(object, "value"));
        (void)snprintf(n_defects, sizeof(n_defects), "%zu",
                       json_array_size(json_object_get(object, "defects")));
        table_add(&table,
                  (const char *[]){json_text(object, "id"), json_text(object, "kind"),
                                   json_text(object, "rule"),
                                   observer_author(observer, object).text, n_defects, value});
        free(value);
    }
    table_print(&table);
}

static void print(const struct invocation *invocation, struct observer *observer,
                  const struct observe_state *state)
{
    const struct hash_text text = hash_to_text(&state->digest);
    const bool has_digest = observer->session == nullptr;

    if (say_is_json(invocation)) {
        json_t *body = json_pack("{s:O}", "state", state->values);
        if (has_digest)
            json_object_update_new(body, json_pack("{s:s, s:I, s:I}", "digest", text.text,
                                                   "observations", (json_int_t)state->n_records,
                                                   "held", (json_int_t)state->n_held));
        json_object_set_new(body, "nodes", json_integer((json_int_t)state->n_nodes));
        observer_print_json(body);
        json_decref(body);
        return;
    }
    print_table(observer, state->values);
    if (has_digest)
        (void)printf("digest %s of %llu observations\n", text.text,
                     (unsigned long long)state->n_records);
    observer_print_nodes(state->n_nodes);
}

int cmd_observe_state(const struct invocation *invocation)
{
    struct observe_state state = {};
    struct observer observer;

    if (observer_start(invocation, APM2_OBSERVE_LIST, OBSERVE_EITHER, &observer) == APM_OK &&
        observe_state_read(&observer, &state) == APM_OK)
        print(invocation, &observer, &state);
    json_decref(state.values);
    return observer_finish(invocation, &observer);
}
