/* Events as people write them: what is taken comes back as JSON, and from that as is. */
#include <stdlib.h>

#include "common/platform/json/event_json.h"
#include "common/platform/json/json_read.h"
#include "tests/fuzz/fuzz.h"

static bool schema_of(const void *, enum event_type type, struct hash *ret_digest)
{
    *ret_digest = (struct hash){{(uint8_t)type}};
    return true;
}

static const struct event_json_context context = {.schema_of = schema_of, .hlc_wall_ms = 7};

static void check_again(const struct event_draft *draft)
{
    struct event_draft again;
    struct error_detail detail;
    json_t *json = event_json_of(span_of(draft->bytes, draft->size));
    MUST(json != nullptr);

    json_t *line = json_pack("{s:O, s:O, s:s}", "type", json_object_get(json, "type"), "payload",
                             json_object_get(json, "payload"), "namespace", draft->space);
    json_decref(json);
    MUST(line != nullptr);
    char *text = json_dumps(line, JSON_COMPACT);
    json_decref(line);
    MUST(text != nullptr);
    MUST(event_json_parse(span_of(text, strlen(text)), &context, &again, &detail) == APM_OK);
    free(text);
    MUST(again.size == draft->size && memcmp(again.bytes, draft->bytes, draft->size) == 0);
}

static void run(struct span input)
{
    struct event_draft draft;
    struct error_detail detail = {""};

    enum apm_err err = event_json_parse(input, &context, &draft, &detail);
    if (err == APM_OK)
        check_again(&draft);
    else
        MUST(detail.text[0] != 0);
}

const struct fuzz_target fuzz_target = {
    .run = run, .heap_base = JSON_COST_INPUT + 16 * KIB, .heap_per_byte = 8};
