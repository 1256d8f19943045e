#include "services/anti-entropy/requests/spared.h"

constexpr unsigned ROWS_MAX = 1000;

struct search {
    uint64_t stamp, writer; /* of the removal */
    uint32_t n_rows;
    bool is_found;
};

/* A program's own later write may overtake its removal, and is meant to stay. */
static bool look_at(void *context, const struct table_row *, const struct wire_state_entry *entry)
{
    struct search *search = context;

    search->is_found |=
        entry_newest_stamp(entry) > search->stamp && entry->writer != search->writer;
    return !search->is_found && ++search->n_rows < ROWS_MAX;
}

static bool leaves_value(struct merged_state *state, const struct wire_state_entry *removal,
                         uint64_t stamp)
{
    struct search search = {.stamp = stamp, .writer = removal->writer};
    UNCLEARED struct entry_key from, to;

    if (removal->value.size > 0 && fold_rule_of(removal->kind) == FOLD_SET)
        entry_key_value(&from, removal);
    else
        entry_key_object(&from, RANGE_VALUE, removal);
    entry_key_set(&to, entry_key_span(&from));
    entry_key_successor(&to);
    cache_scan(&state->live, entry_key_span(&from), entry_key_span(&to), look_at, &search);
    return search.is_found;
}

uint64_t spared_count(struct merged_state *state, const struct wire_signed_report *report)
{
    struct wire_reported item;
    uint64_t index = 0, n_removals = 0, n = 0;

    for (size_t cursor = 0; n_removals < SPARED_ITEMS_MAX && report_next(report, &cursor, &item);
         index++) {
        if (item.op != REPORT_REMOVE)
            continue;
        const struct wire_state_entry removal = merge_entry_of(report, &item);
        n += leaves_value(state, &removal, report->stamp + index);
        n_removals++;
    }
    return n;
}
