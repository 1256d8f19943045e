#include "services/anti-entropy/requests/stamp_order.h"

#include "common/pure/observe/removal.h"

constexpr unsigned ROWS_MAX = 1000;
/* Other reports overtake one that is on its way by about so much. */
constexpr unsigned OVERTAKING_MS = 100;

bool stamp_order_is_in_doubt(const struct merged_state *state, const struct carried *report)
{
    return (report->summary.writes && report->report.stamp <= state->newest_removal) ||
           (report->summary.removes && report->report.stamp < state->newest_write);
}

/* ---- removals ---- */

struct search {
    uint64_t writer; /* of the removal */
    uint64_t newest;
    uint32_t n_rows;
};

/* A program's own later write may overtake its removal, and is meant to stay. */
static bool look_at(void *context, const struct table_row *, const struct wire_state_entry *entry)
{
    struct search *search = context;

    if (entry->writer != search->writer)
        search->newest = max_u64(search->newest, entry_newest_stamp(entry));
    return ++search->n_rows < ROWS_MAX;
}

static struct search search_values(struct merged_state *state,
                                   const struct wire_state_entry *removal)
{
    struct search search = {.writer = removal->writer};
    UNCLEARED struct entry_key from, to;

    if (removal->value.size > 0 && fold_rule_of(removal->kind) == FOLD_SET)
        entry_key_value(&from, removal);
    else
        entry_key_object(&from, RANGE_VALUE, removal);
    entry_key_set(&to, entry_key_span(&from));
    entry_key_successor(&to);
    cache_scan(&state->live, entry_key_span(&from), entry_key_span(&to), look_at, &search);
    return search;
}

/* Returns false if some values were not looked at. */
static bool check_removals(struct merged_state *state, const struct carried *report,
                           struct stamp_order *order)
{
    struct wire_reported item;
    uint64_t index = 0;
    bool is_whole = true;

    for (size_t cursor = 0; report_next(&report->report, &cursor, &item); index++) {
        if (item.op != REPORT_REMOVE)
            continue;
        if (!report->summary.writes && index == STAMP_ORDER_REMOVALS_MAX)
            return false;
        const struct wire_state_entry removal = merge_entry_of(&report->report, &item);
        const struct search search = search_values(state, &removal);
        is_whole &= search.n_rows < ROWS_MAX;
        if (search.newest > report->report.stamp + index) {
            order->least_stamp = max_u64(order->least_stamp, search.newest + 1);
            order->n_newer++;
        }
    }
    return is_whole;
}

/* ---- writes ---- */

/* The stamp also passes what was written since the removal, so that successive puts from one slow
 * clock keep their order. */
static uint64_t stamp_after(const struct merge *merge, const struct wire_state_entry *write,
                            uint64_t removed)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry value;

    entry_key_value(&key, write);
    if (merge->map.get(merge->map.context, entry_key_span(&key), &value))
        return max_u64(removed, entry_newest_stamp(&value)) + 1;
    return removed + 1;
}

static void check_writes(struct merged_state *state, const struct wire_signed_report *report,
                         struct stamp_order *order)
{
    const struct merge merge = {.map = cache_map(&state->live)};
    struct wire_reported item;
    uint64_t index = 0;

    for (size_t cursor = 0; report_next(report, &cursor, &item);) {
        const struct wire_state_entry write = merge_entry_of(report, &item);
        if (item.op != REPORT_REMOVE)
            removal_prefetch(&merge, &write);
    }
    for (size_t cursor = 0; report_next(report, &cursor, &item); index++) {
        const struct wire_state_entry write = merge_entry_of(report, &item);
        const uint64_t removed = item.op != REPORT_REMOVE
                                     ? removal_known_stamp(&merge, &write, merged_own_hash64(state))
                                     : 0;
        if (removed >= report->stamp + index)
            order->least_stamp = max_u64(order->least_stamp, stamp_after(&merge, &write, removed));
    }
}

/* Repeating a removal does no harm. So if not all of its values were looked at, it is asked to pass
 * the newest write of any id. */
struct stamp_order stamp_order_check(struct merged_state *state, const struct carried *report,
                                     bool is_merged)
{
    struct stamp_order order = {0, 0};
    const bool is_whole = check_removals(state, report, &order) && is_merged;

    if (report->summary.writes)
        check_writes(state, &report->report, &order);
    else if (!is_whole &&
             feed_hlc_ms(state->newest_write) > feed_hlc_ms(report->report.stamp) + OVERTAKING_MS)
        order.least_stamp = max_u64(order.least_stamp, state->newest_write + 1);
    return order;
}
