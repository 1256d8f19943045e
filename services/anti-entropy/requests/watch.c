#include "services/anti-entropy/requests/watch.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/proof/entry_json.h"
#include "services/anti-entropy/requests/values.h"

constexpr unsigned HOLD_MAX_MS = 10000;

void watch_changed(struct changes *changes, struct span key)
{
    const size_t size = entry_key_names(key, &(struct wire_state_entry){.op = 0});

    if (size == 0) {
        randombytes_buf(&changes->era, sizeof(changes->era));
        return;
    }
    struct buf *change = &changes->objects[changes->n++ % WATCH_CHANGES];
    change->data = memcpy(mem_resize(change->data, size), key.data, size);
    change->size = size;
}

/* A watch begins again when the reader's prefixes change, because its list no longer fits them. */
static uint64_t era_of(const struct reading *reading)
{
    uint64_t era = reading->changes->era;

    for (size_t i = 0; i < json_array_size(reading->prefixes); i++)
        era ^= hash64_of(log_text(json_string_value(json_array_get(reading->prefixes, i))));
    return era;
}

/* A cursor is ERA.CHANGE.KEY in hex, with a key only while the first list is not complete. */
static bool read_cursor(struct reading *reading, uint64_t *ret_at, bool *ret_is_listing)
{
    const struct changes *changes = reading->changes;
    char *end = nullptr;

    if (strtoull(json_text(reading->args, "cursor"), &end, 16) != era_of(reading) || *end != '.')
        return false;
    uint64_t at = strtoull(end + 1, &end, 16);
    if (reading->request->seen != 0)
        at = reading->request->seen - 1;
    if (*end != '.' || at > changes->n || changes->n - at > WATCH_CHANGES ||
        !reading_resume(reading, end + 1))
        return false;
    *ret_at = at;
    *ret_is_listing = end[1] != 0;
    return true;
}

static json_t *removal_of(struct span object)
{
    struct wire_state_entry names = {.op = 0};

    (void)entry_key_names(object, &names);
    json_t *removal = entry_names_json(&names);
    json_object_set_new(removal, "removed", json_true());
    return removal;
}

/* The merge goes on while a large object is read. Those changes belong to the next answer, because
 * this one may have their objects already. */
static uint64_t read_changes(struct reading *reading, uint64_t at)
{
    const struct changes *changes = reading->changes;
    json_t *told = json_object();

    for (const uint64_t end = changes->n; at < end && changes->n - at <= WATCH_CHANGES; at++) {
        struct span object = buf_span(&changes->objects[at % WATCH_CHANGES]);
        if (!reading_wants(reading, object) ||
            json_object_getn(told, (const char *)object.data, object.size) != nullptr)
            continue;
        if (reading_is_full(reading))
            break;
        struct entry_key copy; /* the ring may turn while a large object is read */
        entry_key_set(&copy, object);
        object = entry_key_span(&copy);
        json_t *value = values_of(reading, object);
        reading_add(reading, value != nullptr ? value : removal_of(object));
        json_object_setn_new_nocheck(told, (const char *)object.data, object.size, json_true());
    }
    json_decref(told);
    reading->next.size = 0;
    return at;
}

enum apm_err watch_read(struct reading *reading)
{
    const struct changes *changes = reading->changes;
    const uint64_t hold_ms = json_u64(reading->args, "hold_ms");
    const uint64_t era = era_of(reading);
    uint64_t at = changes->n;
    bool is_listing = true;
    struct buf cursor;

    const bool is_reset = !read_cursor(reading, &at, &is_listing);
    if (is_listing)
        (void)reading_each_prefix(reading, values_list);
    else
        at = read_changes(reading, at);
    reading->waits = !is_listing && json_array_size(reading->list) == 0 &&
                     clock_mono_ms() < reading->request->came_ms +
                                           (hold_ms < HOLD_MAX_MS ? hold_ms : HOLD_MAX_MS);
    if (reading->waits) {
        reading->request->seen = at + 1;
        return APM_OK;
    }
    buf_init(&cursor, 2u * KIB);
    buf_printf(&cursor, "%" PRIx64 ".%" PRIx64 ".", era, at);
    buf_hex(&cursor, entry_key_span(&reading->next));
    json_object_update_new(reading->answer,
                           json_pack("{s:s, s:b, s:b}", "cursor", buf_str(&cursor), "reset",
                                     is_reset, "listing", reading->next.size > 0));
    buf_release(&cursor);
    reading->next.size = 0;
    return APM_OK;
}

void watch_release(struct changes *changes)
{
    for (uint64_t i = 0; i < WATCH_CHANGES && i < changes->n; i++)
        buf_release(&changes->objects[i]);
}
