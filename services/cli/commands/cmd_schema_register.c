#include <stdio.h>
#include <string.h>

#include "common/pure/base/hash.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/definition_doubts.h"
#include "services/cli/line/definition_flags.h"
#include "services/cli/line/parse_value.h"
#include "services/cli/ops/object/key_naming.h"
#include "services/cli/ops/schema/schema_change.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static void print(const struct invocation *invocation, const struct schema_change *change,
                  json_t *notes)
{
    const struct schema_row *row = &change->row;

    if (say_is_json(invocation)) {
        json_t *json = schema_row_json(row, true);
        (void)json_object_set_new(json, "prefix", json_string(change->prefix));
        (void)json_object_set_new(json, "changed", json_boolean(!change->is_unchanged));
        (void)json_object_set(json, "notes", notes);
        output_json(json);
        json_decref(json);
        return;
    }
    (void)printf("%s version %llu %s for %s in %s, digest %s\n", row->type,
                 (unsigned long long)row->version,
                 change->is_unchanged ? "was in force already" : "is in force", change->prefix,
                 row->space, hash_to_text(&row->digest).text);
}

static bool has_open_schema(const json_t *notes)
{
    for (size_t i = 0; i < json_array_size(notes); i++)
        if (strcmp(json_text(json_array_get(notes, i), "what"), DOUBT_OF_OPEN_SCHEMA) == 0)
            return true;
    return false;
}

int cmd_schema_register(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct definition *wanted = nullptr;
    struct schema_change change;
    json_t *notes = nullptr;

    if (definition_flags_import(invocation, invocation->args[0], &wanted, &notes, &error) != APM_OK)
        return say_error(invocation, &error);
    enum apm_err err = schema_change_open(&invocation->target, parse_prefix(invocation),
                                          has_option(invocation, OPTION_breaking), &change, &error);
    change.wanted = wanted;
    if (err == APM_OK && change.present == nullptr && has_open_schema(notes) &&
        confirm_has_person(invocation))
        err = confirm(invocation, "A later field will need --breaking", &error);
    if (err == APM_OK && schema_change_register(&change, &error) == APM_OK) {
        const struct option_values keys = definition_flags_named_keys(invocation);
        key_naming_give_all(&change.submitter, option_words(&keys));
        print(invocation, &change, notes);
    }
    json_decref(notes);
    if (change.lacks_approval)
        command_hint(
            &error,
            "%u of its approvers%-s first run `apm2 schema approve` with the same file and "
            "options, and their own --key; then repeat this",
            definition_approvers(change.present).need, schema_change_groups_note(&change));
    schema_change_release(&change);
    return say_error(invocation, &error);
}
