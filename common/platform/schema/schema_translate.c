#include "common/platform/schema/schema_translate.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "common/platform/schema/keyword_guess.h"
#include "common/platform/schema/schema_locate.h"
#include "common/platform/schema/schema_rewrite.h"
#include "common/platform/schema/schema_tree.h"
#include "common/platform/schema/schema_universal.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/one_line.h"
#include "common/pure/base/utf8.h"
#include "common/pure/schema/definition.h"
#include "common/pure/base/hash.h"

/* References and nullable fields take levels that the result does not have. */
#define DEPTH_MAX (3 * DEFINITION_DEPTH_MAX)
#define SCHEMAS_MAX (2 * DEFINITION_EXPANDED_MAX)
#define BYTES_MAX (8u * MIB)
constexpr unsigned REFUSALS_MAX = 100;

struct translator {
    const struct schema_report *report;
    struct schema_library library;
    struct definition_room *room;
    json_t *verdicts; /* of the compiler, by a keyword's bytes */
    json_t *file;     /* the one that the user named */
    size_t n_schemas, n_bytes;
    bool has_given_up;
};

/* One schema on the way from a payload down. */
struct visit {
    struct translator *translator;
    struct visit *parent;
    struct schema_scope scope;
    char *place; /* in the source */
    uint32_t depth;
    bool is_universal; /* it is recursive, but accepts every value */
};

/* ---- the report ---- */

struct schema_report schema_report_new(void)
{
    return (struct schema_report){.notes = json_object(), .refusals = json_object()};
}

void schema_report_release(struct schema_report *report)
{
    json_decref(report->notes);
    json_decref(report->refusals);
}

/* A text may be cut within a character, and come from a stranger's file. Free the result. */
static char *printable(const char *text)
{
    char *copy = mem_strdup(text);

    for (size_t at = 0, size; copy[at] != 0; at += size) {
        size = utf8_sequence_size(span_of(copy + at, strnlen(copy + at, 4)));
        if (size == 0)
            copy[at] = '?';
    }
    one_line_mask(copy, false);
    return copy;
}

void schema_report_note(const struct schema_report *report, const char *where, const char *what)
{
    char *place = printable(where), *text = printable(what);
    json_t *count = json_object_get(json_object_get(report->notes, text), "count");

    if (count != nullptr)
        (void)json_integer_set(count, json_integer_value(count) + 1);
    else
        (void)json_object_set_new(
            report->notes, text,
            json_pack("{s:s, s:s, s:i}", "what", text, "where", place, "count", 1));
    free(place);
    free(text);
}

void schema_report_refuse(const struct schema_report *report, const char *line)
{
    char *text = printable(line);

    (void)json_object_set_new(report->refusals, text, json_null());
    free(text);
}

void schema_report_mistake(const struct schema_report *report, const char *where, const char *what)
{
    char *line = report->is_lenient ? mem_printf("%s (`apm2 schema check` refuses this)", what)
                                    : mem_printf("%s%s%s", where, where[0] != 0 ? ": " : "", what);

    if (report->is_lenient)
        schema_report_note(report, where, line);
    else if (json_object_size(report->refusals) < REFUSALS_MAX)
        schema_report_refuse(report, line);
    free(line);
}

static void drop_constraint(void *context, const char *keyword, const char *advice)
{
    const struct visit *visit = context;
    char *where = mem_printf("%s.%.80s", visit->place, keyword);
    char *what =
        mem_printf("`%.64s` looks like a constraint, but is not checked; %s", keyword, advice);

    schema_report_mistake(visit->translator->report, where, what);
    free(where);
    free(what);
}

static void note(void *context, const char *what)
{
    const struct visit *visit = context;

    schema_report_note(visit->translator->report, visit->place, what);
}

__attribute__((format(printf, 3, 4))) static bool
refuse(const struct visit *visit, const char *keyword, const char *format, ...)
{
    struct translator *translator = visit->translator;
    struct buf line;
    va_list args;

    buf_init(&line, MIB);
    (void)buf_printf(&line, "%s%s%.80s: ", visit->place, keyword[0] != 0 ? "." : "", keyword);
    va_start(args, format);
    (void)buf_vprintf(&line, format, args);
    va_end(args);
    if (!translator->has_given_up)
        schema_report_refuse(translator->report, buf_str(&line));
    translator->has_given_up |= json_object_size(translator->report->refusals) >= REFUSALS_MAX;
    buf_release(&line);
    return false;
}

