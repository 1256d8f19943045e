#include "services/consensus/query/query.h"

bool query_flag(struct span args, const char *name)
{
    json_t *owned = admin_args(args);
    bool flag = json_is_true(json_object_get(owned, name));

    json_decref(owned);
    return flag;
}

bool query_has(struct span args, const char *name)
{
    json_t *owned = admin_args(args);
    bool is_there = json_object_get(owned, name) != NULL;

    json_decref(owned);
    return is_there;
}

uint64_t query_u64(struct span args, const char *name, uint64_t fallback)
{
    json_t *owned = admin_args(args);
    const json_t *value = json_object_get(owned, name);
    uint64_t result = json_is_integer(value) && json_integer_value(value) >= 0
                          ? (uint64_t)json_integer_value(value)
                          : fallback;

    json_decref(owned);
    return result;
}

static bool copy_text(struct span args, const char *name, char *ret_text, size_t max)
{
    json_t *owned = admin_args(args);
    const json_t *value = json_object_get(owned, name);
    bool fits = json_is_string(value) && json_string_length(value) <= max;

    if (fits)
        memcpy(ret_text, json_string_value(value), json_string_length(value) + 1);
    json_decref(owned);
    return fits;
}

bool query_text(struct span args, const char *name, char ret_text[ID_BYTES_MAX + 1])
{
    return copy_text(args, name, ret_text, ID_BYTES_MAX);
}

bool query_resource(struct span args, char ret_resource[EVENT_RESOURCE_MAX + 1])
{
    return copy_text(args, "resource", ret_resource, EVENT_RESOURCE_MAX);
}

bool query_prefix(struct span args, char ret_prefix[EVENT_RESOURCE_MAX + 1])
{
    return copy_text(args, "prefix", ret_prefix, EVENT_RESOURCE_MAX);
}

bool query_key(struct span args, const char *name, struct key *ret_key)
{
    char text[65];

    return copy_text(args, name, text, 64) && hex_decode(text, sizeof(ret_key->b), ret_key->b);
}

bool query_hash(struct span args, const char *name, struct hash *ret_hash)
{
    char text[65];

    return copy_text(args, name, text, 64) && hex_decode(text, sizeof(ret_hash->b), ret_hash->b);
}

static bool is_missing_or_fits(const json_t *args, const char *name, size_t bytes_max)
{
    const json_t *value = json_object_get(args, name);

    return value == NULL || (json_is_string(value) && json_string_length(value) <= bytes_max);
}

const char *query_filter_flaw(struct span args)
{
    json_t *owned = admin_args(args);
    const char *flaw = NULL;
    struct key key;

    if (args.size > 0 && !json_is_object(owned))
        flaw = "the arguments must be a JSON object, without NUL in any text";
    else if (!is_missing_or_fits(owned, "resource", EVENT_RESOURCE_MAX))
        flaw = "resource: must be a text of at most 256 bytes";
    else if (!is_missing_or_fits(owned, "namespace", ID_BYTES_MAX) ||
             !is_missing_or_fits(owned, "id", ID_BYTES_MAX))
        flaw = "namespace and id: must be texts of at most 64 bytes";
    else if (json_object_get(owned, "key") != NULL && !query_key(args, "key", &key))
        flaw = "key: must be 64 hex digits of an ed25519 key";
    json_decref(owned);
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

bool query_comes_too_early(const struct driver *driver, struct span args, struct buf *ret_body)
{
    return query_flag(args, "loaded") && query_finds_it_loading(driver, ret_body);
}
