#include "services/cli/front/schema_text.h"
#include "services/cli/line/definition_flags.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/schema/schema_change.h"

int cmd_schema_approve(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct definition *wanted = nullptr;
    struct schema_change change;
    json_t *notes = nullptr;

    if (definition_flags_import(invocation, invocation->args[0], &wanted, &notes, &error) != APM_OK)
        return say_error(invocation, &error);
    json_decref(notes);
    enum apm_err err = schema_change_open(&invocation->target, parse_prefix(invocation),
                                          has_option(invocation, OPTION_breaking), &change, &error);
    change.wanted = wanted;
    if (err == APM_OK && schema_change_approve(&change, &error) == APM_OK)
        schema_print_approved(invocation, &change);
    schema_change_release(&change);
    return say_error(invocation, &error);
}
