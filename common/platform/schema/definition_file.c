#include "common/platform/schema/definition_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/text_file.h"
#include "common/platform/schema/schema_locate.h"
#include "common/platform/schema/schema_share.h"
#include "common/platform/schema/schema_tree.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/must.h"

/* The end of a long path, so that the cause still fits into the detail. */
constexpr unsigned PATH_SHOWN_MAX = 48;

static bool has(const json_t *json, const char *name)
{
    return json_object_get(json, name) != nullptr;
}

/* From its "#"; empty: the name has none. */
static const char *fragment_of(const char *name)
{
    const char *fragment = strstr(name, "#/");

    return fragment != nullptr && access(name, F_OK) != 0 ? fragment : "";
}

static char *path_of(const char *name)
{
    return mem_printf("%.*s", (int)(strlen(name) - strlen(fragment_of(name))), name);
}

static bool is_usual_annotation(const char *name)
{
    static const char *const names[] = {"id", "version", "format", "example", "externalDocs"};

    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return strncmp(name, "x-", 2) == 0;
}

/* A schema without constraints has to be told from a file of data that was given by mistake. A
 * misspelt keyword counts, so that the translation refuses it with a suggestion. */
static bool has_only_keywords(json_t *file)
{
    for (void *at = json_object_iter(file); at != nullptr; at = json_object_iter_next(file, at)) {
        const char *name = json_object_iter_key(at);
        if (keyword_role(name) == KEYWORD_UNKNOWN && !is_usual_annotation(name) &&
            keyword_meant(name) == nullptr)
            return false;
    }
    return true;
}

static bool is_bare_schema(json_t *file)
{
    const char *type = value_json_word(json_object_get(file, "type"));

    return !has(file, "steps") && !has(file, "states") &&
           (has(file, "$ref") || schema_count_checks(file) > (type != nullptr) ||
            has(file, "$schema") || has(file, "$id") || has(file, "if") ||
            (type != nullptr ? strcmp(type, "object") == 0 : has_only_keywords(file)));
}

static json_t *type_around(const struct definition_source *source,
                           const struct schema_report *report)
{
    const char *type = source->type != nullptr ? source->type : "record",
               *fragment = fragment_of(source->name);
    char *what =
        mem_printf("the file is a schema, so it became a type with the steps %s.Put and %s.Deleted",
                   type, type);

    schema_report_note(report, "", what);
    free(what);
    return json_pack("{s:s, s:{s:{}}, s:{s+:{s:[s, s], s:s, s:{s:s}}, s+:{s:s, s:s}}}", "type",
                     type, "states", "stored", "steps", type, ".Put", "from", "none", "stored",
                     "to", "stored", "payload", "$ref", fragment[0] != 0 ? fragment : "#", type,
                     ".Deleted", "from", "stored", "to", "none");
}

/* Without the places where a file keeps schemas and YAML anchors. In YAML, `open:` is a state. */
static json_t *definition_in(json_t *file)
{
    json_t *document = json_object(), *value;
    const char *name;

    json_object_foreach(file, name, value)
    {
        if (strncmp(name, "x-", 2) != 0 && strcmp(name, "$defs") != 0 &&
            strcmp(name, "definitions") != 0 && strcmp(name, "components") != 0)
            (void)json_object_set_new(document, name, json_deep_copy(value));
    }
    json_t *states = json_object_get(document, "states");
    json_object_foreach(states, name, value)
    {
        if (json_is_null(value))
            (void)json_object_set_new(states, name, json_object());
    }
    return document;
}

/* A namespace has little room, so a large definition shares its schemas, and then loses its prose.
 */
static enum apm_err compile_small(json_t *document, const struct definition_options *options,
                                  const struct schema_report *report,
                                  struct definition **ret_definition, struct error_detail *detail)
{
    enum { AS_IT_IS, SHARED, BARE } form = AS_IT_IS;
    struct definition *definition = nullptr;
    enum apm_err err = definition_of_json(document, options, &definition, detail);

    while (form != BARE &&
           (err == APM_OK ? definition_bytes(definition).size > DEFINITION_BASIC_BYTES_MAX
                          : err == APM_ERR_TOO_LARGE)) {
        json_t *smaller = schema_share(document, ++form != BARE);
        definition_free(definition);
        definition = nullptr;
        err = definition_of_json(smaller, options, &definition, detail);
        json_decref(smaller);
    }
    if (err == APM_OK && form != AS_IT_IS)
        schema_report_note(report, "",
                           form == SHARED
                               ? "repeated and deeply nested schemas were moved to $defs"
                               : "the definition is large, so its schemas lost their descriptions "
                                 "and examples, and repeated ones were moved to $defs");
    if (err == APM_OK)
        *ret_definition = definition;
    return err;
}

/* A definition in the basic language keeps its digest, and so does one that `schema show` printed.
 */
static struct definition *as_it_is(const json_t *file, const struct definition_options *options)
{
    struct definition *definition = nullptr;

    if (definition_of_json(file, options, &definition, nullptr) != APM_OK ||
        !definition_is_extended(definition) || has(file, "$defs") || has(file, "retired"))
        return definition;
    definition_free(definition);
    return nullptr;
}

