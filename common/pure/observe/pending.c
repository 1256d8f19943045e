/* Stores the copies that wait for witnesses, puts them on the late list when they are overdue, and
 * drops them when their report is confirmed. pending.h describes the states. */
#include "common/pure/observe/pending.h"

#include "common/pure/base/hash.h"
#include "common/pure/observe/merge.h"
#include "common/pure/observe/merge_rows.h"

/* The next review is scheduled this long after a copy becomes overdue, so that one review handles
 * many copies. */
constexpr unsigned REVIEW_GAP_MS = 1000;
/* Once a carrier has this many late entries, only the first item of each copy is listed. Otherwise
 * each record of a lying node could add a thousand rows to the next anchor. */
constexpr unsigned LISTED_ITEMS_MAX = 20000;

void pending_prefix(struct entry_key *key, uint64_t carrier_hash64)
{
    entry_key_start(key, RANGE_PENDING);
    entry_key_number(key, carrier_hash64);
}

static void key_of_copy(struct entry_key *key, uint64_t carrier_hash64,
                        const struct carried *carried)
{
    pending_prefix(key, carrier_hash64);
    entry_key_number(key, carried->report.stamp);
    entry_key_add(key, hash_span(&carried->id));
}

/* Returns the hash under which the report is stored as a file. The id and the signature determine
 * the report's bytes, so those need not be hashed again. */
static struct hash digest_of(const struct carried *carried)
{
    const struct span parts[] = {hash_span(&carried->id),
                                 span_of(carried->report.signature.b, sizeof(struct sig))};

    return hash_tagged("apm2/pending-report/1", parts, N_ELEMENTS(parts));
}

struct span pending_report(const struct merge *merge, const struct wire_state_entry *row)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry file;

    entry_key_file(&key, row->file);
    (void)merge_get(merge, &key, &file);
    return file.value;
}

void pending_prefetch(const struct merge *merge, const struct report_copy *copy)
{
    const struct hash digest = digest_of(copy->carried);
    UNCLEARED struct entry_key key;

    key_of_copy(&key, copy->carrier_hash64, copy->carried);
    merge_expect(merge, &key);
    entry_key_file(&key, hash_span(&digest));
    merge_expect(merge, &key);
}

/* Returns when the copy becomes overdue. For an anchor, all copies are merged before any is
 * reviewed, so the wait starts at the report's stamp. The live state may not have received the
 * other copies of an old report yet, so there the wait starts when this copy was stored. */
static uint64_t overdue_ms(const struct merge *merge, const struct wire_state_entry *row)
{
    return PENDING_OVERDUE_MS +
           (merge->anchor != 0 ? feed_hlc_ms(row->stamp) : pending_since_ms(row));
}

void pending_keep(struct merge *merge, const struct report_copy *copy)
{
    const struct carried *carried = copy->carried;
    const struct hash digest = digest_of(carried);
    UNCLEARED struct entry_key key, file_key;
    struct wire_state_entry row;

    key_of_copy(&key, copy->carrier_hash64, carried);
    if (merge_get(merge, &key, &row))
        return;
    row = (struct wire_state_entry){.space = copy->record->space,
                                    .carrier = copy->record->author,
                                    .stamp = carried->report.stamp,
                                    .carried = copy->record->hlc,
                                    .total = merge->now_ms,
                                    .source = carried->id,
                                    .seen = carried->seen,
                                    .file = hash_span(&digest),
                                    .file_size = carried->bytes.size,
                                    .value = copy->claim};
    /* Store the report as a file, store the row that refers to it, and release the temporary
     * reference. */
    merge_pin_file(merge, row.file, carried->bytes, &file_key);
    merge_replace(merge, &key, &row, nullptr);
    merge_count(merge, &file_key, 0, -1);
    merge->budget -= (int64_t)(row.file_size / KIB);
    merge->has_pending = true;
    merge_note_due(merge, overdue_ms(merge, &row));
}

/* ---- the late list ---- */

enum listing_step { LISTING_PREFETCH, LISTING_ADD, LISTING_ADD_FIRST, LISTING_DROP };

/* Does `step` for each item of the report: it prefetches the item's key in the late list, adds the
 * item, or drops it. LISTING_ADD_FIRST adds only the first item. The entries name no claim, so they
 * are charged to no account. */
