/* Maintains the tombstones, checks writes against them, and sweeps away the rows that a removal
 * covers. removal.h describes a removal's states. */
#include "common/pure/observe/removal.h"

#include "common/pure/observe/merge_rows.h"
#include "common/pure/observe/merge_rules_4.h"
#include "common/pure/observe/sum.h"
#include "common/pure/observe/register.h"

/* A tombstone's `value` is a list of witnesses. Each is two big-endian numbers: a validator's
 * hash64, and the highest stamp of a removal that it has carried. The list has room for the
 * validators of the last anchor and the current ones. */
constexpr unsigned WITNESS_BYTES = 16;
#define WITNESSES_MAX (2u * VALIDATORS_MAX)

/* ---- tombstones ---- */

static uint64_t removed_up_to(const struct wire_state_entry *tombstone)
{
    return tombstone->total;
}

/* Up to three tombstones can cover an entry: those of its id, of its object, and of its member of a
 * set. Their keys are prefixes of one another. This function builds the longest key, writes the
 * length of each, and returns their number. For a removal, the longest key is its own tombstone. */
static size_t find_tombstones(const struct wire_state_entry *entry, struct entry_key *ret_key,
                              size_t ret_sizes[3])
{
    entry_key_object(ret_key, RANGE_TOMBSTONE, entry);
    ret_sizes[0] = 1 + entry->space.size + 1 + entry->id.size + 1; /* range, and two names */
    ret_sizes[1] = ret_key->size;
    if (entry->kind.size == 0)
        return 1;
    if (fold_rule_of(entry->kind) != FOLD_SET || entry->value.size == 0)
        return 2;
    entry_key_value(ret_key, entry);
    ret_key->bytes[0] = RANGE_TOMBSTONE;
    ret_sizes[2] = ret_key->size;
    return 3;
}

/* Writes the list of witnesses to `out`, with this validator first, and returns it. A validator
 * that was already listed keeps the higher of its two stamps. */
static struct span add_witness(struct span old, uint64_t hash64, uint64_t stamp, uint8_t *out)
{
    size_t n = 1;

    for (size_t i = 0; i < old.size / WITNESS_BYTES && n < WITNESSES_MAX; i++) {
        if (u64_list_get(old, 2 * i) != hash64)
            memcpy(out + n++ * WITNESS_BYTES, old.data + i * WITNESS_BYTES, WITNESS_BYTES);
        else if (u64_list_get(old, 2 * i + 1) > stamp)
            stamp = u64_list_get(old, 2 * i + 1);
    }
    u64_list_set(out, 0, hash64);
    u64_list_set(out, 1, stamp);
    return span_of(out, n * WITNESS_BYTES);
}

/* Returns the highest stamp such that f + 1 witnesses have carried a removal with that stamp or a
 * later one. Returns 0 if there are too few witnesses. */
static uint64_t witnessed_stamp(const struct merge *merge, struct span witnesses)
{
    uint64_t highest = 0;

    for (size_t i = 0; i < witnesses.size / WITNESS_BYTES; i++) {
        const uint64_t stamp = u64_list_get(witnesses, 2 * i + 1);
        uint32_t n = 0;
        for (size_t k = 0; k < witnesses.size / WITNESS_BYTES; k++)
            n += u64_list_get(witnesses, 2 * k + 1) >= stamp;
        if (n >= merge_witnesses_needed(merge) && stamp > highest)
            highest = stamp;
    }
    return highest;
}

/* A write that was accepted after the removal, but stamped before it, would vanish unnoticed. So it
 * goes on the late list, unless the same client process has sent both. */
static void list_if_lost(struct merge *merge, struct wire_state_entry entry,
                         const struct wire_state_entry *removal)
{
    if (!merge->uses_rules_5 || entry.carried <= removal->carried ||
        entry.writer == removal->writer)
        return;
    merge_list_lost(merge, entry, ENTRY_LOST_TO_REMOVAL);
}

bool removal_covers(struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry tombstone;
    size_t sizes[3];

    for (size_t i = find_tombstones(entry, &key, sizes); i-- > 0;) {
        key.size = sizes[i];
        if (merge_get(merge, &key, &tombstone) && entry->stamp <= removed_up_to(&tombstone)) {
            list_if_lost(merge, *entry, &tombstone);
            return true;
        }
    }
    return false;
}

