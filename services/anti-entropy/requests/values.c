#include "services/anti-entropy/requests/values.h"

#include "common/platform/json/json_field.h"
#include "common/platform/proof/entry_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

/* A page that finds nothing of its kind still ends after so many entries. */
constexpr unsigned SCANNED_MAX = 20000;
#define DEFECTS_BYTES_MAX (64u * KIB)

struct kept_entry {
    struct buf bytes; /* empty: none */
    struct wire_state_entry is;
};

/* The entries of an object come slot by slot. Within a slot one of them counts. */
struct tally {
    struct reading *reading;
    bool is_single; /* the first object's value goes to `single`, and not into the page */
    json_t *single;
    uint64_t n_scanned, n_records, n_unusable;
    bool has_stopped;

    struct entry_key object, slot;
    enum fold_rule rule;
    struct kept_entry best;      /* of the slot */
    struct kept_entry shown;     /* the winner, or the oldest of a set or a counter */
    struct kept_entry with_file; /* the newest */
    json_t *members, *defects, *versions;
    size_t n_bytes;
    uint64_t total, decreases, anchor;
    uint64_t newest_stamp;
};

static void keep(struct kept_entry *kept, struct span bytes)
{
    kept->bytes.max = FRAME_BYTES_MAX;
    buf_clear(&kept->bytes);
    MUST(buf_append_span(&kept->bytes, bytes) &&
         wire_decode_as(WIRE_state_entry, buf_span(&kept->bytes), &kept->is) == WIRE_OK);
}

static bool is_older(const struct wire_state_entry *a, const struct wire_state_entry *b)
{
    return entry_age_cmp(a, b) < 0;
}

/* Under the rules 5, the first row of once: is its value. */
static bool replaces_shown(const struct tally *tally, const struct wire_state_entry *entry)
{
    if (tally->rule != FOLD_ONCE)
        return is_older(entry, &tally->shown.is);
    return !tally->reading->state->live.uses_rules_5 && entry_beats(entry, &tally->shown.is);
}

static json_t *measured(struct tally *tally, json_t *json)
{
    tally->n_bytes += json_dumpb(json, nullptr, 0, JSON_COMPACT | JSON_ENCODE_ANY) + 1;
    return json;
}

/* A value of once: that has lost and then won has two slots. The first of them is the older. */
static void end_slot(struct tally *tally)
{
    const struct wire_state_entry *best = &tally->best.is;
    const bool is_first = tally->shown.bytes.size == 0;

    if (tally->best.bytes.size == 0)
        return;
    const struct hash slot = entry_slot(best);
    const struct hash_text name = hash_to_text(&slot);
    if (is_first || replaces_shown(tally, best))
        keep(&tally->shown, buf_span(&tally->best.bytes));
    if (best->file.size > 0 &&
        (tally->rule != FOLD_ONCE || span_eq(best->value, tally->shown.is.value)) &&
        (tally->with_file.bytes.size == 0 || is_older(&tally->with_file.is, best)))
        keep(&tally->with_file, buf_span(&tally->best.bytes));
    if (is_first || best->anchor == 0 || (tally->anchor != 0 && best->anchor > tally->anchor))
        tally->anchor = best->anchor;
    uint64_t *sum = best->op == REPORT_SUBTRACT ? &tally->decreases : &tally->total;
    *sum = entry_sum(*sum, best->total);
    tally->n_records += best->writer != 0;
    if (tally->rule == FOLD_SET)
        json_array_append_new(tally->members, measured(tally, entry_value_json(best)));
    if (tally->rule == FOLD_ONCE && !is_first && tally->n_bytes < DEFECTS_BYTES_MAX)
        json_object_set_new(tally->defects, name.text, measured(tally, entry_side_json(best)));
    if (tally->versions != nullptr &&
        (tally->rule == FOLD_SET || tally->n_bytes < READING_PAGE_BYTES) &&
        json_object_get(tally->versions, name.text) == nullptr)
        json_object_set_new(tally->versions, name.text,
                            measured(tally, json_of_hex(best->source.b, sizeof(best->source.b))));
    buf_clear(&tally->best.bytes);
}

static json_t *describe(const struct tally *tally)
{
    const struct wire_state_entry *shown = &tally->shown.is;
    const struct wire_state_entry *file =
        tally->with_file.bytes.size > 0 &&
                (tally->rule == FOLD_SET || span_eq(tally->with_file.is.value, shown->value))
            ? &tally->with_file.is
            : shown;
    json_t *value = entry_json(shown), *defects = json_array();

    if (tally->rule == FOLD_SET)
        json_object_set(value, "value", tally->members);
    if (tally->rule == FOLD_COUNTER)
        json_object_set_new(value, "value",
                            json_integer((json_int_t)tally->total - (json_int_t)tally->decreases));
    if (tally->decreases > 0)
        json_object_update_new(value, json_pack("{s:I, s:I}", "increases", (json_int_t)tally->total,
                                                "decreases", (json_int_t)tally->decreases));
    json_object_set_new(value, "updated_ms",
                        json_integer((json_int_t)feed_hlc_ms(tally->newest_stamp)));
    for (void *at = json_object_iter(tally->defects); at != nullptr;
         at = json_object_iter_next(tally->defects, at)) {
        const struct hash own = entry_slot(shown);
        if (strcmp(json_object_iter_key(at), hash_to_text(&own).text) != 0)
            json_array_append(defects, json_object_iter_value(at));
    }
    json_object_set_new(value, "defects", defects);
    json_object_set_new(
        value, "anchor",
        json_integer((json_int_t)(tally->rule == FOLD_ONCE ? shown->anchor : tally->anchor)));
    if (tally->rule == FOLD_ONCE)
        json_object_set_new(value, "provisional", json_boolean(shown->anchor == 0));
    if (file->file.size > 0)
        json_object_set_new(value, "file",
                            json_pack("{s:o, s:I, s:I}", "sha256",
                                      json_of_hex(file->file.data, file->file.size), "size",
                                      (json_int_t)file->file_size, "time_ms",
                                      (json_int_t)feed_hlc_ms(file->stamp)));
    if (tally->versions != nullptr)
        json_object_set(value, "versions", tally->versions);
    return value;
}

