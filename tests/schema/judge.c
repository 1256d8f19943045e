/*
 * Answers each line {"definition", "older"?, "payloads"?} of its input with one line:
 *
 *   {"refusal": TEXT}   or   {"refusals": [TEXT or null, ...], "breaks": TEXT or null}
 *
 * The payloads are those of the definition's last step. "breaks" tells why the definition is not
 * compatible with the older one.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/platform/schema/definition_json.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"
#include "common/platform/schema/definition_file.h"

static json_t *judge_payloads(const struct definition *definition, const json_t *payloads)
{
    const struct span last = definition_step(definition, definition_n_steps(definition) - 1).name;
    char *name = mem_printf("%.*s", SCHEMA_NAME(last));
    json_t *refusals = json_array();

    for (size_t i = 0; i < json_array_size(payloads); i++) {
        struct error_detail why = {""};
        struct buf bytes;
        buf_init(&bytes, EVENT_BYTES_MAX);
        const enum apm_err err =
            definition_payload_of_json(definition, name, json_array_get(payloads, i), &bytes, &why);
        MUST(json_array_append_new(refusals, err == APM_OK ? json_null() : json_string(why.text)) ==
             0);
        buf_release(&bytes);
    }
    free(name);
    return refusals;
}

/* A string names a file. */
static enum apm_err load(json_t *json, struct definition **ret_definition,
                         struct error_detail *ret_detail)
{
    if (json_is_string(json))
        return definition_load(json_string_value(json), nullptr, ret_definition, ret_detail);
    struct schema_report report = schema_report_new();
    report.is_lenient = true; /* JSON Schema allows keywords that have no effect */
    const enum apm_err err = definition_translate(&(struct definition_source){.name = "-"}, json,
                                                  &report, ret_definition, ret_detail);

    schema_report_release(&report);
    return err;
}

static void check_round_trip(const struct definition *definition)
{
    json_t *json = definition_json(definition);
    struct definition *again = nullptr;

    MUST(load(json, &again, nullptr) == APM_OK);
    MUST(span_eq(definition_bytes(definition), definition_bytes(again)));
    MUST(definition_is_compatible(definition, again, nullptr));
    definition_free(again);
    json_decref(json);
}

static json_t *judge(const json_t *question)
{
    json_t *before = json_object_get(question, "older");
    struct definition *definition = nullptr, *older = nullptr;
    struct error_detail why = {""};
    struct schema_fault fault;

    enum apm_err err = load(json_object_get(question, "definition"), &definition, &why);
    if (err == APM_OK && before != nullptr)
        err = load(before, &older, &why);
    if (err != APM_OK) {
        definition_free(definition);
        return json_pack("{s:s}", "refusal", why.text);
    }
    check_round_trip(definition);
    const bool breaks = older != nullptr && !definition_is_compatible(older, definition, &fault);
    MUST(!breaks || !definition_is_compatible_in_rules_6(older, definition, nullptr));
    MUST(!breaks || !definition_is_compatible_in_rules_4(older, definition, nullptr));
    json_t *answer = json_pack(
        "{s:o, s:o}", "refusals", judge_payloads(definition, json_object_get(question, "payloads")),
        "breaks", breaks ? json_string(schema_fault_text(&fault).text) : json_null());
    definition_free(definition);
    definition_free(older);
    return answer;
}

int main(void)
{
    char *line = nullptr;
    size_t capacity = 0;

    while (getline(&line, &capacity, stdin) > 0) {
        json_error_t error;
        json_t *question = json_loads(line, JSON_ALLOW_NUL, &error);
        json_t *answer =
            question != nullptr ? judge(question) : json_pack("{s:s}", "unreadable", error.text);
        MUST(json_dumpf(answer, stdout, JSON_COMPACT) == 0);
        MUST(putchar('\n') != EOF && fflush(stdout) == 0);
        json_decref(answer);
        json_decref(question);
    }
    free(line);
    return 0;
}
