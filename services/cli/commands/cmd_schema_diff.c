#include <stdio.h>
#include <unistd.h>

#include "common/platform/schema/definition_diff.h"
#include "services/cli/line/definition_flags.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/schema/schema_choice.h"
#include "services/cli/output/output_json.h"

struct side {
    struct definition *definition;
    char label[EVENT_RESOURCE_MAX + 128];
};

static enum apm_err read_listed(struct schema_source *source, const struct listed_schema *listed,
                                struct side *side, struct command_error *error)
{
    const struct schema_row *row = &listed->row;

    if (!row->is_registered)
        return command_fail(error, APM_ERR_USAGE, "%s is built in, and has only one version",
                            row->type);
    (void)snprintf(side->label, sizeof(side->label), "%s@%llu", row->prefix,
                   (unsigned long long)row->version);
    return schema_source_definition(source, row, &side->definition, error);
}

/* A registered version, or else a file. */
static enum apm_err read_named(const struct invocation *invocation, struct schema_source *source,
                               const char *name, struct side *side, struct command_error *error)
{
    const struct listed_schema *listed = nullptr;
    enum apm_err err =
        schema_choose(source, name, invocation->option[OPTION_prefix], &listed, error);

    if (err == APM_OK)
        return read_listed(source, listed, side, error);
    if (err != APM_ERR_NOT_FOUND || (access(name, F_OK) != 0 && strstr(name, ".json") == nullptr &&
                                     strstr(name, "#/") == nullptr))
        return err;
    *error = (struct command_error){0};
    (void)snprintf(side->label, sizeof(side->label), "%s", name);
    return definition_flags_load(invocation, name, &side->definition, error);
}

/* The version that is named, and the one before it. */
static enum apm_err read_last_change(const struct invocation *invocation,
                                     struct schema_source *source, struct side sides[2],
                                     struct command_error *error)
{
    const struct listed_schema *listed = nullptr;
    enum apm_err err = schema_choose(source, invocation->args[0], invocation->option[OPTION_prefix],
                                     &listed, error);

    if (err == APM_OK)
        err = read_listed(source, listed, &sides[1], error);
    if (err != APM_OK)
        return err;
    struct schema_row before = listed->row;
    before.version--;
    before.seq = UINT64_MAX;
    listed = schema_source_in_place_of(source, &before);
    if (listed != nullptr)
        return read_listed(source, listed, &sides[0], error);
    if (before.version > 0)
        (void)command_fail(error, APM_ERR_NOT_FOUND,
                           "the version before %s was dropped to make room for newer ones",
                           sides[1].label);
    else
        (void)command_fail(error, APM_ERR_NOT_FOUND, "%s is the first version of %s",
                           sides[1].label, before.type);
    command_hint(error, "name a second version or a file, or see it with `apm2 schema show %s`",
                 sides[1].label);
    return error->err;
}

/* Returns whether the second is compatible. */
static bool print(const struct invocation *invocation, const struct side sides[2])
{
    struct schema_fault fault;
    bool is_compatible = definition_is_compatible(sides[0].definition, sides[1].definition, &fault);
    const struct schema_fault_text why =
        is_compatible ? (struct schema_fault_text){""} : schema_fault_text(&fault);
    json_t *changes = definition_diff(sides[0].definition, sides[1].definition);
    json_t *body = json_pack("{s:s, s:s, s:o, s:b, s:s*}", "old", sides[0].label, "new",
                             sides[1].label, "changes", changes, "compatible", is_compatible, "why",
                             is_compatible ? nullptr : why.text);
    struct buf text;

    buf_init(&text, JSON_BYTES_MAX);
    definition_diff_text(json_object_get(body, "changes"), &text);
    if (say_is_json(invocation))
        output_json(body);
    else
        (void)printf("from %s to %s\n%s%s%s\n", sides[0].label, sides[1].label, buf_str(&text),
                     text.size == 0  ? "no change"
                     : is_compatible ? "compatible"
                                     : "not compatible: ",
                     why.text);
    buf_release(&text);
    json_decref(body);
    return is_compatible;
}

int cmd_schema_diff(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct side sides[2] = {{.definition = nullptr}, {.definition = nullptr}};
    struct schema_source source;
    enum apm_err err = schema_source_read(&invocation->target, &source, &error);

    if (err == APM_OK && invocation->n_args == 1)
        err = read_last_change(invocation, &source, sides, &error);
    for (uint32_t i = 0; err == APM_OK && invocation->n_args == 2 && i < 2; i++)
        err = read_named(invocation, &source, invocation->args[i], &sides[i], &error);
    int code = err != APM_OK              ? say_error(invocation, &error)
               : print(invocation, sides) ? 0
                                          : apm_err_exit(APM_ERR_REJECTED);
    definition_free(sides[0].definition);
    definition_free(sides[1].definition);
    schema_source_release(&source);
    return code;
}
