/* Lets a put compete with the current winner of its row, and keeps the loser if a later removal
 * could make it the winner. */
#include "common/pure/observe/register.h"

#include "common/pure/observe/merge_rows.h"

/* A put's rank, encoded so that the winner is the lower one by memcmp. It consists of three
 * big-endian numbers and a hash: a priority that depends on the kind, the place, the stamp and the
 * source. */
struct rank_bytes {
    uint8_t b[3 * sizeof(uint64_t) + sizeof(struct hash)];
};

static struct rank_bytes rank_of(struct span key, const struct wire_state_entry *entry)
{
    const enum fold_rule rule = fold_rule_of(entry->kind);
    struct rank_bytes rank;

    u64_list_set(rank.b, 1, entry_place(entry));
    u64_list_set(rank.b, 2, entry->stamp);
    memcpy(rank.b + 3 * sizeof(uint64_t), entry->source.b, sizeof(entry->source.b));
    if (rule == FOLD_LWW || rule == FOLD_COUNTER) {
        u64_list_set(rank.b, 0, entry->total);
        for (size_t i = 0; i < sizeof(rank.b); i++)
            rank.b[i] = (uint8_t)~rank.b[i]; /* the highest total and the latest stamp win */
    } else if (entry_key_part(key) == PART_WINNER) {
        /* A first value is final once it is anchored, so the earliest anchor wins. */
        u64_list_set(rank.b, 0, entry->anchor != 0 ? entry->anchor : UINT64_MAX);
    } else {
        /* All puts in this slot have the same value. One with a file wins. Otherwise anybody could
         * delete the file by putting the value (its name, size and hash) alone. */
        u64_list_set(rank.b, 0, entry->file_size == 0);
    }
    return rank;
}

static bool ranks_before(struct span key, const struct wire_state_entry *a,
                         const struct wire_state_entry *b)
{
    const struct rank_bytes of_a = rank_of(key, a), of_b = rank_of(key, b);

    return memcmp(of_a.b, of_b.b, sizeof(of_a.b)) < 0;
}

void register_runner_up_key(struct entry_key *key, struct span register_key,
                            const struct wire_state_entry *entry)
{
    const struct rank_bytes rank = rank_of(register_key, entry);

    entry_key_set(key, register_key);
    key->bytes[0] = RANGE_KEPT;
    entry_key_add(key, span_of(rank.b, sizeof(rank.b)));
}

/* The winner stores the newest stamp in `seen`, where it outlasts the runners-up. A clean-up by age
 * needs it to know that a set's member was put again recently. */
void register_store(struct merge *merge, const struct entry_key *key,
                    struct wire_state_entry winner, uint64_t newest_stamp,
                    const struct wire_state_entry *old)
{
    uint8_t seen[sizeof(newest_stamp)];

    u64_list_set(seen, 0, newest_stamp);
    if (newest_stamp > entry_newest_stamp(&winner) && fold_rule_of(winner.kind) != FOLD_LWW)
        winner.seen = span_of(seen, sizeof(seen));
    merge_replace(merge, key, &winner, old);
}

/* NOLINTNEXTLINE(misc-no-recursion): a loser of once: competes once more, with equal values */
static void compete(struct merge *merge, const struct entry_key *key,
                    const struct wire_state_entry *entry)
{
    const enum fold_rule rule = fold_rule_of(entry->kind);
    const struct span at = entry_key_span(key);
    UNCLEARED struct entry_key other;
    UNCLEARED struct wire_state_entry old;

    if (!merge_get(merge, key, &old)) {
        merge_replace(merge, key, entry, nullptr);
        return;
    }
    if (hash_eq(&old.source, &entry->source))
        return;
    const bool wins =
        rule == FOLD_LWW ? entry_age_cmp(entry, &old) > 0 : ranks_before(at, entry, &old);
    struct wire_state_entry winner = wins ? *entry : old, loser = wins ? old : *entry;
    winner.count += loser.count;
    loser.count = 0;
    if (rule != FOLD_COUNTER && merge->displaced != nullptr && !span_eq(old.value, entry->value))
        merge->displaced(merge->context, &winner, &loser);
    if (loser.stamp > winner.stamp) {
        register_runner_up_key(&other, at, &loser);
        merge_store(merge, &other, &loser);
    }
    /* A losing first value stays visible to readers, in the slot for its value. */
    if (rule == FOLD_ONCE && entry_key_part(at) == PART_WINNER) {
        const struct hash slot = entry_slot(&loser);
        entry_key_object(&other, RANGE_VALUE, &loser);
        entry_key_byte(&other, PART_SLOT);
        entry_key_add(&other, hash_span(&slot));
        compete(merge, &other, &loser);
    }
    /* The row changes if it has a new winner, a higher `count`, or a newer stamp to remember. */
    if (wins || entry->count > 0 || entry->stamp > entry_newest_stamp(&old))
        register_store(merge, key, winner, entry_newest_stamp(&loser), &old);
}

void register_put(struct merge *merge, const struct wire_state_entry *entry)
{
    UNCLEARED struct entry_key key;

    entry_key_value(&key, entry);
    compete(merge, &key, entry);
}