bool removal_was_carried_by(const struct merge *merge, const struct wire_state_entry *entry,
                            uint64_t hash64)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry tombstone;
    size_t sizes[3];

    for (size_t i = find_tombstones(entry, &key, sizes); i-- > 0;) {
        key.size = sizes[i];
        (void)merge_get(merge, &key, &tombstone);
        for (size_t k = 0; k < tombstone.value.size / WITNESS_BYTES; k++)
            if (u64_list_get(tombstone.value, 2 * k) == hash64 &&
                u64_list_get(tombstone.value, 2 * k + 1) >= entry->stamp)
                return true;
    }
    return false;
}

/* A tombstone has only one `writer`: that of the removal in force, or of the last merged removal
 * while none is in force. The writer of a noted removal above the one in force is thus unknown, and
 * such a removal is never ignored. */
uint64_t removal_known_stamp(const struct merge *merge, const struct wire_state_entry *entry,
                             uint64_t hash64)
{
    UNCLEARED struct entry_key key;
    struct wire_state_entry tombstone;
    uint64_t highest = 0;
    size_t sizes[3];

    for (size_t i = find_tombstones(entry, &key, sizes); i-- > 0;) {
        key.size = sizes[i];
        if (!merge_get(merge, &key, &tombstone))
            continue;
        const uint64_t in_force = removed_up_to(&tombstone);
        uint64_t stamp = in_force;
        for (size_t k = 0; k < tombstone.value.size / WITNESS_BYTES; k++)
            if (u64_list_get(tombstone.value, 2 * k) == hash64)
                stamp = max_u64(stamp, u64_list_get(tombstone.value, 2 * k + 1));
        if (tombstone.writer != entry->writer || (in_force != 0 && stamp > in_force))
            highest = max_u64(highest, stamp);
    }
    return highest;
}

void removal_prefetch(const struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;
    size_t sizes[3];
    const size_t n = find_tombstones(entry, &key, sizes);

    for (size_t i = entry->op == REPORT_REMOVE ? n - 1 : 0; i < n; i++)
        merge->map.expect(merge->map.context, span_of(key.bytes, sizes[i]));
    if (entry->op != REPORT_REMOVE)
        return;
    key.bytes[0] = RANGE_KEPT;
    merge->map.expect_search(merge->map.context, entry_key_span(&key));
    key.bytes[0] = RANGE_VALUE;
    merge->map.expect_search(merge->map.context, entry_key_span(&key));
}

/* ---- the sweep ---- */

/* Advances `key` to the next key of its range that belongs to the sweep's target, and that a
 * removal with this stamp has to visit. UINT64_MAX finds every key. The map can search
 * RANGE_SURVIVOR only as a whole, so the prefix is checked here. */
static enum entry_search search(const struct merge *merge, const struct sweep *sweep,
                                uint64_t stamp, struct entry_key *key)
{
    UNCLEARED struct entry_key prefix;

    entry_key_set(&prefix, entry_key_span(&sweep->target));
    prefix.bytes[0] = key->bytes[0];
    const enum entry_search result = merge->map.search(
        merge->map.context,
        span_of(prefix.bytes, prefix.bytes[0] == RANGE_SURVIVOR ? 1 : prefix.size), stamp, key);
    if (result == SEARCH_FOUND && !span_begins_with(entry_key_span(key), entry_key_span(&prefix)))
        return SEARCH_ENDED;
    return result;
}

/* Removes a winner. The previous pass has dropped the removed runners-up, so the first remaining
 * one takes its place. Returns false if the search is unfinished. */
