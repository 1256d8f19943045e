#include "common/platform/schema/schema_row.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/schema/definition.h"

#define ID_TAG "apm2/registration/1"

struct schema_row schema_row_built_in(const char *type, const char *text, const struct hash *digest)
{
    struct schema_row row = {.id = *digest,
                             .digest = *digest,
                             .space = NAMESPACE_KERNEL,
                             .version = 1,
                             .size = strlen(text)};

    (void)snprintf(row.type, sizeof(row.type), "%s", type);
    return row;
}

static void add_number(struct hashing *hashing, uint64_t number)
{
    uint8_t bytes[8];

    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(number >> (8 * i));
    hashing_add(hashing, span_of(bytes, sizeof(bytes)));
}

void schema_row_seal(struct schema_row *row)
{
    const char *const texts[] = {row->space, row->type, row->prefix};
    const uint64_t numbers[] = {row->version, row->size, row->registered_ms, row->height, row->seq};
    struct hashing hashing;

    if (!row->is_registered) {
        row->id = row->digest;
        return;
    }
    hashing_start(&hashing, ID_TAG);
    hashing_add(&hashing, hash_span(&row->digest));
    hashing_add(&hashing, span_of(row->registered_by.b, sizeof(row->registered_by.b)));
    for (size_t i = 0; i < N_ELEMENTS(texts); i++)
        hashing_add(&hashing, span_of(texts[i], strlen(texts[i]) + 1));
    for (size_t i = 0; i < N_ELEMENTS(numbers); i++)
        add_number(&hashing, numbers[i]);
    row->id = hashing_end(&hashing);
}

/* ---- JSON ---- */

static bool read_identity(const json_t *json, struct schema_row *row)
{
    return json_field_hex(json, "digest", sizeof(row->digest.b), row->digest.b) &&
           json_field_u64(json, "version", INT64_MAX, &row->version);
}

static bool read_registration(const json_t *json, struct schema_row *row)
{
    row->is_registered = true;
    row->is_retired = json_is_true(json_object_get(json, "retired"));
    return json_field_text(json, "prefix", row->prefix, sizeof(row->prefix)) &&
           json_field_hex(json, "registered_by", sizeof(row->registered_by.b),
                          row->registered_by.b) &&
           json_field_u64(json, "registered_ms", INT64_MAX, &row->registered_ms) &&
           json_field_u64(json, "height", INT64_MAX, &row->height) &&
           json_field_u64(json, "seq", INT64_MAX, &row->seq) && row->size <= DEFINITION_BYTES_MAX;
}

bool schema_row_of_version(const char *space, const json_t *version, struct schema_row *ret_row)
{
    struct schema_row row = {.version = 0};

    if (strlen(space) >= sizeof(row.space) || !read_identity(version, &row) ||
        !json_field_text(version, "name", row.type, sizeof(row.type)) ||
        !json_field_u64(version, "size", INT64_MAX, &row.size) || !read_registration(version, &row))
        return false;
    memcpy(row.space, space, strlen(space));
    schema_row_seal(&row);
    *ret_row = row;
    return true;
}

bool schema_row_read(const json_t *json, struct schema_row *ret_row)
{
    struct schema_row row = {.version = 0};

    if (!read_identity(json, &row) || !json_field_text(json, "type", row.type, sizeof(row.type)) ||
        !json_field_text(json, "namespace", row.space, sizeof(row.space)) ||
        !json_field_u64(json, "bytes", INT64_MAX, &row.size) ||
        (json_object_get(json, "prefix") != nullptr && !read_registration(json, &row)))
        return false;
    schema_row_seal(&row);
    *ret_row = row;
    return true;
}

json_t *schema_row_json(const struct schema_row *row, bool is_newest)
{
    json_t *json = json_pack("{s:s, s:s, s:I, s:s, s:I, s:o}", "type", row->type, "namespace",
                             row->space, "version", (json_int_t)row->version, "state",
                             is_newest ? "active" : "superseded", "bytes", (json_int_t)row->size,
                             "digest", json_of_hex(row->digest.b, sizeof(row->digest.b)));

    if (row->is_registered)
        (void)json_object_update_new(
            json, json_pack("{s:s, s:o, s:I, s:I, s:I}", "prefix", row->prefix, "registered_by",
                            json_of_hex(row->registered_by.b, sizeof(row->registered_by.b)),
                            "registered_ms", (json_int_t)row->registered_ms, "height",
                            (json_int_t)row->height, "seq", (json_int_t)row->seq));
    if (row->is_retired)
        (void)json_object_update_new(json,
                                     json_pack("{s:s, s:b}", "state", "retired", "retired", 1));
    return json;
}

void schema_row_put_definition(json_t *json, struct span bytes)
{
    (void)json_object_set_new(json, "definition", json_of_span_hex(bytes));
}

uint8_t *schema_row_take_definition(const struct schema_row *row, const json_t *json)
{
    uint8_t *bytes = mem_new(row->size + 1, 1);

    if (json_field_hex(json, "definition", row->size, bytes)) {
        const struct hash digest = definition_digest(span_of(bytes, row->size));
        if (hash_eq(&digest, &row->digest))
            return bytes;
    }
    free(bytes);
    return nullptr;
}

/* ---- order ---- */

int schema_row_order(const struct schema_row *a, const struct schema_row *b)
{
    if (a->is_registered != b->is_registered)
        return a->is_registered ? 1 : -1;
    if (!a->is_registered)
        return strcmp(a->type, b->type);
    int order = strcmp(a->space, b->space);
    return order != 0 ? order : u64_cmp(a->seq, b->seq);
}

bool schema_row_has_same_place(const struct schema_row *a, const struct schema_row *b)
{
    return schema_row_order(a, b) == 0 ||
           (a->is_registered && b->is_registered && a->version == b->version &&
            strcmp(a->space, b->space) == 0 && strcmp(a->prefix, b->prefix) == 0);
}
