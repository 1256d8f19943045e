#include <stdio.h>
#include <stdlib.h>

#include "common/platform/observe/values_digest.h"
#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/known_namespace.h"
#include "services/cli/output/output_text.h"
#include "services/cli/observe/observer.h"
#include "common/platform/json/json_field.h"
#include "common/platform/proof/entry_json.h"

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

struct state {
    json_t *values;
    struct hash digest;
    uint64_t n_records, n_held, n_nodes;
};

static void print(struct observer *observer, const struct state *state)
{
    const struct hash_text text = hash_to_text(&state->digest);
    const bool has_digest = observer->session == nullptr;

    if (say_is_json(observer->invocation)) {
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

static void read_stored(struct observer *observer, struct state *state)
{
    observer->wants_versions = true;
    do {
        json_t *page = observer_read(observer);
        if (page == nullptr)
            return;
        values_json_extend(state->values, json_object_get(page, "values"));
        state->n_records += json_u64(page, "observations");
        state->n_held += json_u64(page, "held");
        if (json_u64(page, "nodes") < state->n_nodes)
            state->n_nodes = json_u64(page, "nodes");
        json_decref(page);
    } while (observer->after != nullptr);
    if (observer->session == nullptr)
        state->digest = values_digest(state->values);
}

int cmd_observe_state(const struct invocation *invocation)
{
    struct state state = {.values = json_array(), .n_nodes = VALIDATORS_MAX};
    const bool is_client = observer_is_client(invocation);
    struct observer observer;

    if (observer_open(invocation, APM2_OBSERVE_LIST, is_client, &observer) == APM_OK)
        read_stored(&observer, &state);
    const bool is_empty = observer.error.err == APM_OK && json_array_size(state.values) == 0;
    if (is_empty &&
        (is_client || known_namespace_check(&invocation->target, &observer.error) == APM_OK) &&
        log_text(observer.query.id).size > 0)
        (void)command_fail(&observer.error, APM_ERR_NOT_FOUND,
                           "nobody has observed %s in namespace %s", observer.query.id,
                           observer.query.space);
    if (observer.error.err == APM_OK)
        print(&observer, &state);
    json_decref(state.values);
    return observer_close(&observer);
}
