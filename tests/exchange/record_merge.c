#include "tests/exchange/record_merge.h"

#include <search.h>
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"
#include "common/platform/proof/entry_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/observe/merge.h"

/* Later than any stamp, because the caller says which records are held. */
#define END_OF_TIME_MS (UINT64_MAX >> 16)

struct row {
    struct span key, bytes;
    struct row *next; /* of the replaced ones */
    uint8_t data[];
};

struct record_merge {
    struct merge merge;
    void *entries;        /* a tree of rows */
    struct row *replaced; /* the merge may still read these */
};

/* ---- rows ---- */

static int by_key(const void *a, const void *b)
{
    return entry_key_cmp(((const struct row *)a)->key, ((const struct row *)b)->key);
}

static struct row *find_row(void *const *tree, struct span key)
{
    struct row *const *node = (struct row *const *)tfind(&(struct row){.key = key}, tree, by_key);

    return node != nullptr ? *node : nullptr;
}

static void remove_row(struct record_merge *self, void **tree, struct span key)
{
    struct row *row = find_row(tree, key);

    if (row == nullptr)
        return;
    (void)tdelete(row, tree, by_key);
    row->next = self->replaced;
    self->replaced = row;
}

/* Without an entry, the row is only a key. */
static struct row *put_row(struct record_merge *self, void **tree, struct span key,
                           const struct wire_state_entry *entry)
{
    const size_t max = entry != nullptr ? wire_encoded_max(WIRE_state_entry, entry) : 0;
    struct row *row = mem_new(1, sizeof(*row) + key.size + max);
    uint8_t *out = row->data + key.size;

    row->key = span_of(memcpy(row->data, key.data, key.size), key.size);
    if (entry != nullptr)
        row->bytes = span_of(out, wire_encode(WIRE_state_entry, entry, out, max));
    remove_row(self, tree, key);
    MUST(tsearch(row, tree, by_key) != nullptr);
    return row;
}

static struct wire_state_entry entry_in(const struct row *row)
{
    struct wire_state_entry entry;

    MUST(row != nullptr && wire_decode_as(WIRE_state_entry, row->bytes, &entry) == WIRE_OK);
    return entry;
}

/* A walk passes a node up to three times. Returns its row once, in the order of keys. */
static const struct row *visited(const void *node, VISIT visit)
{
    return visit == postorder || visit == leaf ? *(struct row *const *)node : nullptr;
}

/* ---- merging ---- */

static bool get(void *context, struct span key, struct wire_state_entry *ret_entry)
{
    const struct row *row = find_row(&((struct record_merge *)context)->entries, key);

    if (row != nullptr)
        *ret_entry = entry_in(row);
    return row != nullptr;
}

static void put(void *context, struct span key, const struct wire_state_entry *entry)
{
    struct record_merge *self = context;

    if (entry != nullptr)
        (void)put_row(self, &self->entries, key, entry);
    else
        remove_row(self, &self->entries, key);
}

static void expect(void *context, struct span key)
{
    (void)context, (void)key;
}

/* Nodes' records remove nothing, so the merge neither walks nor searches the map. */
struct record_merge *record_merge_new(void)
{
    struct record_merge *self = mem_new(1, sizeof(*self));

    self->merge = (struct merge){.map = {.context = self, .get = get, .put = put, .expect = expect},
                                 .uses_rules_5 = true,
                                 .now_ms = END_OF_TIME_MS,
                                 .context = self,
                                 .budget = INT64_MAX};
    return self;
}

void record_merge_destroy(struct record_merge **merge)
{
    if (*merge == nullptr)
        return;
    tdestroy((*merge)->entries, free);
    free(*merge);
    *merge = nullptr;
}

bool record_merge_add(struct record_merge *merge, const struct wire_feed_record *record,
                      struct span bytes, bool is_held)
{
    const bool counts = !is_held && fold_takes(record->kind, record->payload);
    const struct hash id = merkle_leaf(bytes);

    if (counts)
        MUST(merge_record(&merge->merge, record, &id, true));
    while (merge->replaced != nullptr) {
        struct row *row = merge->replaced;
        merge->replaced = row->next;
        free(row);
    }
    return counts;
}

/* ---- values ---- */

struct value_list {
    json_t *all, *value;
    struct span object;            /* of `value` */
    struct wire_state_entry shown; /* its winner, or the oldest entry of a set or a counter */
};

static void begin_value(struct value_list *list, struct span object,
                        const struct wire_state_entry *entry)
{
    list->object = object;
    list->shown = *entry;
    list->value = entry_json(entry);
    json_object_update_new(list->value, json_pack("{s:[], s:{}}", "defects", "versions"));
    if (fold_rule_of(entry->kind) == FOLD_SET)
        json_object_set_new(list->value, "value", json_pack("[o]", entry_value_json(entry)));
    json_array_append_new(list->all, list->value);
}

static void extend_value(struct value_list *list, const struct wire_state_entry *entry)
{
    const enum fold_rule rule = fold_rule_of(entry->kind);
    json_t *content = json_object_get(list->value, "value");

    if (rule == FOLD_ONCE)
        json_array_append_new(json_object_get(list->value, "defects"), entry_side_json(entry));
    else if (rule == FOLD_SET)
        json_array_append_new(content, entry_value_json(entry));
    else
        json_integer_set(content,
                         (json_int_t)entry_sum(json_u64(list->value, "value"), entry->total));
    if (entry_age_cmp(entry, &list->shown) >= 0)
        return;
    list->shown = *entry;
    json_object_set_new(list->value, "author", entry_author_json(entry));
    json_object_set_new(list->value, "time_ms",
                        json_integer((json_int_t)feed_hlc_ms(entry->stamp)));
}

static void list_entry(const void *node, VISIT visit, void *context)
{
    const struct row *row = visited(node, visit);
    struct value_list *list = context;

    if (row == nullptr || row->key.data[0] != RANGE_VALUE)
        return;
    struct wire_state_entry entry = entry_in(row);
    const struct span object = span_of(row->key.data, entry_key_names(row->key, &entry));
    const struct hash slot = entry_slot(&entry);
    const struct hash_text name = hash_to_text(&slot);
    if (!span_eq(object, list->object))
        begin_value(list, object, &entry);
    else if (json_object_get(json_object_get(list->value, "versions"), name.text) == nullptr)
        extend_value(list, &entry);
    else
        return; /* a later copy of the value of once: */
    json_object_set_new(json_object_get(list->value, "versions"), name.text,
                        json_of_hex(entry.source.b, sizeof(entry.source.b)));
}

json_t *record_merge_values(const struct record_merge *merge)
{
    struct value_list list = {.all = json_array()};

    twalk_r(merge->entries, list_entry, &list);
    return list.all;
}
