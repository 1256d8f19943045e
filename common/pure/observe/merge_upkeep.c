/* Walks over whole ranges of the state, to expire rows, to convert them to rules 5, or to refuse
 * held writes in namespaces that have become joint. */
#include "common/pure/observe/merge_upkeep.h"

#include "common/pure/observe/authors.h"
#include "common/pure/observe/merge_rows.h"
#include "common/pure/observe/merge_rules_4.h"
#include "common/pure/observe/register.h"
#include "common/pure/observe/sum.h"
#include "common/pure/observe/witness.h"

struct upkeep {
    struct merge *merge;
    uint64_t horizon_ms;
};

static bool is_counted_amount(const struct merge *merge, struct span key)
{
    return merge->uses_rules_5 && key.data[0] == RANGE_KEPT && sum_is_counted(key);
}

static void prefetch_row(void *context, struct span key, const struct wire_state_entry *entry)
{
    const struct merge *merge = ((const struct upkeep *)context)->merge;
    UNCLEARED struct entry_key other;

    if (is_counted_amount(merge, key)) {
        entry_key_value(&other, entry);
        merge_expect(merge, &other);
    } else if (merge_size_key(merge, key, entry, &other)) {
        merge_expect(merge, &other);
    }
}

static void walk(struct upkeep *upkeep, enum entry_range range, entry_visit *visit)
{
    const struct entry_map *map = &upkeep->merge->map;

    map->walk(map->context, range, &(struct entry_walk){upkeep, prefetch_row, visit});
    merge_write_charges(upkeep->merge);
}

/* ---- the horizon ---- */

uint64_t merge_expiry_ms(struct span key, const struct wire_state_entry *entry)
{
    return 1 + (key.data[0] == RANGE_LATE
                    ? feed_hlc_ms(entry->carried) + MERGE_LATE_KEPT_MS
                    : feed_hlc_ms(report_op_is_amount(entry->op) ? entry_newest_stamp(entry)
                                                                 : entry->stamp));
}

static void expire_row(void *context, struct span key, const struct wire_state_entry *entry)
{
    const struct upkeep *upkeep = context;
    struct merge *merge = upkeep->merge;

    if (merge_expiry_ms(key, entry) >
        (key.data[0] == RANGE_LATE ? merge->now_ms : upkeep->horizon_ms))
        return;
    if (key.data[0] == RANGE_CLAIM) {
        authors_forget(merge, key, entry);
        return;
    }
    if (key.data[0] == RANGE_WAITING) {
        merge_list_late(merge, *entry);
        merge->n_late++;
    }
    if (is_counted_amount(merge, key))
        sum_change(merge, entry, SUM_SETTLED);
    merge_drop(merge, key, entry);
}

static void expire_report(void *context, struct span key, const struct wire_state_entry *row)
{
    const struct upkeep *upkeep = context;

    if (merge_expiry_ms(key, row) <= upkeep->horizon_ms || witness_is_outdated(upkeep->merge, row))
        merge_drop(upkeep->merge, key, row);
}

/* Even if the horizon is very short, a copy stays until it has been listed as late. */
static void expire_pending(void *context, struct span key, const struct wire_state_entry *row)
{
    const struct upkeep *upkeep = context;

    if (merge_expiry_ms(key, row) > upkeep->horizon_ms)
        return;
    upkeep->merge->has_cut_short |= pending_since_ms(row) >= upkeep->horizon_ms;
    if (pending_is_listed(row))
        merge_drop(upkeep->merge, key, row);
}

void merge_expire(struct merge *merge, uint64_t horizon_ms)
{
    static const enum entry_range ranges[] = {RANGE_KEPT, RANGE_LATE, RANGE_TOMBSTONE,
                                              RANGE_WAITING, RANGE_CLAIM};
    struct upkeep upkeep = {merge, horizon_ms};

    if (merge->ever_joint.size > 0) {
        walk(&upkeep, RANGE_REPORT, expire_report);
        walk(&upkeep, RANGE_PENDING, expire_pending);
    }
    for (size_t i = 0; horizon_ms > merge->horizon_ms && i < N_ELEMENTS(ranges); i++)
        walk(&upkeep, ranges[i], expire_row);
}

