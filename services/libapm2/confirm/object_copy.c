#include "services/libapm2/confirm/object_copy.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/proof/proof.h"
#include "common/platform/schema/value_json.h"
#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"
#include "services/libapm2/cluster/cluster.h"
#include "common/platform/json/json_show.h"

constexpr unsigned N_TEXTS = 5;
/* A byte of a typed value can be the six characters of "false,". */
#define OBJECT_JSON_BYTES_MAX (16u * MIB)

/* A 0 follows the copy. */
static char *put_bytes(char **at, struct span bytes)
{
    char *copy = *at;

    if (bytes.size > 0)
        memcpy(copy, bytes.data, bytes.size);
    copy[bytes.size] = 0;
    *at += bytes.size + 1;
    return copy;
}

/* nullptr for an empty text. Only a node that is trusted alone could send control characters. */
static const char *put_text(char **at, struct span text)
{
    char *copy = put_bytes(at, text);

    make_printable(copy);
    return text.size > 0 ? copy : nullptr;
}

struct apm2_object *object_copy(const struct object_fact *fact)
{
    const struct object_typed *typed = &fact->typed;
    size_t size = fact->name.size + fact->value.size + fact->lease.size + typed->type.size +
                  typed->state.size + N_TEXTS;
    struct apm2_object *object = mem_resize(nullptr, sizeof(*object) + size);
    char *at = (char *)(object + 1);

    *object = (struct apm2_object){.revision = fact->revision,
                                   .created_revision = fact->created,
                                   .n_changes = fact->n_changes,
                                   .lapses_ms = typed->lapses_ms,
                                   .request_revision = typed->request_revision,
                                   .yes_votes = typed->yes,
                                   .no_votes = typed->no,
                                   .votes_version = typed->votes_version};
    object->name = at;
    (void)put_text(&at, fact->name);
    object->lease = put_text(&at, fact->lease);
    object->type = put_text(&at, typed->type);
    object->state = put_text(&at, typed->state);
    if (!fact->omits_value) {
        object->value = put_bytes(&at, fact->value);
        object->value_size = fact->value.size;
    }
    memcpy(object->lease_id, fact->lease_id.b, sizeof(object->lease_id));
    memcpy(object->creator, typed->creator.b, sizeof(object->creator));
    return object;
}

/* ---- JSON: written directly, because a list may have millions ---- */

static void add_text(struct buf *json, const char *name, const char *text)
{
    if (text != nullptr && buf_printf(json, ",\"%s\":", name))
        (void)buf_json_string(json, log_text(text));
}

static void add_number(struct buf *json, const char *name, uint64_t number)
{
    (void)buf_printf(json, ",\"%s\":%llu", name, (unsigned long long)number);
}

static void add_hex(struct buf *json, const char *name, const uint8_t bytes[APM2_HASH_BYTES])
{
    if (!sodium_is_zero(bytes, APM2_HASH_BYTES) && buf_printf(json, ",\"%s\":\"", name) &&
        buf_hex(json, span_of(bytes, APM2_HASH_BYTES)))
        (void)buf_char(json, '"');
}

/* Consumes the value. */
static void add_json(struct buf *json, const char *name, json_t *value)
{
    char *text = json_show(value, JSON_COMPACT);

    MUST(text != nullptr);
    (void)buf_printf(json, ",\"%s\":%s", name, text);
    free(text);
    json_decref(value);
}

/* Many readers of JSON refuse a zero in a string. */
static void add_value(struct buf *json, const struct apm2_object *object)
{
    const struct span value = span_of(object->value, object->value_size);
    json_t *data = object->state != nullptr ? json_of_value(value) : nullptr;

    if (data != nullptr)
        add_json(json, "data", data);
    else if (strlen(object->value) == value.size && utf8_is_valid(value))
        add_text(json, "value", object->value);
    else
        add_json(json, "value_base64", proof_base64_json(value));
}

void object_json_members(const struct apm2_object *object, struct buf *json)
{
    (void)buf_text(json, "\"name\":");
    (void)buf_json_string(json, log_text(object->name));
    add_number(json, "revision", object->revision);
    add_number(json, "created_revision", object->created_revision);
    add_number(json, "changes", object->n_changes);
    add_text(json, "lease", object->lease);
    add_hex(json, "lease_id", object->lease_id);
    add_text(json, "type", object->type);
    add_text(json, "state", object->state);
    add_hex(json, "creator", object->creator);
    if (object->lapses_ms != 0)
        add_number(json, "lapses_ms", object->lapses_ms);
    if (object->yes_votes != 0 || object->no_votes != 0) {
        add_number(json, "request_revision", object->request_revision);
        add_number(json, "yes", object->yes_votes);
        add_number(json, "no", object->no_votes);
        add_number(json, "votes_version", object->votes_version);
    }
    if (object->value != nullptr)
        add_value(json, object);
}

char *apm2_object_json(const struct apm2_object *object)
{
    struct buf json;

    buf_init(&json, OBJECT_JSON_BYTES_MAX);
    (void)buf_char(&json, '{');
    object_json_members(object, &json);
    MUST(buf_char(&json, '}') && !json.overflow);
    return (char *)json.data;
}
