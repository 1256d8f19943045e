#include <stdio.h>

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "services/cli/cluster/known_namespace.h"
#include "services/cli/cluster/observed_state.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static void print_table(const json_t *all)
{
    static const char *const headers[] = {"ID", "KIND", "RULE", "AUTHOR", "DEFECTS", "VALUE"};
    struct table table;
    size_t i = 0;
    json_t *object = NULL;

    table_init(&table, headers, N_ELEMENTS(headers));
    json_array_foreach((json_t *)(uintptr_t)all, i, object)
    {
        char n_defects[24];
        char *value = json_dumps(json_object_get(object, "value"), JSON_COMPACT | JSON_ENCODE_ANY);
        (void)snprintf(n_defects, sizeof(n_defects), "%zu",
                       json_array_size(json_object_get(object, "defects")));
        table_add(&table, (const char *[]){json_text(object, "id"), json_text(object, "kind"),
                                           json_text(object, "rule"), json_text(object, "author"),
                                           n_defects, value != NULL ? value : ""});
        free(value);
    }
    table_print(&table);
}

static void print(const struct invocation *invocation, const struct observed_state *state)
{
    const struct hash digest = fold_digest(state->versions, state->n);
    const struct hash_text text = hash_to_text(&digest);
    json_t *all = observed_state_json(state);

    if (say_is_json(invocation)) {
        json_t *body =
            json_pack("{s:O, s:s, s:I, s:I}", "state", all, "digest", text.text, "observations",
                      (json_int_t)state->n_records, "held", (json_int_t)state->n_held);
        output_json(body);
        json_decref(body);
    } else {
        print_table(all);
        (void)printf("digest %s of %llu observations\n", text.text,
                     (unsigned long long)state->n_records);
    }
    json_decref(all);
}

int cmd_observe_state(const struct invocation *invocation)
{
    const char *space = invocation->option[OPTION_namespace];
    const char *key = invocation->n_args > 0 ? invocation->args[0] : "";
    struct command_error error = {0};
    struct observed_state state;
    struct wire_observe_list list = {
        .limit = UINT64_MAX,
        .space = log_text(space != NULL ? space : "kernel"),
        .kind = log_text(invocation->option[OPTION_kind]),
        .key = log_text(key),
    };

    enum apm_err err = observed_state_read(invocation, &list, OBSERVED_STATE, &state, &error);
    if (err == APM_OK && state.n == 0)
        err = known_namespace_check(invocation, &error);
    if (err == APM_OK && state.n == 0 && key[0] != 0)
        err = command_fail(&error, APM_ERR_NOT_FOUND, "nobody has observed %s in namespace %.*s",
                           key, (int)list.space.size, (const char *)list.space.data);
    if (err == APM_OK)
        print(invocation, &state);
    observed_state_release(&state);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