static bool replace_winner(struct merge *merge, const struct sweep *sweep,
                           const struct entry_key *key, const struct wire_state_entry *winner)
{
    UNCLEARED struct entry_key first;
    struct wire_state_entry runner_up;

    entry_key_set(&first, entry_key_span(key));
    first.bytes[0] = RANGE_KEPT;
    const enum entry_search result = search(merge, sweep, UINT64_MAX, &first);
    if (result == SEARCH_UNFINISHED)
        return false;
    if (result == SEARCH_FOUND &&
        span_begins_with(span_of(first.bytes + 1, first.size - 1),
                         span_of(key->bytes + 1, key->size - 1)) &&
        merge_get(merge, &first, &runner_up)) {
        register_store(merge, key, runner_up, entry_newest_stamp(winner), winner);
        merge_drop(merge, entry_key_span(&first), &runner_up);
    } else {
        merge_drop(merge, entry_key_span(key), winner);
    }
    return true;
}

/* Removes an amount from its sum. If a repeat of the request survives, the earliest one counts
 * instead. Returns false if the search is unfinished. */
static bool remove_amount(struct merge *merge, const struct sweep *sweep,
                          const struct entry_key *key, const struct wire_state_entry *amount)
{
    UNCLEARED struct entry_key next;
    struct wire_state_entry repeat;

    entry_key_set(&next, entry_key_span(key));
    sum_skip_repeats(&next, sweep->up_to);
    const enum entry_search result = entry_newest_stamp(amount) > sweep->up_to
                                         ? search(merge, sweep, UINT64_MAX, &next)
                                         : SEARCH_ENDED;
    if (result == SEARCH_UNFINISHED)
        return false;
    sum_change(merge, amount, SUM_REMOVED);
    if (result == SEARCH_FOUND && merge_get(merge, &next, &repeat)) {
        sum_change(merge, &repeat, SUM_PROMOTED);
        register_store(merge, key, repeat, entry_newest_stamp(amount), amount);
        merge_drop(merge, entry_key_span(&next), &repeat);
    } else {
        merge_drop(merge, entry_key_span(key), amount);
    }
    return true;
}

/* Applies the removal to one row. Returns false if the row has to be tried again. */
static bool sweep_row(struct merge *merge, const struct wire_state_entry *removal,
                      const struct sweep *sweep, const struct entry_key *key)
{
    const struct span at = entry_key_span(key);
    struct wire_state_entry entry;

    if (!merge_get(merge, key, &entry))
        return true; /* only after a storage error */
    merge_spend_budget(merge, &entry);
    if (!merge->uses_rules_5) {
        merge_rules_4_sweep(merge, sweep, at, &entry);
    } else if (key->bytes[0] == RANGE_KEPT) {
        list_if_lost(merge, entry, removal);
        if (sum_is_counted(at))
            return remove_amount(merge, sweep, key, &entry);
        merge_drop(merge, at, &entry);
    } else if (entry.stamp > sweep->up_to) {
        /* The search finds a row that is newer than the removal only if that row is a sum. */
        sum_remove_settled(merge, &entry, sweep->up_to);
    } else if (report_op_is_amount(entry.op) || entry_key_part(at) == PART_UNUSABLE) {
        merge_drop(merge, at, &entry);
    } else {
        list_if_lost(merge, entry, removal);
        return replace_winner(merge, sweep, key, &entry);
    }
    return true;
}

/* Sweeps the target's rows in one range. Returns false if that needs another slice. */
static bool run_pass(struct merge *merge, const struct wire_state_entry *removal,
                     struct sweep *sweep, enum entry_range range)
{
    /* Rules 4 rebuild values from the rows that survive, so they visit the newer rows too. */
    const uint64_t stamp = merge->uses_rules_5 || range == RANGE_VALUE ? sweep->up_to : UINT64_MAX;
    UNCLEARED struct entry_key key;

    if (sweep->at.size == 0) {
        entry_key_set(&sweep->at, entry_key_span(&sweep->target));
        sweep->at.bytes[0] = (uint8_t)range;
        /* If the target is a set's member, it is that row's own key, so the search starts just
         * before it. */
        sweep->at.size -= range == RANGE_VALUE;
    }
    for (;;) {
        entry_key_set(&key, entry_key_span(&sweep->at));
        const enum entry_search result = search(merge, sweep, stamp, &key);
        if (result == SEARCH_ENDED)
            return true;
        if (result == SEARCH_UNFINISHED || !sweep_row(merge, removal, sweep, &key))
            return false;
        entry_key_set(&sweep->at, entry_key_span(&key));
        if (sweep->n_rows++ == 0)
            merge->budget++; /* the item's own cost covers the first row */
        if (merge->budget < 0)
            return false;
    }
}

