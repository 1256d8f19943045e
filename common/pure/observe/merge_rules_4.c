/* The merge of puts, additions and removals under rules 4. merge.c and removal.c call it until the
 * state has been converted. */
#include "common/pure/observe/merge_rules_4.h"

#include "common/pure/observe/merge_rows.h"

/* Keeps a loser that is newer than the winner, because a removal between the two stamps would
 * delete only the winner. */
static void keep_runner_up(struct merge *merge, struct entry_key key, struct wire_state_entry loser)
{
    struct wire_state_entry old;

    entry_key_byte(&key, 1);
    loser.count = 0;
    if (!merge_get(merge, &key, &old) || old.stamp < loser.stamp)
        merge_store(merge, &key, &loser);
}

/* Stores the better of `entry` and the row at `key`. The loser becomes a defect or a runner-up, or
 * is forgotten. */
/* NOLINTNEXTLINE(misc-no-recursion): a defect competes once more, with equal values only */
static void compete(struct merge *merge, const struct entry_key *key,
                    const struct wire_state_entry *entry)
{
    const enum fold_rule rule = fold_rule_of(entry->kind);
    struct wire_state_entry old;

    if (!merge_get(merge, key, &old)) {
        merge_store(merge, key, entry);
        return;
    }
    if (hash_eq(&old.source, &entry->source))
        return;
    const bool wins = entry_beats(entry, &old), differs = !span_eq(old.value, entry->value);
    struct wire_state_entry winner = wins ? *entry : old, loser = wins ? old : *entry;
    winner.count += loser.count;
    loser.count = 0;
    if (differs && rule != FOLD_COUNTER && merge->displaced != nullptr)
        merge->displaced(merge->context, &winner, &loser);
    if (differs && rule == FOLD_ONCE) {
        const struct hash slot = entry_slot(&loser);
        struct entry_key defect = *key;
        defect.bytes[defect.size - 1] = PART_SLOT;
        entry_key_add(&defect, hash_span(&slot));
        compete(merge, &defect, &loser);
    } else if (loser.stamp > winner.stamp) {
        keep_runner_up(merge, *key, loser);
    }
    /* The row changes if it has a new winner, or if its `count` has grown. */
    if (wins || entry->count > 0)
        merge_replace(merge, key, &winner, &old);
}

/* A sum gets the author and the stamp of its newest addition. */
static void add_to_sum(struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry old, sum = *entry;

    entry_key_value(&key, entry);
    const bool had = merge_get(merge, &key, &old);
    /* With equal totals, entry_beats compares only the ages. */
    sum.total = old.total;
    if (had && entry_beats(&old, &sum))
        sum = old;
    sum.total = entry_sum(old.total, entry->total);
    sum.anchor = merge->anchor;
    merge_store(merge, &key, &sum);
}

/* Adds an amount to its sum, unless its source has been counted already. */
static void add(struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry counted;

    entry_key_source(&key, RANGE_KEPT, entry);
    const bool is_counted = merge_get(merge, &key, &counted);
    if (!is_counted) {
        merge_store(merge, &key, entry);
        add_to_sum(merge, entry);
    } else if (entry->stamp > counted.stamp) { /* a repeat with the same request id */
        counted.stamp = counted.place = entry->stamp;
        merge_store(merge, &key, &counted);
    }
}

void merge_rules_4_put(struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;

    entry_key_value(&key, entry);
    if (entry->op == REPORT_ADD)
        add(merge, entry);
    else
        compete(merge, &key, entry);
}

bool merge_rules_4_is_always_due(struct span key, const struct wire_state_entry *entry)
{
    struct wire_state_entry names;
    const size_t object_size = entry_key_names(key, &names);
    const bool is_slot = key.data[object_size] == PART_SLOT;
    const bool is_runner_up = key.size > object_size + 1 + (is_slot ? sizeof(struct hash) : 0);

    return entry->op == REPORT_ADD || is_runner_up ||
           (is_slot && fold_rule_of(entry->kind) == FOLD_ONCE);
}

/* The entry's conflicts were reported when it first competed, so they are not reported again. */
static void compete_again(struct merge *merge, const struct wire_state_entry *entry)
{
    merge_displaced *const displaced = merge->displaced;

    merge->displaced = nullptr;
    merge_rules_4_put(merge, entry);
    merge->displaced = displaced;
}

/* The three passes of a sweep do the following:
 *
 * RANGE_VALUE: every visited row is dropped, including sums. A defect or runner-up that is newer
 * than the removal is first copied to RANGE_SURVIVOR, because the value that beat it may be gone.
 *
 * RANGE_KEPT: additions that are newer than the removal rebuild the sum, and the others are
 * dropped. Expired additions are not needed, because they are older than any removal that counts.
 *
 * RANGE_SURVIVOR: the rows that were set aside compete again. */
void merge_rules_4_sweep(struct merge *merge, const struct sweep *sweep, struct span key,
                         const struct wire_state_entry *entry)
{
    const bool survives = entry->stamp > sweep->up_to;

    if (survives && key.data[0] == RANGE_KEPT) {
        add_to_sum(merge, entry);
        return;
    }
    if (key.data[0] == RANGE_SURVIVOR) {
        compete_again(merge, entry);
    } else if (survives && entry->op != REPORT_ADD) {
        struct entry_key aside = sweep->target;
        aside.bytes[0] = RANGE_SURVIVOR;
        entry_key_add(&aside, hash_span(&entry->source));
        merge_store(merge, &aside, entry);
    }
    merge_drop(merge, key, entry);
}