static void end_object(struct tally *tally, bool is_partial)
{
    end_slot(tally);
    json_t *value = tally->shown.bytes.size > 0 ? describe(tally) : nullptr;
    if (is_partial)
        json_object_set_new(value, "partial", json_true());
    if (value != nullptr && tally->is_single)
        tally->single = value;
    else if (value != nullptr)
        reading_add(tally->reading, value);
    json_decref(tally->members);
    json_decref(tally->defects);
    json_decref(tally->versions);
    tally->members = tally->defects = tally->versions = nullptr;
    buf_release(&tally->best.bytes);
    buf_release(&tally->shown.bytes);
    buf_release(&tally->with_file.bytes);
    tally->n_bytes = tally->total = tally->decreases = tally->newest_stamp = 0;
}

static bool stop_at(struct tally *tally, struct span key)
{
    if (!tally->is_single)
        entry_key_set(&tally->reading->next, key);
    tally->has_stopped = true;
    return false;
}

static bool take_entry(void *context, const struct table_row *row,
                       const struct wire_state_entry *entry)
{
    struct tally *tally = context;
    const struct span object =
        span_of(row->key.data, entry_key_names(row->key, &(struct wire_state_entry){.op = 0}));
    const uint8_t part = row->key.data[object.size];
    const struct span slot =
        span_of(row->key.data, object.size + 1 + (part == PART_SLOT ? sizeof(struct hash) : 0));

    if (!span_eq(object, entry_key_span(&tally->object))) {
        end_object(tally, false);
        if (!tally->is_single &&
            (reading_is_full(tally->reading) || tally->n_scanned > SCANNED_MAX))
            return stop_at(tally, object);
        entry_key_set(&tally->object, object);
        tally->rule = fold_rule_of(entry->kind);
        tally->members = tally->rule == FOLD_SET ? json_array() : nullptr;
        tally->defects = tally->rule == FOLD_ONCE ? json_object() : nullptr;
        tally->versions = json_flag(tally->reading->args, "versions") ? json_object() : nullptr;
    }
    tally->n_scanned++;
    if (!reading_wants(tally->reading, object))
        return true;
    if (!span_eq(slot, entry_key_span(&tally->slot))) {
        end_slot(tally);
        entry_key_set(&tally->slot, slot);
        if (tally->rule == FOLD_SET && part == PART_SLOT && tally->n_bytes >= READING_PAGE_BYTES) {
            end_object(tally, true);
            return stop_at(tally, slot);
        }
    }
    tally->n_records += entry->count;
    if (part != PART_UNUSABLE && entry_newest_stamp(entry) > tally->newest_stamp)
        tally->newest_stamp = entry_newest_stamp(entry);
    if (part == PART_UNUSABLE)
        tally->n_unusable += entry->count;
    else if (tally->best.bytes.size == 0 || entry_beats(entry, &tally->best.is))
        keep(&tally->best, row->bytes);
    return true;
}

static bool count_held(void *context, const struct table_row *,
                       const struct wire_state_entry *entry)
{
    struct tally *tally = context;
    struct entry_key key;

    entry_key_object(&key, RANGE_VALUE, entry);
    const bool is_wanted = reading_wants(tally->reading, entry_key_span(&key));
    tally->n_records += is_wanted;
    tally->n_unusable += is_wanted;
    return ++tally->n_scanned < 2 * SCANNED_MAX;
}

/* With "versions", the answer also has what `observe state` needs for its digest and its counts. */
enum apm_err values_list(struct reading *reading)
{
    static const uint8_t held[] = {RANGE_HELD, RANGE_HELD + 1};
    struct cache *live = &reading->state->live;
    struct tally tally = {.reading = reading};

    cache_scan(live, entry_key_span(&reading->next), entry_key_span(&reading->end), take_entry,
               &tally);
    end_object(&tally, false);
    if (!tally.has_stopped)
        reading->next.size = 0;
    if (!json_flag(reading->args, "versions"))
        return APM_OK;
    if (!tally.has_stopped)
        cache_scan(live, span_of(held, 1), span_of(held + 1, 1), count_held, &tally);
    json_object_set_new(reading->answer, "observations", json_integer((json_int_t)tally.n_records));
    json_object_set_new(reading->answer, "held", json_integer((json_int_t)tally.n_unusable));
    return APM_OK;
}

/* A last value that has just changed is still in the cache. */
json_t *values_of(struct reading *reading, struct span object)
{
    struct cache *live = &reading->state->live;
    struct tally tally = {.reading = reading, .is_single = true, .rule = FOLD_LWW};
    struct entry_key key;

    entry_key_set(&key, object);
    entry_key_byte(&key, PART_WINNER);
    if (entry_key_names(object, &tally.shown.is) > 0 &&
        fold_rule_of(tally.shown.is.kind) == FOLD_LWW &&
        cache_get(live, entry_key_span(&key), &tally.shown.is)) {
        tally.anchor = tally.shown.is.anchor;
        tally.newest_stamp = tally.shown.is.stamp;
        return describe(&tally);
    }
    key.size--;
    entry_key_successor(&key);
    cache_scan(live, object, entry_key_span(&key), take_entry, &tally);
    end_object(&tally, false);
    return tally.single;
}