/* ---- keywords ---- */

/* What the validators' compiler says of this keyword alone: "" if it is accepted. */
static const char *verdict_on(struct translator *translator, const char *keyword, json_t *value)
{
    json_t *probe = json_pack("{s:s, s:{s:{s:s, s:{s:{s:O}}}}}", "type", "t", "steps", "t.t", "to",
                              "none", "payload", "items", keyword, value);
    const char *verdict = "is too large for a definition";
    struct schema_fault fault = {.why = ""};
    struct buf bytes;

    buf_init(&bytes, DEFINITION_BYTES_MAX);
    if (value_of_json_document(probe, &bytes, nullptr) == APM_OK) {
        const struct hash digest = definition_digest(buf_span(&bytes));
        const struct hash_text name = hash_to_text(&digest);
        if (json_object_get(translator->verdicts, name.text) == nullptr) {
            const struct definition *compiled =
                definition_read(buf_span(&bytes), translator->room, &fault);
            translator->n_bytes += compiled != nullptr ? definition_weight(compiled) : 0;
            (void)json_object_set_new(translator->verdicts, name.text, json_string(fault.why));
        }
        verdict = json_string_value(json_object_get(translator->verdicts, name.text));
    }
    translator->n_bytes += bytes.size > 0 ? bytes.size : DEFINITION_BYTES_MAX;
    buf_release(&bytes);
    json_decref(probe);
    return verdict;
}

static bool is_known_dialect(const json_t *value)
{
    static const char *const sites[] = {"//json-schema.org/", "//spec.openapis.org/",
                                        "//asyncapi.com/", "//iglucentral.com/"};
    const char *text = value_json_word(value);

    for (size_t i = 0; text != nullptr && i < N_ELEMENTS(sites); i++)
        if (strstr(text, sites[i]) != nullptr)
            return strstr(text, "draft-03") == nullptr;
    return false;
}

static bool drop_annotation(struct visit *visit, const char *keyword, const json_t *value)
{
    const bool is_format = strcmp(keyword, "format") == 0 && json_is_string(value);
    char *what = is_format
                     ? mem_printf("`format` \"%.64s\" is not checked", json_string_value(value))
                     : mem_printf("`%.64s` is taken as an annotation, and dropped", keyword);

    note(visit, what);
    free(what);
    return false;
}

static bool looks_like_field(struct visit *visit, const char *keyword, const json_t *value)
{
    json_t *type = json_object_get(value, "type");

    return type != nullptr && strncmp(keyword, "x-", 2) != 0 &&
           strcmp(keyword, "contentSchema") != 0 && strcmp(keyword, "example") != 0 &&
           verdict_on(visit->translator, "type", type)[0] == 0;
}

static bool drop_unknown(struct visit *visit, const char *keyword, const json_t *value)
{
    const char *guess = keyword_guess(visit->scope.schema, keyword);
    char *advice;

    if (json_is_null(value) && keyword[0] >= '0' && keyword[0] <= '9') /* {maximum: 1,000} */
        advice = mem_strdup("write a number without commas, and put a text with commas in quotes");
    else if (guess == nullptr)
        return drop_annotation(visit, keyword, value);
    else if (json_is_null(value))
        advice = mem_printf("write `%s`, a colon, a space and the value", guess);
    else
        advice = mem_printf("write `%s`, or put x- before an annotation", guess);
    drop_constraint(visit, keyword, advice);
    free(advice);
    return false;
}

/* In YAML, 1_000, 010 and NaN look like numbers, and `yes` like a boolean. */
static bool refuse_value(struct visit *visit, const char *keyword, const json_t *value,
                         const char *verdict)
{
    const char *text = value_json_word(value);

    if (text == nullptr || strcmp(keyword, "type") == 0 || strcmp(keyword, "pattern") == 0)
        return refuse(visit, keyword, "%s", verdict);
    return refuse(visit, keyword, "%s, but is the text \"%.32s\"", verdict, text);
}

/* JSON Schema takes any unknown keyword for an annotation, but a slip would leave a check out. */
static bool judge_unknown(struct visit *visit, const char *keyword, const json_t *value)
{
    const char *meant = keyword_meant(keyword);

    visit->translator->n_bytes += 128;
    /* TypeScript generators write this beside the keyword that it resembles. */
    if (meant != nullptr && strcmp(keyword, "tsAdditionalProperties") != 0)
        return refuse(visit, keyword,
                      "is not a supported keyword; write `%s`, or put x- before an annotation",
                      meant);
    if (looks_like_field(visit, keyword, value))
        return refuse(visit, keyword,
                      "is not a supported keyword; fields belong under `properties`");
    return drop_unknown(visit, keyword, value);
}

