#include "services/consensus/query/query.h"

#include "common/platform/json/json_read.h"

/* Thousands of queries may wait, and a parsed text can take a hundred times its size. Arguments
 * that cost more than this, as no ordinary ones do, wait as text and are parsed again. */
#define KEPT_COST_MAX (8u * KIB)

const json_t *query_json(struct query_args *args)
{
    if (!args->is_parsed)
        args->json = admin_args(args->text);
    args->is_parsed = true;
    return args->json;
}

struct query_args query_args_copy(const struct query_args *args, uint8_t *room)
{
    struct query_args copy = {.text = span_of(room, args->text.size)};

    if (args->text.size > 0)
        memcpy(room, args->text.data, args->text.size);
    if (args->is_parsed && json_cost(args->text) <= KEPT_COST_MAX) {
        copy.is_parsed = true;
        copy.json = json_incref(args->json);
    }
    return copy;
}

void query_args_release(struct query_args *args)
{
    json_decref(args->json);
    *args = (struct query_args){.text = args->text};
}

bool query_flag(struct query_args *args, const char *name)
{
    return json_is_true(json_object_get(query_json(args), name));
}

bool query_has(struct query_args *args, const char *name)
{
    return json_object_get(query_json(args), name) != nullptr;
}

uint64_t query_u64(struct query_args *args, const char *name, uint64_t fallback)
{
    const json_t *value = json_object_get(query_json(args), name);

    return json_is_integer(value) && json_integer_value(value) >= 0
               ? (uint64_t)json_integer_value(value)
               : fallback;
}

static bool copy_text(struct query_args *args, const char *name, char *ret_text, size_t max)
{
    const json_t *value = json_object_get(query_json(args), name);
    bool fits = json_is_string(value) && json_string_length(value) <= max;

    if (fits)
        memcpy(ret_text, json_string_value(value), json_string_length(value) + 1);
    return fits;
}

bool query_text(struct query_args *args, const char *name, char ret_text[ID_BYTES_MAX + 1])
{
    return copy_text(args, name, ret_text, ID_BYTES_MAX);
}

bool query_resource(struct query_args *args, char ret_resource[EVENT_RESOURCE_MAX + 1])
{
    return copy_text(args, "resource", ret_resource, EVENT_RESOURCE_MAX);
}

bool query_key(struct query_args *args, const char *name, struct key *ret_key)
{
    char text[65];

    return copy_text(args, name, text, 64) && hex_decode(text, sizeof(ret_key->b), ret_key->b);
}

bool query_hash(struct query_args *args, const char *name, struct hash *ret_hash)
{
    char text[65];

    return copy_text(args, name, text, 64) && hex_decode(text, sizeof(ret_hash->b), ret_hash->b);
}

static bool is_missing_or_fits(const json_t *args, const char *name, size_t bytes_max)
{
    const json_t *value = json_object_get(args, name);

    return value == nullptr || (json_is_string(value) && json_string_length(value) <= bytes_max);
}

const char *query_filter_flaw(struct query_args *args)
{
    const json_t *json = query_json(args);
    const char *flaw = nullptr;
    struct key key;

    if (args->text.size > 0 && !json_is_object(json))
        flaw = "the arguments must be a JSON object, without NUL in any text";
    else if (!is_missing_or_fits(json, "resource", EVENT_RESOURCE_MAX))
        flaw = "resource: must be a text of at most 256 bytes";
    else if (!is_missing_or_fits(json, "namespace", ID_BYTES_MAX) ||
             !is_missing_or_fits(json, "id", ID_BYTES_MAX))
        flaw = "namespace and id: must be texts of at most 64 bytes";
    else if (json_object_get(json, "key") != nullptr && !query_key(args, "key", &key))
        flaw = "key: must be 64 hex digits of an ed25519 key";
    return flaw;
}

bool query_finds_it_loading(const struct driver *driver, struct buf *ret_body)
{
    if (driver->phase != NODE_LOADING)
        return false;
    admin_error_body(ret_body, "this node is still loading its blocks",
                     "try again shortly, or ask another node");
    return true;
}

bool query_comes_too_early(const struct driver *driver, struct query_args *args,
                           struct buf *ret_body)
{
    return query_flag(args, "loaded") && query_finds_it_loading(driver, ret_body);
}
