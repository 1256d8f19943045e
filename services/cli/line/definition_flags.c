#include "services/cli/line/definition_flags.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "services/cli/line/key_file.h"
#include "services/cli/line/parse_value.h"

static enum apm_err add_approver(const char *text, struct definition_flags *flags,
                                 struct command_error *error)
{
    struct error_detail detail = {""};
    struct sign_pair pair;

    if (flags->options.n_approvers == DEFINITION_APPROVERS_MAX)
        return command_fail(error, APM_ERR_USAGE, "--approver: a type has at most %u approvers",
                            DEFINITION_APPROVERS_MAX);
    enum apm_err err = key_file_read_any(text, &pair, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "--approver: %s", detail.text);
    flags->keys[flags->options.n_approvers++] = pair.public_key;
    sodium_memzero(&pair, sizeof(pair));
    return APM_OK;
}

enum apm_err definition_flags_read(const struct invocation *invocation,
                                   struct definition_flags *ret_flags,
                                   struct command_error *ret_error)
{
    struct definition_options *options = &ret_flags->options;
    uint64_t need = 0;

    *options = (struct definition_options){.approvers = ret_flags->keys};
    enum apm_err err = parse_u64(invocation, OPTION_need,
                                 (struct bounds){1, DEFINITION_APPROVERS_MAX}, &need, ret_error);
    options->need = (uint32_t)need;
    if (err == APM_OK)
        err = parse_ms(invocation, OPTION_expires, &options->expires_ms, ret_error);
    if (err == APM_OK && has_option(invocation, OPTION_expires) &&
        (options->expires_ms == 0 || options->expires_ms > DEFINITION_LAPSE_MAX_MS))
        return command_fail(ret_error, APM_ERR_USAGE, "--expires: must be from 1ms to 365d");
    for (uint32_t i = 0; i < invocation->n_repeats && err == APM_OK; i++)
        if (invocation->repeats[i].option == OPTION_approver)
            err = add_approver(invocation->repeats[i].value, ret_flags, ret_error);
    return err;
}

/* JSON Schema allows a required field that the schema forbids, but it is almost always a typo. */
/* NOLINTNEXTLINE(misc-no-recursion): a payload's schema has at most 8 levels */
static void note_forbidden_fields(const char *step, json_t *schema)
{
    json_t *properties = json_object_get(schema, "properties"), *field;
    const json_t *required = json_object_get(schema, "required");
    const bool is_closed = json_is_false(json_object_get(schema, "additionalProperties"));
    const char *name;

    if (!json_is_object(schema))
        return;
    for (size_t i = 0; is_closed && i < json_array_size(required); i++) {
        field = json_array_get(required, i);
        if (json_object_getn(properties, json_string_value(field), json_string_length(field)))
            continue;
        char *quoted = json_dumps(field, JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
        (void)fprintf(stderr,
                      "apm2: note: steps.%s.payload: %s is required but not among the "
                      "`properties`, so no value can fit; check its spelling\n",
                      step, quoted != NULL ? quoted : "a field");
        free(quoted);
    }
    json_object_foreach(properties, name, field) note_forbidden_fields(step, field);
    note_forbidden_fields(step, json_object_get(schema, "items"));
}

static void note_doubts(const struct definition *definition)
{
    json_t *json = definition_json(definition), *step;
    const char *name;

    json_object_foreach(json_object_get(json, "steps"), name, step)
        note_forbidden_fields(name, json_object_get(step, "payload"));
    json_decref(json);
}

enum apm_err definition_flags_load(const struct invocation *invocation, const char *source,
                                   struct definition **ret_definition,
                                   struct command_error *ret_error)
{
    struct error_detail detail = {""};
    struct definition_flags flags;
    enum apm_err err = definition_flags_read(invocation, &flags, ret_error);

    if (err != APM_OK)
        return err;
    err = definition_load(source, &flags.options, ret_definition, &detail);
    if (err == APM_OK && !say_is_json(invocation))
        note_doubts(*ret_definition);
    return err == APM_OK ? APM_OK : command_fail(ret_error, err, "%s", detail.text);
}