static bool keeps(struct visit *visit, const char *keyword, json_t *value)
{
    const char *verdict;

    switch (keyword_role(keyword)) {
    case KEYWORD_CHECK:
        verdict = verdict_on(visit->translator, keyword, value);
        return verdict[0] == 0 || refuse_value(visit, keyword, value, verdict);
    case KEYWORD_REMARK:
        if (verdict_on(visit->translator, keyword, value)[0] == 0)
            return true;
        if (strcmp(keyword, "examples") == 0 || !looks_like_field(visit, keyword, value))
            return drop_annotation(visit, keyword, value);
        drop_constraint(visit, keyword, "fields belong under `properties`");
        return false;
    case KEYWORD_STRUCTURE:
        if (strcmp(keyword, "$schema") == 0 && !is_known_dialect(value))
            return refuse(
                visit, keyword,
                "names an unknown dialect; remove it if this is JSON Schema of draft 4 or later");
        return strcmp(keyword, "nullable") == 0 &&
               (json_is_boolean(value) || refuse(visit, keyword, "must be true or false"));
    case KEYWORD_UNSUPPORTED:
        return refuse(
            visit, keyword,
            "is not a supported keyword in this form; `apm2 help schema check` lists the keywords");
    case KEYWORD_UNKNOWN:
        return judge_unknown(visit, keyword, value);
    case KEYWORD_SCHEMAS:
    case KEYWORD_NAMED:
        break;
    }
    return true;
}

/* ---- schemas ---- */

static bool is_within_limits(const struct visit *visit)
{
    struct translator *translator = visit->translator;

    if (visit->depth > DEPTH_MAX)
        (void)refuse(visit, "", "schemas may be nested at most %u levels deep",
                     DEFINITION_DEPTH_MAX);
    else if (translator->n_schemas > SCHEMAS_MAX || translator->n_bytes > BYTES_MAX)
        (void)refuse(visit, "",
                     "the schemas and their references expand to more than %u schemas or 8 MiB",
                     DEFINITION_EXPANDED_MAX);
    else
        return !translator->has_given_up;
    translator->has_given_up = true;
    return false;
}

static json_t *translate(struct visit *parent, struct schema_scope scope, char *place);

static json_t *translate_subschema(void *context, json_t *subschema, struct schema_slot slot)
{
    struct visit *visit = context;
    char *place = slot.index >= 0 ? mem_printf("%s.%s[%d]", visit->place, slot.keyword, slot.index)
                                  : mem_printf("%s.%s%s%.80s", visit->place, slot.keyword,
                                               slot.name != nullptr ? "." : "",
                                               slot.name != nullptr ? slot.name : "");

    visit->translator->n_bytes += slot.name != nullptr ? strlen(slot.name) : 0;
    return translate(
        visit, schema_scope_enter(&visit->translator->library, visit->scope, subschema), place);
}

/* Marks the schemas of a cycle that accept every value. One of them is enough to end the cycle. */
static bool end_cycle(struct visit *last, const struct visit *first)
{
    bool has_end = false;

    for (struct visit *one = last; one != nullptr && one != first->parent; one = one->parent) {
        one->is_universal =
            one->is_universal || schema_is_universal(&one->translator->library, one->scope);
        has_end |= one->is_universal;
    }
    return has_end;
}

/* False: there is nothing to translate. */
static bool find_target(struct visit *visit, const char *reference, struct schema_scope *ret_target)
{
    struct error_detail why = {""};

    if (!schema_locate(&visit->translator->library, &visit->scope, reference, ret_target, &why))
        return refuse(visit, "$ref", "%.200s: %s", reference, why.text);
    for (const struct visit *above = visit; above != nullptr; above = above->parent)
        if (above->scope.schema == ret_target->schema)
            return !end_cycle(visit, above) &&
                   refuse(visit, "$ref",
                          "%.200s is a cyclic reference; write out as many levels as you need, and "
                          "end with {}",
                          reference);
    return true;
}

