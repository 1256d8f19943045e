#include "services/anti-entropy/requests/lookups.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/proof/entry_json.h"
#include "common/platform/proof/proof.h"
#include "services/anti-entropy/requests/values.h"
#include "common/platform/os/log.h"

#define SIDES_BYTES_MAX (64u * KIB)
constexpr unsigned CONFLICTS_AT_ONCE = 256;
#define FILE_PIECE_BYTES (384u * KIB)

/* ---- conflicts ---- */

static void add_conflict(struct reading *reading, struct span object, uint64_t since_ms)
{
    struct table_rows rows = tables_conflict_sides(reading->state->tables, object, since_ms);
    json_t *winner = values_of(reading, object), *sides = json_array();
    struct wire_state_entry lost = {.op = 0};

    for (size_t i = 0, size = 0; winner != nullptr && i < rows.n && size < SIDES_BYTES_MAX; i++) {
        if (wire_decode_as(WIRE_state_entry, rows.at[i].bytes, &lost) != WIRE_OK)
            continue;
        json_t *side = entry_side_json(&lost);
        size += json_dumpb(side, nullptr, 0, JSON_COMPACT);
        /* An anchor may have chosen the value that had lost here. */
        if (json_u64(side, "time_ms") != json_u64(winner, "time_ms") ||
            !json_equal(json_object_get(side, "value"), json_object_get(winner, "value")))
            sides_json_add(sides, json_incref(side), false);
        json_decref(side);
    }
    if (json_array_size(sides) > 0) {
        json_t *conflict = entry_names_json(&lost);
        sides_json_add(sides,
                       json_pack("{s:O, s:O, s:O}", "value", json_object_get(winner, "value"),
                                 "author", json_object_get(winner, "author"), "time_ms",
                                 json_object_get(winner, "time_ms")),
                       true);
        json_object_set(conflict, "sides", sides);
        reading_add(reading, conflict);
    }
    json_decref(sides);
    json_decref(winner);
    table_rows_release(&rows);
}

enum apm_err lookup_conflicts(struct reading *reading)
{
    const uint64_t since_ms = json_u64(reading->args, "since_ms");
    struct table_rows rows =
        tables_conflict_objects(reading->state->tables, entry_key_span(&reading->next),
                                entry_key_span(&reading->end), since_ms, CONFLICTS_AT_ONCE + 1);

    reading->next.size = 0;
    for (uint32_t i = 0; i < rows.n && reading->next.size == 0; i++) {
        if (rows.at[i].key.size >= ENTRY_KEY_BYTES_MAX)
            continue;
        if (i == CONFLICTS_AT_ONCE || reading_is_full(reading))
            entry_key_set(&reading->next, rows.at[i].key);
        else if (reading_wants(reading, rows.at[i].key))
            add_conflict(reading, rows.at[i].key, since_ms);
    }
    table_rows_release(&rows);
    return APM_OK;
}

/* ---- late writes ---- */

/* No witness can come any more once the horizon has passed a report. */
static const char *reason_of(const struct merged_state *state, const struct wire_state_entry *entry)
{
    if (span_eq(entry->seen, log_text(ENTRY_UNCONFIRMED)))
        return feed_hlc_ms(entry->stamp) < state->base.is.horizon_ms ? ENTRY_REFUSED
                                                                     : ENTRY_UNCONFIRMED;
    if (span_eq(entry->seen, log_text(ENTRY_REFUSED)))
        return ENTRY_REFUSED;
    return span_eq(entry->seen, log_text(ENTRY_LOST_TO_REMOVAL)) ? ENTRY_LOST_TO_REMOVAL
                                                                 : "horizon";
}

static bool add_late(void *context, const struct table_row *row,
                     const struct wire_state_entry *entry)
{
    static const char *const names[REPORT_OPS] = {"put", "add", "remove", "subtract"};
    struct reading *reading = context;

    if (reading_is_full(reading)) {
        entry_key_set(&reading->next, row->key);
        return false;
    }
    if (reading->kind.size == 0 || span_eq(reading->kind, entry->kind)) {
        json_t *late = entry_json(entry);
        json_object_set_new(late, "op", json_string(names[entry->op % REPORT_OPS]));
        json_object_set_new(late, "reason", json_string(reason_of(reading->state, entry)));
        reading_add(reading, late);
    }
    return true;
}

enum apm_err lookup_late(struct reading *reading)
{
    reading->next.bytes[0] = reading->end.bytes[0] = RANGE_LATE;
    reading_scan(reading, &reading->state->live, add_late);
    return APM_OK;
}

/* ---- removals ---- */

static bool note_removal(void *context, const struct table_row *,
                         const struct wire_state_entry *tombstone)
{
    struct reading *reading = context;
    const uint64_t newest_ms =
        max_u64(json_u64(reading->answer, "removed_ms"), feed_hlc_ms(tombstone->stamp));

    json_object_set_new(reading->answer, "removed_ms", json_integer((json_int_t)newest_ms));
    return true;
}

enum apm_err lookup_removed(struct reading *reading)
{
    if (reading->request->relay.tenant != 0 || json_text(reading->args, "id")[0] == 0)
        return explain(&reading->detail, APM_ERR_DENIED,
                       "only a node's operators may ask this, and only about one id");
    reading->next.bytes[0] = reading->end.bytes[0] = RANGE_TOMBSTONE;
    reading_scan(reading, &reading->state->live, note_removal);
    return APM_OK;
}

/* ---- files ---- */

static bool add_piece(void *context, const struct table_row *, const struct wire_state_entry *entry)
{
    struct reading *reading = context;
    const uint64_t offset = json_u64(reading->args, "offset");
    struct wire_state_entry file;
    struct entry_key key;
    struct hash digest;

    if (!json_field_hex(reading->args, "sha256", sizeof(digest), &digest) ||
        !span_eq(entry->file, hash_span(&digest)))
        return true;
    entry_key_file(&key, entry->file);
    if (cache_get(&reading->state->live, entry_key_span(&key), &file) && offset < file.value.size) {
        const size_t left = file.value.size - offset;
        json_object_set_new(
            reading->answer, "piece",
            proof_base64_json(span_of(file.value.data + offset,
                                      left < FILE_PIECE_BYTES ? left : FILE_PIECE_BYTES)));
    }
    return false;
}

/* Only through a value of the namespace, because files of all namespaces are kept together. */
enum apm_err lookup_file(struct reading *reading)
{
    if (json_text(reading->args, "id")[0] != 0)
        reading_scan(reading, &reading->state->live, add_piece);
    return json_object_size(reading->answer) > 0
               ? APM_OK
               : explain(&reading->detail, APM_ERR_NOT_FOUND,
                         "this node has no such file: it may have been replaced just now");
}