static void change_list(struct merge *merge, const struct wire_state_entry *row,
                        const struct wire_signed_report *report, enum listing_step step)
{
    const struct span reason = span_of(ENTRY_UNCONFIRMED, strlen(ENTRY_UNCONFIRMED));
    UNCLEARED struct entry_key key;
    struct wire_reported item;
    size_t cursor = 0;

    for (uint32_t i = 0; report_next(report, &cursor, &item); i++) {
        struct wire_state_entry entry = merge_entry_of(report, &item), listed;
        entry.carrier = row->carrier;
        entry.stamp = report->stamp + i;
        entry.source = row->source;
        entry_number_source(&entry.source, i);
        entry_key_source(&key, RANGE_LATE, &entry);
        merge->budget--;
        if (step == LISTING_PREFETCH)
            merge_expect(merge, &key);
        else if (step != LISTING_DROP)
            merge_list_lost(merge, entry, ENTRY_UNCONFIRMED);
        else if (merge_get(merge, &key, &listed) && span_eq(listed.seen, reason))
            merge_drop(merge, entry_key_span(&key), &listed);
        if (step == LISTING_ADD_FIRST)
            return;
    }
}

void pending_resolve(struct merge *merge, const struct carried *carried, struct span carriers)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry row;

    for (size_t i = 0; i < carriers.size / sizeof(uint64_t); i++) {
        key_of_copy(&key, u64_list_get(carriers, i), carried);
        if (!merge_get(merge, &key, &row))
            continue;
        if (pending_is_listed(&row)) {
            change_list(merge, &row, &carried->report, LISTING_PREFETCH);
            change_list(merge, &row, &carried->report, LISTING_DROP);
        }
        merge_drop(merge, entry_key_span(&key), &row);
    }
}

static bool has_room_in_list(struct merge *merge, struct span carrier)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry usage;

    merge_write_charges(merge);
    entry_key_usage(&key, carrier, span_of(nullptr, 0));
    (void)merge_get(merge, &key, &usage);
    return usage.count < LISTED_ITEMS_MAX; /* `count` is the carrier's late entries */
}

void pending_review(struct merge *merge, const struct entry_key *key, struct wire_state_entry row)
{
    struct wire_signed_report report;

    if (merge->now_ms < overdue_ms(merge, &row)) {
        merge_note_due(merge, overdue_ms(merge, &row) + REVIEW_GAP_MS);
        return;
    }
    if (wire_decode_as(WIRE_signed_report, pending_report(merge, &row), &report) != WIRE_OK)
        return; /* only after a storage error */
    if (has_room_in_list(merge, row.carrier)) {
        change_list(merge, &row, &report, LISTING_PREFETCH);
        change_list(merge, &row, &report, LISTING_ADD);
    } else {
        change_list(merge, &row, &report, LISTING_ADD_FIRST);
    }
    merge->n_late += report.items.n;
    row.count = 1; /* now listed */
    merge_put(merge, key, &row);
}

/* ---- this node's own copies ---- */

/* Merges one stored copy into the live state, by rebuilding the record that carried it. Returns
 * false if an unfinished removal blocks one of its ids, so that it has to be tried again. */
static bool show(struct merge *merge, const struct entry_key *key)
{
    struct merge_progress progress = {.index = 0};
    struct wire_state_entry row;

    (void)merge_get(merge, key, &row);
    const struct wire_feed_record record = {
        .space = row.space, .author = row.carrier, .hlc = row.carried};
    struct carried carried = {.id = row.source,
                              .bytes = pending_report(merge, &row),
                              .seen = row.seen,
                              .claims = {.n = 1, .items = &row.value},
                              .is_from_state = true};
    if (feed_hlc_ms(row.stamp) < merge->horizon_ms ||
        report_summarise(carried.bytes, &carried.report, &carried.summary) != nullptr)
        return true;
    /* Lift the budget so that the report is not split, and subtract the work afterwards. */
    const int64_t budget = merge->budget;
    merge->budget = INT32_MAX;
    merge_prefetch_report(merge, &record, &carried, &progress);
    const bool is_done = merge_report(merge, &record, &carried, &progress);
    merge->budget += budget - INT32_MAX;
    return is_done;
}

bool pending_show_own(struct merge *merge, struct entry_key *at)
{
    UNCLEARED struct entry_key prefix;

    pending_prefix(&prefix, merge->self);
    while (merge->budget > 0) {
        struct entry_key key = *at;
        const enum entry_search result = merge->map.search(
            merge->map.context, entry_key_span(&prefix), PENDING_UNLISTED_STAMP, &key);
        if (result != SEARCH_FOUND || !show(merge, &key))
            return result == SEARCH_ENDED;
        *at = key;
    }
    return false;
}
