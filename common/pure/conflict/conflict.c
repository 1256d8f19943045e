#include "common/pure/conflict/conflict.h"

/* Reports take a moment to spread. Writes that cross within it are simply ordered by their stamps.
 */
constexpr unsigned SPREAD_MS = 1500;

static bool is_report(const struct wire_state_entry *entry)
{
    return entry->writer != 0;
}

static bool knew_of(const struct wire_state_entry *winner, const struct wire_state_entry *loser)
{
    if (!is_report(winner))
        return span_eq(winner->seen, hash_span(&loser->source));
    if (winner->writer == loser->writer)
        return true;
    if (span_eq(winner->carrier, loser->carrier))
        return winner->carried > loser->carried;
    const uint64_t carrier = hash64_of(loser->carrier);
    for (size_t i = 0; i < winner->seen.size / (2 * sizeof(uint64_t)); i++)
        if (u64_list_get(winner->seen, 2 * i) == carrier)
            return u64_list_get(winner->seen, 2 * i + 1) >= loser->carried;
    return false;
}

static uint64_t name_in(const struct wire_feed_record *record, struct hash id)
{
    const struct hash object = fold_object_of(record);

    return fold_name_of(&object, &id);
}

/* A node's record ends its branch until another one names it. Reports name nothing, so the last
 * lost one of each author is kept. */
static uint64_t branch_of(const struct wire_state_entry *entry)
{
    const struct wire_feed_record names = {
        .space = entry->space, .kind = entry->kind, .key = entry->id};

    if (fold_rule_of(entry->kind) == FOLD_ONCE)
        return name_in(&names, entry_slot(entry));
    return name_in(&names, is_report(entry)
                               ? entry_leaf(entry->actor.size > 0 ? entry->actor : entry->carrier,
                                            entry->instance)
                               : entry->source);
}

bool conflict_between(const struct wire_state_entry *winner, const struct wire_state_entry *loser,
                      uint64_t now_ms, struct value_conflict *ret_conflict)
{
    const bool is_once = fold_rule_of(loser->kind) == FOLD_ONCE;
    const bool has_report = is_report(winner) || is_report(loser);

    if (loser->id.size == 0 || (!is_once && knew_of(winner, loser)))
        return false;
    if (!is_once && has_report && feed_hlc_ms(loser->stamp) + SPREAD_MS > now_ms)
        return false;
    *ret_conflict = (struct value_conflict){
        .branch = branch_of(loser),
        .winning_branch = branch_of(winner),
        .lost_ms = feed_hlc_ms(winner->stamp > loser->stamp ? winner->stamp : loser->stamp)};
    return true;
}

uint64_t conflict_continued_by(const struct wire_feed_record *record)
{
    return hash_is_zero(&record->prev) ? 0 : name_in(record, record->prev);
}