/* ---- converting from rules 4 to rules 5 ---- */

/* A loser of rules 4 is set aside in RANGE_SURVIVOR, because a visit may not change other rows of
 * its own range. */
static void convert_value(void *context, struct span key, const struct wire_state_entry *entry)
{
    struct merge *merge = ((const struct upkeep *)context)->merge;
    UNCLEARED struct entry_key other;

    if (merge_size_key(merge, key, entry, &other))
        merge_count(merge, &other, 0, 1);
    if (entry->op == REPORT_ADD) {
        sum_convert(merge, entry);
    } else if (merge_rules_4_is_always_due(key, entry)) {
        entry_key_set(&other, key);
        other.bytes[0] = RANGE_SURVIVOR;
        merge_store(merge, &other, entry);
        merge_drop(merge, key, entry);
    }
}

static void convert_addition(void *context, struct span, const struct wire_state_entry *entry)
{
    sum_change(((const struct upkeep *)context)->merge, entry, SUM_UNSETTLED);
}

/* Rules 4 ranked equal values of once: by their files, so a loser may be older than the final
 * value. It therefore gets the current anchor, with which it cannot displace that value. */
static void convert_loser(void *context, struct span key, const struct wire_state_entry *entry)
{
    struct merge *merge = ((const struct upkeep *)context)->merge;
    struct wire_state_entry loser = *entry;

    if (fold_rule_of(loser.kind) == FOLD_ONCE)
        loser.anchor = merge->anchor;
    register_put(merge, &loser);
    merge_drop(merge, key, entry);
}

static const struct entry_key rules_key = {1, {RANGE_RULES}};

bool merge_is_converted(const struct merge *merge)
{
    struct wire_state_entry marker;

    return merge_get(merge, &rules_key, &marker);
}

void merge_convert(struct merge *merge)
{
    struct upkeep upkeep = {merge, 0};

    merge->uses_rules_5 = true;
    walk(&upkeep, RANGE_VALUE, convert_value);
    walk(&upkeep, RANGE_KEPT, convert_addition);
    walk(&upkeep, RANGE_SURVIVOR, convert_loser);
    merge_put(merge, &rules_key, &(struct wire_state_entry){.total = 5});
}

/* ---- joint namespaces ---- */

static const struct entry_key joint_key = {1, {RANGE_JOINT}};

void merge_load_joint(struct merge *merge)
{
    struct wire_state_entry row;

    (void)merge_get(merge, &joint_key, &row);
    merge->joint = space_set_of(row.value);
    merge->ever_joint = space_set_of(row.seen);
}

static void store_joint(struct merge *merge)
{
    (void)space_set_unite(&merge->ever_joint, space_set_span(&merge->joint));
    merge_put(merge, &joint_key,
              &(struct wire_state_entry){.seen = space_set_span(&merge->ever_joint),
                                         .value = space_set_span(&merge->joint)});
}

void merge_add_founded_joint(struct merge *merge, const struct space_set *founded)
{
    if (space_set_unite(&merge->joint, space_set_span(founded)))
        store_joint(merge);
}

/* A held write would take effect after the namespace has become joint, but no f + 1 validators have
 * checked its right. */
static void refuse_held(void *context, struct span key, const struct wire_state_entry *entry)
{
    struct merge *merge = ((const struct upkeep *)context)->merge;

    if (!space_set_has(&merge->joint, entry->space) ||
        (entry->actor.size == 0 && joint_id_is_of_node(entry->id, entry->carrier)))
        return;
    merge_list_lost(merge, *entry, ENTRY_REFUSED);
    merge->n_late++;
    merge_drop(merge, key, entry);
}

void merge_switch_joint(struct merge *merge, const struct space_set *joint)
{
    if (span_eq(space_set_span(&merge->joint), space_set_span(joint)))
        return;
    merge->joint = *joint;
    store_joint(merge);
    walk(&(struct upkeep){merge, 0}, RANGE_HELD, refuse_held);
}
