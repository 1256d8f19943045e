#include "services/anti-entropy/requests/reading.h"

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

bool reading_wants(const struct reading *reading, struct span key)
{
    struct wire_state_entry names;

    return span_begins_with(key, entry_key_span(&reading->prefix)) &&
           entry_key_names(key, &names) > 0 &&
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

void reading_scan(struct reading *reading, struct cache *cache, cache_visit *visit)
{
    const struct entry_key from = reading->next;

    reading->next.size = 0;
    cache_scan(cache, entry_key_span(&from), entry_key_span(&reading->end), visit, reading);
}
