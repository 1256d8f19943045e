#include "services/libapm2/cluster/known_types.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "services/libapm2/base/failure.h"

static bool governs(const struct known_type *type, const struct step_address *address)
{
    return strcmp(type->space, address->space) == 0 &&
           strncmp(address->resource, type->prefix, strlen(type->prefix)) == 0;
}

const struct known_type *known_types_find(const struct known_types *types,
                                          const struct step_address *address)
{
    const struct known_type *type = types->first;

    while (type != nullptr && !governs(type, address))
        type = type->next;
    return type;
}

static void drop(struct known_type **link)
{
    struct known_type *type = *link;

    *link = type->next;
    definition_free(type->definition);
    free(type);
}

void known_types_forget(struct known_types *types, const struct step_address *address)
{
    for (struct known_type **link = &types->first; *link != nullptr;) {
        if (governs(*link, address))
            drop(link);
        else
            link = &(*link)->next;
    }
}

void known_types_release(struct known_types *types)
{
    while (types->first != nullptr)
        drop(&types->first);
}

json_t *known_types_question(const struct step_address *address)
{
    return json_pack("{s:s, s:s}", "namespace", address->space, "resource", address->resource);
}

static enum apm_err read_version(const json_t *version, struct known_type *type,
                                 struct error_detail *ret_detail)
{
    const json_t *hex = json_object_get(version, "definition");
    size_t size = json_string_length(hex) / 2;
    uint8_t *bytes = mem_new(size + 1, 1);
    enum apm_err err;

    if (size > 0 && hex_decode(json_string_value(hex), size, bytes) &&
        json_field_text(version, "prefix", type->prefix, sizeof(type->prefix)))
        err = definition_of_bytes(span_of(bytes, size), &type->definition, ret_detail);
    else
        err = explain(ret_detail, APM_ERR_BAD_INPUT, "the answer holds no definition");
    type->digest = definition_digest(span_of(bytes, size));
    free(bytes);
    return err;
}

enum apm_err known_types_learn(struct known_types *types, const char *space, const char *answer,
                               struct error_detail *ret_detail)
{
    json_t *body = answer_read(answer);
    const json_t *list = json_object_get(body, "definitions");
    struct known_type type = {.next = nullptr};
    enum apm_err err;

    if (json_is_array(list) && json_array_size(list) == 0)
        err = explain(ret_detail, APM_ERR_NOT_FOUND,
                      "no type is registered for this name; `apm2 schema list` shows the prefixes");
    else if (!span_to_text(log_text(space), type.space, sizeof(type.space)))
        err = explain(ret_detail, APM_ERR_BAD_INPUT, "a namespace's name has at most 64 bytes");
    else
        err = read_version(json_array_get(list, 0), &type, ret_detail);
    json_decref(body);
    if (err != APM_OK)
        return err;
    known_types_forget(types, &(struct step_address){.space = space, .resource = type.prefix});
    type.next = types->first;
    types->first = memcpy(mem_new(1, sizeof(type)), &type, sizeof(type));
    return APM_OK;
}
