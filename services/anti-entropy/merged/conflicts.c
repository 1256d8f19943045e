#include "services/anti-entropy/merged/conflicts.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

/* Reports take a moment to spread. Writes that cross within it are simply ordered by their stamps.
 */
#define SPREAD_MS 1500u

struct lost {
    uint64_t branch, lost_ms;
    struct hash age;
    struct entry_key object;
    struct buf entry;
};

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
    const uint64_t carrier = mark_of(loser->carrier);
    for (size_t i = 0; i < winner->seen.size / (2 * sizeof(uint64_t)); i++)
        if (mark_at(winner->seen, 2 * i) == carrier)
            return mark_at(winner->seen, 2 * i + 1) >= loser->carried;
    return false;
}

static uint64_t name_in(const struct wire_feed_record *record, struct hash id)
{
    const struct hash name =
        fold_name_of(&(struct fold_version){.object = fold_object_of(record), .id = id});

    return fold_mark(&name);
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

static void append(struct buf *list, const void *item, size_t size)
{
    list->max = SIZE_MAX / 8;
    MUST(buf_append(list, item, size));
}

void conflicts_displaced(void *context, const struct wire_state_entry *winner,
                         const struct wire_state_entry *loser)
{
    struct merged_state *state = context;
    const bool is_once = fold_rule_of(loser->kind) == FOLD_ONCE;
    const bool has_report = is_report(winner) || is_report(loser);

    if (loser->id.size == 0 || (!is_once && knew_of(winner, loser)))
        return;
    if (!is_once && has_report && feed_hlc_ms(loser->stamp) + SPREAD_MS > merged_wall_ms(state))
        return;
    struct lost lost = {
        .branch = branch_of(loser),
        .lost_ms = feed_hlc_ms(winner->stamp > loser->stamp ? winner->stamp : loser->stamp)};
    const uint64_t won = branch_of(winner);
    struct lost *earlier = (void *)state->lost.data;
    size_t n = state->lost.size / sizeof(lost);
    for (size_t i = n; i-- > 0;) { /* the winner's branch may have been behind a moment ago */
        if (earlier[i].branch != won)
            continue;
        buf_release(&earlier[i].entry);
        earlier[i] = earlier[--n];
    }
    state->lost.size = n * sizeof(lost);
    if (won != lost.branch)
        append(&state->continued, &won, sizeof(won));
    mark_put(lost.age.b, 0, loser->stamp);
    entry_key_object(&lost.object, RANGE_VALUE, loser);
    buf_init(&lost.entry, FRAME_BYTES_MAX);
    buf_wire(&lost.entry, WIRE_state_entry, loser);
    append(&state->lost, &lost, sizeof(lost));
}

void conflicts_continue(struct merged_state *state, const struct wire_feed_record *record)
{
    if (hash_is_zero(&record->prev))
        return;
    const uint64_t branch = name_in(record, record->prev);
    append(&state->continued, &branch, sizeof(branch));
}

/* The store counts the conflicts of nodes' records when it writes them. */
static void count(struct merged_state *state, struct table_rows added)
{
    struct wire_state_entry entry;

    for (uint32_t i = 0; i < added.n; i++)
        if (wire_decode_as(WIRE_state_entry, added.at[i].bytes, &entry) == WIRE_OK &&
            is_report(&entry))
            merged_emit(state,
                        (struct to_loop){.kind = TO_LOOP_CONFLICT, .conflict_kind = entry.kind});
    table_rows_release(&added);
}

void conflicts_flush(struct merged_state *state)
{
    struct lost *lost = (void *)state->lost.data;
    const uint32_t n = (uint32_t)(state->lost.size / sizeof(*lost));
    struct table_row *rows = mem_new(n + 1, sizeof(*rows));

    if (state->continued.size > 0)
        tables_end_conflicts(state->tables, (const void *)state->continued.data,
                             (uint32_t)(state->continued.size / sizeof(uint64_t)));
    for (uint32_t i = 0; i < n; i++)
        rows[i] = (struct table_row){.key = entry_key_span(&lost[i].object),
                                     .bytes = buf_span(&lost[i].entry),
                                     .leaf = lost[i].age,
                                     .number = lost[i].lost_ms,
                                     .bucket = lost[i].branch};
    if (n > 0)
        count(state, tables_put_conflicts(state->tables, rows, n));
    for (uint32_t i = 0; i < n; i++)
        buf_release(&lost[i].entry);
    free(rows);
    buf_release(&state->lost);
    buf_release(&state->continued);
}