/* Runs the remaining passes, and then takes the sweep off the list of unfinished ones. Returns
 * false if that needs another slice. */
static bool run_sweep(struct merge *merge, const struct wire_state_entry *removal,
                      struct sweep *sweep)
{
    static const uint8_t under_rules_5[] = {RANGE_KEPT, RANGE_VALUE, 0},
                         under_rules_4[] = {RANGE_VALUE, RANGE_KEPT, RANGE_SURVIVOR, 0};
    const uint8_t *passes = merge->uses_rules_5 ? under_rules_5 : under_rules_4;

    for (; passes[sweep->pass] != 0; sweep->pass++, sweep->at.size = 0)
        if (!run_pass(merge, removal, sweep, passes[sweep->pass]))
            return false;
    struct sweep **link = &merge->unfinished;
    while (*link != sweep)
        link = &(*link)->next;
    *link = sweep->next;
    return true;
}

bool removal_blocks(const struct merge *merge, const struct wire_state_entry *entry,
                    const struct sweep *own)
{
    UNCLEARED struct entry_key key;

    for (const struct sweep *sweep = merge->unfinished; sweep != nullptr; sweep = sweep->next) {
        entry_key_object(&key, RANGE_TOMBSTONE, entry);
        if (sweep != own &&
            span_begins_with(entry_key_span(&key), span_of(sweep->target.bytes, sweep->id_size)))
            return true;
    }
    return false;
}

bool removal_apply(struct merge *merge, const struct wire_state_entry *removal, uint64_t hash64,
                   enum copy_effect effect, struct sweep *sweep)
{
    UNCLEARED uint8_t witnesses[WITNESSES_MAX * WITNESS_BYTES];
    struct wire_state_entry old, tombstone = *removal;
    size_t sizes[3];

    /* Only a validator can be a witness. `up_to` is not 0 if this call resumes a sweep. */
    if (sweep->up_to == 0 && effect == COPY_COUNTS && !merge_is_validator(merge, hash64))
        return true;
    /* An unconfirmed copy only enters this node in the tombstone's list. Once the namespace is no
     * longer joint, that list decides which removals count, so the copy has to stay out of it. */
    if (effect == COPY_IS_SHOWN && !space_set_has(&merge->joint, removal->space))
        return true;
    (void)find_tombstones(removal, &sweep->target, sizes);
    (void)merge_get(merge, &sweep->target, &old);
    tombstone.value = effect == COPY_CONFIRMS
                          ? old.value
                          : add_witness(old.value, hash64, removal->stamp, witnesses);
    tombstone.stamp = old.stamp > removal->stamp ? old.stamp : removal->stamp;
    tombstone.total = removed_up_to(&old);
    /* A confirmed report already has its witnesses. Otherwise the tombstone's list decides. */
    const uint64_t up_to =
        effect == COPY_COUNTS ? witnessed_stamp(merge, tombstone.value) : removal->stamp;
    /* Start a sweep if this raises the stamp in force, and the new stamp is not behind the
     * horizon. */
    if (sweep->up_to == 0 && effect != COPY_IS_SHOWN && up_to > removed_up_to(&old) &&
        feed_hlc_ms(up_to) >= merge->horizon_ms) {
        sweep->up_to = up_to;
        sweep->id_size = sizes[0];
        sweep->at.size = sweep->pass = sweep->n_rows = 0;
        sweep->next = merge->unfinished;
        merge->unfinished = sweep;
    }
    if (sweep->up_to != 0) {
        if (!run_sweep(merge, removal, sweep))
            return false;
        tombstone.total = sweep->up_to;
        sweep->up_to = 0;
    } else if (merge->uses_rules_5 && removed_up_to(&old) != 0) {
        tombstone.carried = old.carried; /* list_if_lost compares with the removal in force */
        tombstone.writer = old.writer;
    }
    merge_store(merge, &sweep->target, &tombstone);
    return true;
}
