#include "services/schema-registry/catalogue.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/definition_json.h"
#include "common/pure/base/must.h"
#include "common/platform/json/json_show.h"

/* ---- the sorted list ---- */

/* The index of the first entry that is not before the row. */
static size_t place_of(const struct catalogue *catalogue, const struct schema_row *row)
{
    size_t low = 0, high = catalogue->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (schema_row_order(&catalogue->entries[middle]->row, row) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct catalogue_entry *insert(struct catalogue *catalogue, const struct schema_row *row)
{
    const size_t i = place_of(catalogue, row), each = sizeof(struct catalogue_entry *);
    struct catalogue_entry *entry = mem_new(1, sizeof(*entry));

    if (catalogue->n == catalogue->capacity) {
        catalogue->capacity = 2 * catalogue->capacity + GENESIS_SCHEMAS_MAX;
        catalogue->entries = (struct catalogue_entry **)mem_resize((void *)catalogue->entries,
                                                                   catalogue->capacity * each);
    }
    memmove((void *)&catalogue->entries[i + 1], (void *)&catalogue->entries[i],
            (catalogue->n - i) * each);
    entry->row = *row;
    catalogue->entries[i] = entry;
    catalogue->n++;
    catalogue->n_changes++;
    return entry;
}

void catalogue_remove(struct catalogue *catalogue, size_t i)
{
    struct catalogue_entry *entry = catalogue->entries[i];

    free(entry->bytes);
    json_decref(entry->events);
    free(entry);
    catalogue->n--;
    memmove((void *)&catalogue->entries[i], (void *)&catalogue->entries[i + 1],
            (catalogue->n - i) * sizeof(struct catalogue_entry *));
    catalogue->n_changes++;
    catalogue->n_removals++;
}

struct catalogue_entry *catalogue_find(const struct catalogue *catalogue,
                                       const struct schema_row *row)
{
    size_t i = place_of(catalogue, row);

    if (i == catalogue->n || schema_row_order(&catalogue->entries[i]->row, row) != 0)
        return nullptr;
    return hash_eq(&catalogue->entries[i]->row.id, &row->id) ? catalogue->entries[i] : nullptr;
}

struct catalogue_range catalogue_range_of(const struct catalogue *catalogue, const char *space)
{
    struct schema_row edge = {.is_registered = true};

    (void)snprintf(edge.space, sizeof(edge.space), "%s", space);
    size_t first = place_of(catalogue, &edge);
    edge.seq = UINT64_MAX;
    return (struct catalogue_range){first, place_of(catalogue, &edge)};
}

/* `n` if there is none. */
static size_t index_in_place_of(const struct catalogue *catalogue, const struct schema_row *row)
{
    const struct catalogue_range range = catalogue_range_of(catalogue, row->space);

    for (size_t i = row->is_registered ? range.first : 0; i < range.end; i++)
        if (schema_row_has_same_place(&catalogue->entries[i]->row, row))
            return i;
    return catalogue->n;
}

const struct catalogue_entry *catalogue_in_place_of(const struct catalogue *catalogue,
                                                    const struct schema_row *row)
{
    size_t i = index_in_place_of(catalogue, row);

    return i < catalogue->n ? catalogue->entries[i] : nullptr;
}

/* ---- built-in schemas ---- */

static struct schema_row row_of(const struct built_in *built_in)
{
    return schema_row_built_in(built_in->schema->type, built_in->schema->text, &built_in->digest);
}

void catalogue_set_rules(struct catalogue *catalogue, uint64_t rules)
{
    catalogue->rules = rules;
    for (uint32_t i = 0; i < catalogue->n_built_in; i++) {
        const struct built_in *built_in = &catalogue->built_in[i];
        const struct schema_row row = row_of(built_in);
        bool is_in_force = kernel_schema_rules(built_in->schema) <= rules;
        bool is_there = catalogue_find(catalogue, &row) != nullptr;

        if (is_in_force && !is_there)
            insert(catalogue, &row)->text = built_in->schema->text;
        if (!is_in_force && is_there)
            catalogue_remove(catalogue, place_of(catalogue, &row));
    }
}

static bool add_built_in(struct catalogue *catalogue, const struct schema_row *row)
{
    for (uint32_t i = 0; i < catalogue->n_built_in; i++) {
        const struct built_in *built_in = &catalogue->built_in[i];
        if (!hash_eq(&built_in->digest, &row->digest) ||
            strcmp(built_in->schema->type, row->type) != 0)
            continue;
        if (kernel_schema_rules(built_in->schema) > catalogue->rules)
            catalogue_set_rules(catalogue, kernel_schema_rules(built_in->schema));
        return true;
    }
    return false;
}

/* ---- definitions ---- */

static json_t *events_of(const struct definition *definition)
{
    json_t *events = json_array();

    for (uint32_t i = 0; i < definition_n_steps(definition); i++) {
        const struct span name = definition_step(definition, i).name;
        (void)json_array_append_new(events, json_stringn((const char *)name.data, name.size));
    }
    return events;
}

static bool add_definition(struct catalogue *catalogue, const struct schema_row *row,
                           struct span bytes)
{
    const struct hash digest = definition_digest(bytes);
    struct definition *definition = nullptr;

    if (bytes.size != row->size || !hash_eq(&digest, &row->digest) ||
        definition_of_bytes(bytes, &definition, nullptr) != APM_OK)
        return false;
    bool is_sound = span_eq(definition_name(definition), log_text(row->type));
    if (is_sound && catalogue_find(catalogue, row) == nullptr) {
        for (size_t i; (i = index_in_place_of(catalogue, row)) < catalogue->n;)
            catalogue_remove(catalogue, i);
        struct catalogue_entry *entry = insert(catalogue, row);
        entry->bytes = memcpy(mem_new(bytes.size, 1), bytes.data, bytes.size);
        entry->events = events_of(definition);
        entry->row.is_retired = definition_is_retired(definition);
    }
    definition_free(definition);
    return is_sound;
}

bool catalogue_add(struct catalogue *catalogue, const struct schema_row *row, struct span bytes)
{
    if (catalogue->n_built_in == 0)
        return false;
    return row->is_registered ? add_definition(catalogue, row, bytes)
                              : add_built_in(catalogue, row);
}

/* ---- as JSON ---- */

static bool is_newest(const struct catalogue *catalogue, size_t i)
{
    const struct schema_row *row = &catalogue->entries[i]->row;
    const size_t end = row->is_registered ? catalogue_range_of(catalogue, row->space).end : 0;

    for (size_t later = i + 1; later < end; later++)
        if (strcmp(catalogue->entries[later]->row.prefix, row->prefix) == 0)
            return false;
    return true;
}

json_t *catalogue_row_json(const struct catalogue *catalogue, size_t i)
{
    const struct catalogue_entry *entry = catalogue->entries[i];
    json_t *json = schema_row_json(&entry->row, is_newest(catalogue, i));

    if (entry->events != nullptr)
        (void)json_object_set(json, "events", entry->events);
    return json;
}

json_t *catalogue_schema_json(const struct catalogue_entry *entry)
{
    struct definition *definition = nullptr;

    if (entry->text != nullptr)
        return json_loads(entry->text, JSON_REJECT_DUPLICATES, nullptr);
    MUST(definition_of_bytes(span_of(entry->bytes, entry->row.size), &definition, nullptr) ==
         APM_OK);
    json_t *json = definition_json(definition);
    definition_free(definition);
    return json;
}

char *catalogue_text(const struct catalogue_entry *entry)
{
    if (entry->text != nullptr)
        return mem_strdup(entry->text);
    json_t *json = catalogue_schema_json(entry);
    /* ASCII suits a database of any encoding. */
    char *text = json_show(json, JSON_COMPACT | JSON_ENSURE_ASCII);

    MUST(text != nullptr);
    json_decref(json);
    return text;
}

/* ---- life ---- */

void catalogue_init(struct catalogue *catalogue, const struct genesis *genesis)
{
    *catalogue = (struct catalogue){.chain = genesis->chain};
    for (uint32_t i = 0; genesis->n_schemas > 0 && i < n_kernel_schemas; i++) {
        const struct hash *digest =
            &genesis->digests[event_type_of(log_text(kernel_schemas[i].type))];
        if (!hash_is_zero(digest))
            catalogue->built_in[catalogue->n_built_in++] =
                (struct built_in){&kernel_schemas[i], *digest};
    }
    catalogue_set_rules(catalogue, genesis->rules_version);
}

void catalogue_release(struct catalogue *catalogue)
{
    while (catalogue->n > 0)
        catalogue_remove(catalogue, catalogue->n - 1);
    free((void *)catalogue->entries);
    *catalogue = (struct catalogue){.n = 0};
}
