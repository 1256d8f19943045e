#include "services/anti-entropy/merged/conflicts.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/conflict/conflict.h"

struct lost {
    uint64_t branch, lost_ms;
    struct hash age;
    struct entry_key object;
    struct buf entry;
};

static void append(struct buf *list, const void *item, size_t size)
{
    list->max = SIZE_MAX / 8;
    MUST(buf_append(list, item, size));
}

void conflicts_displaced(void *context, const struct wire_state_entry *winner,
                         const struct wire_state_entry *loser)
{
    struct merged_state *state = context;
    struct value_conflict conflict;

    if (!conflict_between(winner, loser, merged_wall_ms(state), &conflict))
        return;
    struct lost lost = {.branch = conflict.branch, .lost_ms = conflict.lost_ms};
    const uint64_t won = conflict.winning_branch;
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
    u64_list_set(lost.age.b, 0, loser->stamp);
    entry_key_object(&lost.object, RANGE_VALUE, loser);
    buf_init(&lost.entry, FRAME_BYTES_MAX);
    buf_wire(&lost.entry, WIRE_state_entry, loser);
    append(&state->lost, &lost, sizeof(lost));
}

void conflicts_continue(struct merged_state *state, const struct wire_feed_record *record)
{
    const uint64_t branch = conflict_continued_by(record);

    if (branch != 0)
        append(&state->continued, &branch, sizeof(branch));
}

/* A lost report stays counted when its author wins later. */
static void count(struct merged_state *state, struct table_rows rows, int32_t change)
{
    struct wire_state_entry entry;

    for (uint32_t i = 0; i < rows.n; i++)
        if (wire_decode_as(WIRE_state_entry, rows.at[i].bytes, &entry) == WIRE_OK &&
            (change > 0 || entry.writer == 0))
            merged_emit(state, (struct to_loop){.kind = TO_LOOP_CONFLICT,
                                                .conflict = {entry.kind, change}});
    table_rows_release(&rows);
}

void conflicts_flush(struct merged_state *state)
{
    struct lost *lost = (void *)state->lost.data;
    const uint32_t n = (uint32_t)(state->lost.size / sizeof(*lost));
    struct table_row *rows = mem_new(n + 1, sizeof(*rows));

    if (state->continued.size > 0)
        count(state,
              tables_end_conflicts(state->tables, (const void *)state->continued.data,
                                   (uint32_t)(state->continued.size / sizeof(uint64_t))),
              -1);
    for (uint32_t i = 0; i < n; i++)
        rows[i] = (struct table_row){.key = entry_key_span(&lost[i].object),
                                     .bytes = buf_span(&lost[i].entry),
                                     .leaf = lost[i].age,
                                     .number = lost[i].lost_ms,
                                     .bucket = lost[i].branch};
    if (n > 0)
        count(state, tables_put_conflicts(state->tables, rows, n), 1);
    for (uint32_t i = 0; i < n; i++)
        buf_release(&lost[i].entry);
    free(rows);
    buf_release(&state->lost);
    buf_release(&state->continued);
}