static void note_if_unchecked(const json_t *document, const struct schema_report *report)
{
    const char *name;
    json_t *step;

    json_object_foreach(json_object_get(document, "steps"), name, step)
    {
        if (has(step, "payload") && schema_count_checks(json_object_get(step, "payload")) == 0)
            schema_report_note(report, "",
                               "the schema accepts every payload; to use a schema within the file, "
                               "write FILE#/PATH");
    }
}

static enum apm_err translate(const struct definition_source *source, json_t *file,
                              const struct schema_report *report,
                              struct definition **ret_definition)
{
    const bool is_bare = fragment_of(source->name)[0] != 0 || is_bare_schema(file);
    json_t *document = is_bare ? type_around(source, report) : definition_in(file);
    char *path = path_of(source->name);
    struct error_detail why = {""};

    schema_translate(document, path, file, report);
    if (is_bare)
        note_if_unchecked(document, report);
    const enum apm_err err = compile_small(document, source->options, report, ret_definition, &why);
    if (err != APM_OK)
        schema_report_refuse(report, why.text);
    json_decref(document);
    free(path);
    return err;
}

enum apm_err definition_translate(const struct definition_source *source, json_t *file,
                                  const struct schema_report *report,
                                  struct definition **ret_definition,
                                  struct error_detail *ret_detail)
{
    const bool is_whole = fragment_of(source->name)[0] == 0;

    if (!json_is_object(file) && !json_is_true(file))
        return definition_of_json(file, nullptr, ret_definition, ret_detail);
    if (is_whole && (has(file, "openapi") || has(file, "asyncapi") || has(file, "swagger")))
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "describes a whole API; name one of its schemas, as in FILE#/%s/NAME",
                       has(file, "swagger") ? "definitions" : "components/schemas");
    struct definition *definition = is_whole ? as_it_is(file, source->options) : nullptr;
    const enum apm_err err =
        definition != nullptr ? APM_OK : translate(source, file, report, &definition);
    if (json_object_size(report->refusals) == 0) {
        *ret_definition = definition;
        return APM_OK;
    }
    definition_free(definition);
    return explain(ret_detail, err != APM_OK ? err : APM_ERR_BAD_INPUT, "%s",
                   json_object_iter_key(json_object_iter(report->refusals)));
}

static enum apm_err read_source(const char *source, struct buf *ret_text,
                                struct error_detail *detail)
{
    char names[128] = "";

    if (strcmp(source, "-") == 0 || strpbrk(source, "/.") != nullptr)
        return text_file_read(source, SCHEMA_FILE_BYTES_MAX, TEXT_FILE_DASH | TEXT_FILE_UNCHECKED,
                              ret_text, detail);
    for (uint32_t i = 0; i < n_shipped_definitions; i++) {
        const size_t size = strlen(names);
        if (strcmp(source, shipped_definitions[i].name) == 0) {
            buf_init(ret_text, SCHEMA_FILE_BYTES_MAX);
            MUST(buf_text(ret_text, shipped_definitions[i].text));
            return APM_OK;
        }
        (void)snprintf(names + size, sizeof(names) - size, "%s%s", i > 0 ? ", " : "",
                       shipped_definitions[i].name);
    }
    return explain(detail, APM_ERR_NOT_FOUND,
                   "%.48s: not a shipped definition (%s); for a file, write ./%.48s", source, names,
                   source);
}

/* `detail` comes with the YAML reader's doubt, if any. That is the likely cause of every refusal.
 */
static enum apm_err translate_doubted(const struct definition_source *source, json_t *file,
                                      const struct schema_report *report,
                                      struct definition **ret_definition,
                                      struct error_detail *detail)
{
    const struct error_detail doubt = *detail;

    if (doubt.text[0] == 0)
        return definition_translate(source, file, report, ret_definition, detail);
    schema_report_mistake(report, "", doubt.text);
    if (report->is_lenient &&
        definition_translate(source, file, report, ret_definition, detail) == APM_OK)
        return APM_OK;
    schema_report_refuse(report, doubt.text);
    return explain(detail, APM_ERR_BAD_INPUT, "%s", doubt.text);
}

enum apm_err definition_import(const struct definition_source *source,
                               const struct schema_report *report,
                               struct definition **ret_definition, struct error_detail *ret_detail)
{
    const char *name = source->name;
    const size_t hidden = strlen(name) > PATH_SHOWN_MAX ? strlen(name) - PATH_SHOWN_MAX : 0;
    char *path = path_of(name);
    struct error_detail why = {""};
    json_t *file = nullptr;
    struct buf text;

    enum apm_err err = read_source(path, &text, ret_detail);
    if (err == APM_OK) {
        err = schema_text_parse(path, buf_span(&text), &file, &why);
        buf_release(&text);
    }
    if (err == APM_OK)
        err = translate_doubted(source, file, report, ret_definition, &why);
    json_decref(file);
    free(path);
    if (err == APM_OK || why.text[0] == 0)
        return err;
    for (name += hidden; (*name & 0xc0) == 0x80;) /* to the start of a character */
        name++;
    return explain(ret_detail, err, "%s%s: %s", hidden > 0 ? "..." : "", name, why.text);
}

enum apm_err definition_load(const char *source, const struct definition_options *options,
                             struct definition **ret_definition, struct error_detail *ret_detail)
{
    struct schema_report report = schema_report_new();
    const enum apm_err err =
        definition_import(&(struct definition_source){.name = source, .options = options}, &report,
                          ret_definition, ret_detail);

    schema_report_release(&report);
    return err;
}
