#include <stdlib.h>

#include "services/cli/front/object_read.h"
#include "services/cli/line/say.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "services/cli/output/value_text.h"

static void print_fields(json_t *json)
{
    char *value = value_text(json);
    const char *name;
    json_t *member;

    json_object_foreach(json, name, member)
    {
        char text[SCALAR_BYTES];
        if (strncmp(name, "value", strlen("value")) == 0 || strcmp(name, "data") == 0)
            continue;
        scalar_text(member, text);
        print_field(name, "%s", json_is_string(member) ? json_string_value(member) : text);
    }
    print_field(json_object_get(json, "data") != nullptr ? "data" : "value", "%s", value);
    free(value);
}

static void print(const struct invocation *invocation, const struct apm2_call *call,
                  struct command_error *error)
{
    const struct apm2_objects *objects = apm2_call_objects(call);

    if (objects->n == 0) {
        (void)command_fail(error, APM_ERR_NOT_FOUND, "no object is named %s", invocation->args[0]);
        command_hint(error, "apm2 object list");
        return;
    }
    json_t *answer = json_loads(apm2_call_json(call), JSON_ALLOW_NUL, nullptr);
    json_t *json = json_array_get(json_object_get(answer, "objects"), 0);
    if (say_is_json(invocation)) {
        (void)json_object_set(json, "namespace", json_object_get(answer, "namespace"));
        (void)json_object_set(json, "confirmed", json_object_get(answer, "confirmed"));
        output_json(json);
    } else if (objects->list[0]->type != nullptr || has_option(invocation, OPTION_verbose)) {
        print_fields(json);
    } else {
        value_print(span_of(objects->list[0]->value, objects->list[0]->value_size), json);
    }
    json_decref(answer);
}

int cmd_object_get(const struct invocation *invocation)
{
    return object_read(invocation,
                       (struct apm2_selection){.name = invocation->args[0], .skips_revision = true},
                       print);
}
