#include "services/cli/cluster/key_names.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/schema/policy_json.h"
#include "services/cli/cluster/reading.h"
#include "services/cli/output/output_text.h"

json_t *key_names_read(const struct invocation *invocation)
{
    json_t *args = json_pack("{s:s*, s:o*}", "namespace", invocation->option[OPTION_namespace],
                             "stale", has_option(invocation, OPTION_stale) ? json_true() : NULL);
    json_t *body = NULL;
    const struct reading reading = {.invocation = invocation, .request = {NULL, "key_names", args}};
    struct command_error ignored = {0};
    json_t *names = policy_names_of(read_quietly(reading, &body, &ignored) == APM_OK ? body : NULL);

    json_decref(args);
    json_decref(body);
    return names;
}

struct key_label key_label(const char *key, const json_t *name)
{
    char *quoted = json_is_string(name) ? json_show(name, 0) : NULL;
    struct key_label label;

    if (quoted != NULL)
        (void)snprintf(label.text, sizeof(label.text), "%.*s (%.12s)", (int)strlen(quoted) - 2,
                       quoted + 1, key);
    else
        (void)snprintf(label.text, sizeof(label.text), "%.64s", key);
    free(quoted);
    return label;
}

struct key_label key_label_of(const json_t *person)
{
    return key_label(json_text(person, "key"), json_object_get(person, "name"));
}
