#include "services/anti-entropy/requests/usage.h"

#include "common/platform/json/json_field.h"
#include "common/pure/observe/claim.h"

/* Each row may take two more reads of the database, during which other requests wait. */
constexpr unsigned PAGE_ROWS_MAX = 64;

struct usage_scan {
    struct reading *reading;
    uint32_t n_rows;
};

/* Reads the row that has the same key in another range. */
static bool get_sibling(struct reading *reading, struct span key, enum entry_range range,
                        struct wire_state_entry *ret_entry)
{
    struct entry_key sibling;

    entry_key_set(&sibling, key);
    sibling.bytes[0] = (uint8_t)range;
    return cache_get(&reading->state->live, entry_key_span(&sibling), ret_entry);
}

static json_t *usage_json(const uint8_t *key, const uint8_t *origin, uint64_t bytes)
{
    return json_pack("{s:o, s:o, s:I}", "key", json_of_hex(key, sizeof(struct key)), "origin",
                     json_of_hex(origin, sizeof(struct key)), "bytes", (json_int_t)bytes);
}

/* The bytes of a claim that is unconfirmed, or has no accounts, are in its key's row. */
static void add_claim(struct reading *reading, struct span key, const struct wire_state_entry *row)
{
    struct wire_state_entry marker, account = {.total = 0};
    struct wire_author_claim claim;
    struct entry_key account_key;

    if (!claim_decode(row->value, &claim) || claim_n_accounts(&claim) == 0 ||
        get_sibling(reading, key, RANGE_UNCONFIRMED, &marker))
        return;
    const uint64_t tenant = u64_list_get(claim.accounts, 0);
    entry_key_numbered(&account_key, RANGE_ACCOUNT, reading->space, tenant);
    (void)cache_get(&reading->state->live, entry_key_span(&account_key), &account);
    json_t *item = usage_json(claim.key.b, claim.origin.b, row->total);
    json_object_update_new(item, json_pack("{s:I, s:I}", "tenant", (json_int_t)tenant,
                                           "tenant_bytes", (json_int_t)account.total));
    reading_add(reading, item);
}

static void add_key(struct reading *reading, struct span key, uint64_t bytes)
{
    const uint8_t *actor = key.data + reading->prefix.size;
    struct wire_state_entry origin;

    if (key.size != reading->prefix.size + sizeof(struct key))
        return; /* the row of a node that is named like the namespace */
    const bool has_origin =
        get_sibling(reading, key, RANGE_ORIGIN, &origin) && origin.value.size == sizeof(struct key);
    reading_add(reading, usage_json(actor, has_origin ? origin.value.data : actor, bytes));
}

/* A cursor is the reading's prefix, followed by the whole key of the next row. */
static bool add_row(void *context, const struct table_row *row,
                    const struct wire_state_entry *entry)
{
    struct usage_scan *scan = context;
    struct reading *reading = scan->reading;

    if (reading_is_full(reading) || scan->n_rows++ == PAGE_ROWS_MAX) {
        reading->next = reading->prefix;
        entry_key_add(&reading->next, row->key);
        return false;
    }
    if (entry->total > 0 && row->key.data[0] == RANGE_CLAIM)
        add_claim(reading, row->key, entry);
    else if (entry->total > 0)
        add_key(reading, row->key, entry->total);
    return true;
}

enum apm_err usage_list(struct reading *reading)
{
    static const uint8_t ranges[] = {RANGE_CLAIM, RANGE_USAGE};
    const struct entry_key cursor = reading->next;
    struct usage_scan scan = {.reading = reading};

    if (json_text(reading->args, "id")[0] != 0 || json_text(reading->args, "prefix")[0] != 0 ||
        reading->kind.size > 0)
        return explain(&reading->detail, APM_ERR_BAD_INPUT,
                       "usage is counted for a whole namespace: give no id, prefix or kind");
    if (!span_begins_with(entry_key_span(&cursor), entry_key_span(&reading->prefix)))
        return explain(&reading->detail, APM_ERR_BAD_INPUT,
                       "after: is not the `next` of an earlier page");
    const struct span resumed =
        span_of(cursor.bytes + reading->prefix.size, cursor.size - reading->prefix.size);
    reading->next.size = 0;
    for (size_t i = 0; i < N_ELEMENTS(ranges) && reading->next.size == 0; i++) {
        struct entry_key from = reading->prefix, end = reading->end;
        from.bytes[0] = end.bytes[0] = ranges[i];
        if (entry_key_cmp(resumed, entry_key_span(&from)) > 0)
            entry_key_set(&from, resumed);
        if (entry_key_cmp(resumed, entry_key_span(&end)) < 0)
            cache_scan(&reading->state->live, entry_key_span(&from), entry_key_span(&end), add_row,
                       &scan);
    }
    return APM_OK;
}