static void add_reference(struct visit *visit, const json_t *value, json_t *result)
{
    const char *reference = value_json_word(value);
    struct schema_scope target;

    visit->translator->n_bytes += json_string_length(value);
    if (reference == nullptr) {
        (void)refuse(visit, "$ref",
                     "must be a string; in YAML, a text that begins with # needs quotes");
        return;
    }
    if (!find_target(visit, reference, &target))
        return;
    const char *folder_end = strrchr(target.path, '/');
    const bool is_elsewhere =
        reference[0] == '#' && target.file != visit->translator->file && folder_end != nullptr;
    if (visit->depth > 1)
        note(visit, "a reference was resolved");
    schema_also(result,
                translate(visit, target,
                          mem_printf("%s%.200s", is_elsewhere ? folder_end + 1 : "", reference)));
}

/* Generators repeat the target's type beside a reference, and sometimes its other keywords. */
static void drop_beside_reference(struct visit *visit, const char *keyword, const json_t *value)
{
    const char *reference = value_json_word(json_object_get(visit->scope.schema, "$ref"));
    struct error_detail ignored = {""};
    struct schema_scope target;

    if (strcmp(keyword, "type") != 0 && reference != nullptr &&
        schema_locate(&visit->translator->library, &visit->scope, reference, &target, &ignored) &&
        !json_equal(value, json_object_get(target.schema, keyword)))
        drop_constraint(
            visit, keyword,
            "up to draft 7 it means nothing beside `$ref`, so move the reference into `allOf`");
    else
        note(visit,
             "the keywords beside `$ref` were dropped, since they mean nothing up to draft 7");
}

static json_t *translate_object(struct visit *visit)
{
    const struct rewrite_listener listener = {note, drop_constraint, visit};
    const json_t *reference = json_object_get(visit->scope.schema, "$ref");
    json_t *own = json_copy(visit->scope.schema), *kept = json_object(), *value;
    const char *keyword;

    schema_modernise(own, &listener);
    json_object_foreach(own, keyword, value)
    {
        if (!is_within_limits(visit) || !keeps(visit, keyword, value))
            continue;
        if (reference == nullptr || !visit->scope.is_old || keyword_role(keyword) >= KEYWORD_REMARK)
            (void)json_object_set(kept, keyword, value);
        else if (!json_is_true(value) || keyword_role(keyword) == KEYWORD_CHECK)
            drop_beside_reference(visit, keyword, value);
    }
    json_t *result = schema_map(kept, translate_subschema, visit);
    if (reference != nullptr)
        add_reference(visit, reference, result);
    if (visit->is_universal) {
        note(visit, "a recursive schema that accepts every value became {}");
        (void)json_object_clear(result);
    }
    schema_simplify(result, &listener);
    json_decref(own);
    json_decref(kept);
    return result;
}

/* Takes the place. */
static json_t *translate(struct visit *parent, struct schema_scope scope, char *place)
{
    struct visit visit = {parent->translator, parent, scope, place, parent->depth + 1, false};
    json_t *result = json_boolean(!json_is_false(scope.schema));

    visit.translator->n_schemas++;
    if (is_within_limits(&visit) && json_is_object(scope.schema))
        result = translate_object(&visit);
    else if (!json_is_boolean(scope.schema))
        (void)refuse_value(&visit, "", scope.schema,
                           "must be a schema, such as {\"type\": \"string\"}");
    free(place);
    return result;
}

void schema_translate(json_t *definition, const char *path, json_t *file,
                      const struct schema_report *report)
{
    struct translator translator = {.report = report,
                                    .library = schema_library_new(),
                                    .room = mem_resize(nullptr, sizeof(struct definition_room)),
                                    .verdicts = json_object(),
                                    .file = file};
    const bool is_bare = json_object_get(file, "steps") == nullptr;
    struct visit root = {.translator = &translator};
    const char *name;
    json_t *step;

    json_object_foreach(json_object_get(definition, "steps"), name, step)
    {
        json_t *payload = json_object_get(step, "payload");
        if (payload == nullptr)
            continue;
        struct schema_scope scope =
            schema_scope_of(&translator.library, path, file, is_bare ? file : payload);
        scope.schema = payload;
        json_t *result = translate(&root, scope, mem_printf("steps.%.80s.payload", name));
        (void)json_object_set(step, "payload", translator.has_given_up ? json_true() : result);
        json_decref(result);
    }
    if (translator.library.doubt.text[0] != 0)
        schema_report_mistake(report, "", translator.library.doubt.text);
    schema_library_release(&translator.library);
    json_decref(translator.verdicts);
    free(translator.room);
}
