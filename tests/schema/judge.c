/*
 * Answers each line {"definition", "older"?, "payloads"?} of its input with one line:
 *
 *   {"refusal": TEXT}   or   {"refusals": [TEXT or null, ...], "breaks": TEXT or null}
 *
 * The payloads are those of the definition's first step. "breaks" tells why the definition is not
 * compatible with the older one.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/platform/schema/definition_json.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"

static json_t *judge_payloads(const struct definition *definition, const json_t *payloads)
{
    const struct span first = definition_step(definition, 0).name;
    char *name = mem_printf("%.*s", SCHEMA_NAME(first));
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

static void check_round_trip(const struct definition *definition)
{
    json_t *json = definition_json(definition);
    struct definition *again = NULL;

    MUST(definition_of_json(json, NULL, &again, NULL) == APM_OK);
    MUST(span_eq(definition_bytes(definition), definition_bytes(again)));
    MUST(definition_is_compatible(definition, again, NULL));
    definition_free(again);
    json_decref(json);
}

static json_t *judge(const json_t *question)
{
    const json_t *before = json_object_get(question, "older");
    struct definition *definition = NULL, *older = NULL;
    struct error_detail why = {""};
    struct schema_fault fault;

    enum apm_err err =
        definition_of_json(json_object_get(question, "definition"), NULL, &definition, &why);
    if (err == APM_OK && before != NULL)
        err = definition_of_json(before, NULL, &older, &why);
    if (err != APM_OK) {
        definition_free(definition);
        return json_pack("{s:s}", "refusal", why.text);
    }
    check_round_trip(definition);
    const bool breaks = older != NULL && !definition_is_compatible(older, definition, &fault);
    json_t *answer = json_pack(
        "{s:o, s:o}", "refusals", judge_payloads(definition, json_object_get(question, "payloads")),
        "breaks", breaks ? json_string(schema_fault_text(&fault).text) : json_null());
    definition_free(definition);
    definition_free(older);
    return answer;
}

int main(void)
{
    char *line = NULL;
    size_t capacity = 0;

    while (getline(&line, &capacity, stdin) > 0) {
        json_error_t error;
        json_t *question = json_loads(line, JSON_ALLOW_NUL, &error);
        json_t *answer =
            question != NULL ? judge(question) : json_pack("{s:s}", "unreadable", error.text);
        MUST(json_dumpf(answer, stdout, JSON_COMPACT) == 0);
        MUST(putchar('\n') != EOF && fflush(stdout) == 0);
        json_decref(answer);
        json_decref(question);
    }
    free(line);
    return 0;
}
