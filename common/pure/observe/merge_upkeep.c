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
    uint64_t horizon_ms; /* the new horizon; used only for expiry */
};

/* True for the row of an amount that is part of its counter's sum, unlike a repeat (sum.h). */
static bool is_counted_amount(const struct merge *merge, struct span key)
{
    return merge->uses_rules_5 && key.data[0] == RANGE_KEPT && sum_is_counted(key);
}

/* Prefetches the other row that a visit may update: the amount's sum, or the object's size. */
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

/* A late entry expires a fixed time after it was listed, an amount after its newest repeat, and any
 * other row after its stamp. Adding 1 gives the first millisecond after that time. */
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

    /* The late list expires by the clock, and all other rows by the horizon. */
    if (merge_expiry_ms(key, entry) >
        (key.data[0] == RANGE_LATE ? merge->now_ms : upkeep->horizon_ms))
        return;
    if (key.data[0] == RANGE_CLAIM) {
        authors_forget(merge, key, entry);
        return;
    }
    /* The origin of this write's signing key was never confirmed, so the write is lost. */
    if (key.data[0] == RANGE_WAITING) {
        merge_list_late(merge, *entry);
        merge->n_late++;
    }
    /* The amount loses its own row, and stays in the sum as part of the `settled` total. */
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

/* Drops an unconfirmed copy (pending.h) that is behind the horizon, but only after its items are on
 * the late list, so that the loss is visible. If the copy was stored only after the horizon's time,
 * it may have had too little time to find witnesses, which `has_cut_short` reports. */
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

/* Converts one row of RANGE_VALUE. Rules 4 also keep losing puts in this range (merge_rules_4.h);
 * apart from sums, merge_rules_4_is_always_due selects exactly those. They have to compete again,
 * but a walk may not change other rows of its own range. So they are parked in RANGE_SURVIVOR until
 * convert_loser takes them. */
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

/* sum_convert has treated the whole sum as settled. This moves an addition that still has its own
 * row back out of the settled part, so that a removal can subtract it. */
static void convert_addition(void *context, struct span, const struct wire_state_entry *entry)
{
    sum_change(((const struct upkeep *)context)->merge, entry, SUM_UNSETTLED);
}

/* Lets a parked loser compete under rules 5. A first value (once:) must not change in the process,
 * but it could: rules 4 let a put with a file beat an earlier put of the same value, whereas rules
 * 5 rank by anchor and then by age. The loser is therefore given the number of the anchor being
 * computed, which ranks it after the winner. */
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
    /* The row's existence marks the conversion. Its `total` is the version of the rules. */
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

/* Refuses a held write in a namespace that has become joint, because f + 1 validators have not
 * checked its author's permission. A node's write to its own ids needs no such check, and stays. */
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
