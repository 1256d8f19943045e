#include "common/platform/service/verdict_json.h"

#include <stdio.h>

json_t *quoted_json(const char *text)
{
    char ascii[REASON_BYTES];
    json_t *json = json_string(text);

    if (json != nullptr)
        return json;
    (void)snprintf(ascii, sizeof(ascii), "%s", text);
    for (char *c = ascii; *c != 0; c++)
        *c = (unsigned char)*c < 0x80 ? *c : '?';
    return json_string(ascii);
}

void json_copy_cut(char *text, size_t capacity, const json_t *object, const char *name)
{
    const char *from = json_string_value(json_object_get(object, name));
    size_t size = from == nullptr ? 0 : strlen(from);

    if (size >= capacity) {
        size = capacity - 1;
        while (size > 0 && ((uint8_t)from[size] & 0xc0) == 0x80)
            size--;
    }
    if (size > 0)
        memcpy(text, from, size);
    text[size] = 0;
}

static json_t *others_json(const char *names)
{
    json_t *list = json_array();

    for (size_t size = strcspn(names, " "); names[size] != 0; size = strcspn(names, " ")) {
        json_array_append_new(list, json_stringn(names, size));
        names += size + 1;
    }
    return list;
}

static void read_others(const json_t *list, struct reason *reason)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *id = json_string_value(json_array_get(list, i));
        const size_t size = strlen(reason->others), room = sizeof(reason->others) - size;
        if (id != nullptr && strlen(id) + 1 < room)
            (void)snprintf(reason->others + size, room, "%s ", id);
    }
}

void verdict_add_to_json(const struct verdict *verdict, json_t *body)
{
    json_t *reasons = json_array();

    for (uint32_t i = 0; i < verdict->n; i++) {
        const struct reason *it = &verdict->reasons[i];
        json_array_append_new(
            reasons,
            json_pack("{s:s,s:o,s:o,s:s,s:o,s:o,s:s,s:o}", "level", health_word(it->level), "text",
                      quoted_json(it->text), "command", quoted_json(it->command), "id", it->id,
                      "validator", quoted_json(it->validator), "service", quoted_json(it->service),
                      "runbook", it->runbook, "other_validators", others_json(it->others)));
    }
    json_object_set_new(body, "health", json_string(health_word(verdict->level)));
    json_object_set_new(body, "reasons", reasons);
}

static enum health_level level_of(const json_t *object, const char *name)
{
    char word[16];

    COPY_MEMBER(word, object, name);
    return health_level_of(word);
}

void verdict_from_json(const json_t *body, struct verdict *ret_verdict)
{
    const json_t *reasons = json_object_get(body, "reasons");

    *ret_verdict = (struct verdict){.level = level_of(body, "health")};
    for (size_t i = 0; i < json_array_size(reasons) && i < REASONS_MAX; i++) {
        const json_t *row = json_array_get(reasons, i);
        struct reason *reason = &ret_verdict->reasons[ret_verdict->n++];
        reason->level = level_of(row, "level");
        COPY_MEMBER(reason->text, row, "text");
        COPY_MEMBER(reason->command, row, "command");
        COPY_MEMBER(reason->id, row, "id");
        COPY_MEMBER(reason->validator, row, "validator");
        COPY_MEMBER(reason->service, row, "service");
        COPY_MEMBER(reason->runbook, row, "runbook");
        read_others(json_object_get(row, "other_validators"), reason);
    }
}
