#include "services/anti-entropy/requests/reading.h"

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"

void reading_add(struct reading *reading, json_t *item)
{
    reading->n_bytes += json_dumpb(item, nullptr, 0, JSON_COMPACT);
    json_array_append_new(reading->list, item);
}

bool reading_is_full(const struct reading *reading)
{
    return reading->n_bytes >= READING_PAGE_BYTES ||
           json_array_size(reading->list) >= reading->limit;
}

static struct span prefix_at(const struct reading *reading, size_t index)
{
    return log_text(json_string_value(json_array_get(reading->prefixes, index)));
}

static bool is_within_prefixes(const struct reading *reading, struct span id)
{
    for (size_t i = 0; i < json_array_size(reading->prefixes); i++)
        if (span_begins_with(id, prefix_at(reading, i)))
            return true;
    return reading->prefixes == nullptr;
}

bool reading_wants(const struct reading *reading, struct span key)
{
    struct wire_state_entry names;

    return span_begins_with(key, entry_key_span(&reading->prefix)) &&
           entry_key_names(key, &names) > 0 && is_within_prefixes(reading, names.id) &&
           (reading->kind.size == 0 || span_eq(names.kind, reading->kind));
}

/* A cursor never leads below the prefix, whose namespace the reader has the right to. */
bool reading_resume(struct reading *reading, const char *text)
{
    struct entry_key key = {.size = strlen(text) / 2};

    if (key.size >= sizeof(key.bytes) || !hex_decode(text, key.size, key.bytes))
        return false;
    key.bytes[0] = RANGE_VALUE;
    if (entry_key_cmp(entry_key_span(&key), entry_key_span(&reading->prefix)) > 0)
        reading->next = key;
    return true;
}

enum apm_err reading_each_prefix(struct reading *reading, enum apm_err (*read)(struct reading *))
{
    const struct entry_key cursor = reading->next;
    enum apm_err err = APM_OK;

    if (reading->prefixes == nullptr)
        return read(reading);
    reading->next.size = 0;
    for (size_t i = 0;
         i < json_array_size(reading->prefixes) && reading->next.size == 0 && err == APM_OK; i++) {
        struct entry_key from = reading->prefix;
        entry_key_add(&from, prefix_at(reading, i));
        reading->end = from;
        entry_key_successor(&reading->end);
        if (entry_key_cmp(entry_key_span(&cursor), entry_key_span(&reading->end)) >= 0)
            continue;
        reading->next =
            entry_key_cmp(entry_key_span(&cursor), entry_key_span(&from)) > 0 ? cursor : from;
        if (!reading_is_full(reading))
            err = read(reading);
    }
    return err;
}

void reading_scan(struct reading *reading, struct cache *cache, cache_visit *visit)
{
    const struct entry_key from = reading->next;

    reading->next.size = 0;
    cache_scan(cache, entry_key_span(&from), entry_key_span(&reading->end), visit, reading);
}
