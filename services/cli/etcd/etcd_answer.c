#include "services/cli/etcd/etcd_answer.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"

#define VALUE_START "\"value\":\""
#define BASE64 "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="

/* Returns the text with empty values, and appends these to `values`. nullptr: one is not base64. */
static char *take_values(const char *text, json_t *values)
{
    char *rest = mem_resize(nullptr, strlen(text) + 1), *end = rest;

    for (const char *found; (found = strstr(text, VALUE_START)) != nullptr;) {
        const char *value = found + strlen(VALUE_START);
        const size_t size = strspn(value, BASE64);
        if (value[size] != '"') {
            free(rest);
            return nullptr;
        }
        end = mempcpy(end, text, (size_t)(value - text));
        (void)json_array_append_new(values, json_stringn_nocheck(value, size));
        text = value + size;
    }
    memcpy(end, text, strlen(text) + 1);
    return rest;
}

/* False: they were not all in the list of a page. A key with an empty value has no such member. */
static bool put_back(json_t *answer, const json_t *values)
{
    const json_t *kvs = json_object_get(answer, "kvs");
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(kvs); i++) {
        json_t *kv = json_array_get(kvs, i);
        const json_t *value = json_object_get(kv, "value");
        if (value != nullptr && (!json_is_string(value) || json_string_length(value) > 0 ||
                                 json_object_set(kv, "value", json_array_get(values, n++)) != 0))
            return false;
    }
    return n == json_array_size(values);
}

json_t *etcd_answer_parse(const char *text)
{
    json_t *values = json_array();
    char *rest = take_values(text, values);
    json_t *answer = rest != nullptr ? json_loads(rest, 0, nullptr) : nullptr;

    if (answer == nullptr || !put_back(answer, values)) {
        json_decref(answer);
        answer = json_loads(text, 0, nullptr);
    }
    json_decref(values);
    free(rest);
    return answer;
}
