#include "common/platform/proof/entry_json.h"

#include "common/platform/json/json_field.h"
#include "common/platform/json/msgpack_json.h"
#include "common/pure/observe/report.h"

json_t *json_of_span(struct span text)
{
    return json_stringn(text.size > 0 ? (const char *)text.data : "", text.size);
}

json_t *entry_author_json(const struct wire_state_entry *entry)
{
    return entry->actor.size > 0 ? json_of_hex(entry->actor.data, entry->actor.size)
                                 : json_of_span(entry->carrier);
}

json_t *entry_value_json(const struct wire_state_entry *entry)
{
    json_t *value = entry->op == REPORT_ADD ? json_integer((json_int_t)entry->total)
                                            : json_of_msgpack(entry->value);

    return value != nullptr ? value : json_null();
}

json_t *entry_side_json(const struct wire_state_entry *entry)
{
    return json_pack("{s:o, s:o, s:I}", "value", entry_value_json(entry), "author",
                     entry_author_json(entry), "time_ms", (json_int_t)feed_hlc_ms(entry->stamp));
}

json_t *entry_names_json(const struct wire_state_entry *entry)
{
    return json_pack("{s:o, s:o, s:o, s:s}", "namespace", json_of_span(entry->space), "kind",
                     json_of_span(entry->kind), "id", json_of_span(entry->id), "rule",
                     fold_rule_name(fold_rule_of(entry->kind)));
}

json_t *entry_json(const struct wire_state_entry *entry)
{
    json_t *json = entry_names_json(entry);

    json_object_update_new(json, entry_side_json(entry));
    return json;
}

static void join(json_t *set, const json_t *part)
{
    json_t *file = json_object_get(part, "file");
    const uint64_t anchor = json_u64(part, "anchor");

    json_array_extend(json_object_get(set, "value"), json_object_get(part, "value"));
    json_object_update(json_object_get(set, "versions"), json_object_get(part, "versions"));
    if (json_u64(part, "time_ms") < json_u64(set, "time_ms")) {
        json_object_set(set, "time_ms", json_object_get(part, "time_ms"));
        json_object_set(set, "author", json_object_get(part, "author"));
    }
    if (json_u64(part, "updated_ms") > json_u64(set, "updated_ms"))
        json_object_set(set, "updated_ms", json_object_get(part, "updated_ms"));
    if (anchor == 0 || (json_u64(set, "anchor") != 0 && anchor > json_u64(set, "anchor")))
        json_object_set(set, "anchor", json_object_get(part, "anchor"));
    if (json_u64(file, "time_ms") > json_u64(json_object_get(set, "file"), "time_ms"))
        json_object_set(set, "file", file);
    if (!json_flag(part, "partial"))
        json_object_del(set, "partial");
}

void values_json_extend(json_t *values, const json_t *page)
{
    for (size_t i = 0; i < json_array_size(page); i++) {
        json_t *last = json_array_get(values, json_array_size(values) - 1),
               *value = json_array_get(page, i);
        if (json_flag(last, "partial") &&
            strcmp(json_text(last, "id"), json_text(value, "id")) == 0 &&
            strcmp(json_text(last, "kind"), json_text(value, "kind")) == 0)
            join(last, value);
        else
            json_array_append(values, value);
    }
}

void sides_json_add(json_t *sides, json_t *side, bool has_won)
{
    size_t at = json_array_size(sides);

    while (at > 0 && json_u64(json_array_get(sides, at - 1), "time_ms") > json_u64(side, "time_ms"))
        at--;
    json_object_set_new(side, "won", json_boolean(has_won));
    json_array_insert_new(sides, at, side);
}
