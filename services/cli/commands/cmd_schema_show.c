#include "services/cli/line/say.h"
#include "services/cli/ops/schema/schema_choice.h"
#include "services/cli/output/output_json.h"

/* The schema itself; with --json all that is known of it. */
int cmd_schema_show(const struct invocation *invocation)
{
    struct command_error error = {0};
    const struct listed_schema *listed = nullptr;
    struct schema_source source;
    json_t *schema = nullptr;

    if (schema_source_read(&invocation->target, &source, &error) == APM_OK &&
        schema_choose(&source, invocation->args[0], invocation->option[OPTION_prefix], &listed,
                      &error) == APM_OK &&
        schema_source_json(&source, &listed->row, &schema, &error) == APM_OK) {
        json_t *body = listed_schema_json(listed);
        (void)json_object_set_new(body, "schema", schema);
        output_json(say_is_json(invocation) ? body : schema);
        json_decref(body);
    }
    schema_source_release(&source);
    return say_error(invocation, &error);
}
