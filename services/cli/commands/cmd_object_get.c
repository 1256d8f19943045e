#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "services/cli/line/say.h"
#include "services/cli/object/object_read.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "services/cli/output/value_text.h"
#include "common/pure/base/utf8.h"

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

static bool is_plain_text(const struct apm2_object *object, const json_t *json)
{
    bool is_plain = json_object_get(json, "value") != nullptr;

    for (struct span rest = span_of(object->value, object->value_size);
         is_plain && rest.size > 0;) {
        const uint32_t character = utf8_take(&rest);
        is_plain = character == '\n' || character == '\t' || !utf8_is_hidden(character);
    }
    return is_plain;
}

/* A file or a pipe gets exactly the bytes that were stored. */
static void print_value(const struct apm2_object *object, const json_t *json)
{
    const char *bytes = object->value;
    bool is_terminal = isatty(STDOUT_FILENO) == 1;

    if (is_terminal && !is_plain_text(object, json)) {
        char *text = value_text(json);
        (void)puts(text);
        free(text);
        return;
    }
    (void)fwrite(bytes, 1, object->value_size, stdout);
    if (is_terminal && (object->value_size == 0 || bytes[object->value_size - 1] != '\n'))
        (void)putchar('\n');
}

static void print(const struct invocation *invocation, const struct apm2_call *call,
                  struct command_error *error)
{
    const struct apm2_objects *objects = apm2_call_objects(call);

    if (objects->n == 0) {
        (void)command_fail(error, APM_ERR_NOT_FOUND, "no object is named %s", invocation->args[0]);
        command_hint(error, "apm2 object list%s", namespace_flag(&invocation->target).text);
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
        print_value(objects->list[0], json);
    }
    json_decref(answer);
}

int cmd_object_get(const struct invocation *invocation)
{
    return object_read(invocation,
                       (struct apm2_selection){.name = invocation->args[0], .skips_revision = true},
                       print);
}
