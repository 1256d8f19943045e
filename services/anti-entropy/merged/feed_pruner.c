#include "services/anti-entropy/merged/feed_pruner.h"

constexpr unsigned BUSY_MS = 1000;
constexpr unsigned IDLE_MS = 30000;
/* After an anchor, peers and collectors that are a moment behind still get its records. */
constexpr unsigned GRACE_MS = 3000;
/* The event loop has learnt of a floor before the records below it go. */
constexpr unsigned STEP_MS = 50;
#define VACUUM_AFTER_BYTES (1u * MIB)

/* The time that a quorum gave the last anchor, plus how long this process has known that anchor. A
 * wrong clock on this host must neither drop history early nor keep a share full. */
static uint64_t certain_ms(const struct merged_state *state)
{
    return state->base.is.time_ms + merged_now_ms(state) - state->adopted_ms;
}

static bool drop_records(struct feed_pruner *pruner)
{
    struct merged_state *state = pruner->state;
    struct freed_history freed = {.bytes = 0};
    const bool has_dropped = tables_drop_records(state->tables, &freed.feed, &freed.bytes);

    tables_commit(state->tables);
    pruner->dropped_bytes += freed.bytes;
    if (has_dropped)
        merged_emit(state, (struct to_loop){.kind = TO_LOOP_FREED, .freed = freed});
    return has_dropped;
}

static bool raise_floor(struct merged_state *state, uint64_t before_ms)
{
    const struct floor_rule rule = {.settled_ms = certain_ms(state) - GRACE_MS,
                                    .expired_ms = before_ms,
                                    .author_bytes_max = merged_history_max(state)};
    struct table_rows rows = tables_raise_floor(state->tables, rule);
    const bool has_raised = rows.n > 0;

    tables_commit(state->tables);
    if (has_raised)
        merged_emit(state, (struct to_loop){.kind = TO_LOOP_FLOOR,
                                            .floor = {.feed = rows.at[0].leaf,
                                                      .head = rows.at[0].bytes,
                                                      .edge = rows.at[0].key,
                                                      .arrival = rows.at[0].number}});
    table_rows_release(&rows);
    return has_raised;
}

/* Autovacuum comes once a minute, in which a busy node fills a small retention many times. */
static void vacuum(struct feed_pruner *pruner)
{
    if (pruner->dropped_bytes < VACUUM_AFTER_BYTES)
        return;
    pruner->dropped_bytes = 0;
    tables_vacuum(pruner->state->tables);
}

/* Returns true if there may be more to do. */
static bool prune(struct feed_pruner *pruner)
{
    struct merged_state *state = pruner->state;
    const struct worker_config *config = &state->config;
    const uint64_t wall_ms = merged_wall_ms(state);
    const uint64_t now_ms = wall_ms < certain_ms(state) ? wall_ms : certain_ms(state);
    const uint64_t before_ms =
        config->keep_ms > 0 && config->keep_ms < now_ms ? now_ms - config->keep_ms : 0;

    if (state->base.is.number == 0 || (config->keep_ms == 0 && config->keep_bytes == 0))
        return false;
    if (drop_records(pruner) || raise_floor(state, before_ms))
        return true;
    vacuum(pruner);
    tables_sweep(state->tables,
                 config->keep_ms > MERGE_LATE_KEPT_MS ? before_ms : now_ms - MERGE_LATE_KEPT_MS);
    tables_commit(state->tables);
    return false;
}

void feed_pruner_wake(struct feed_pruner *pruner)
{
    const uint64_t soon_ms = merged_now_ms(pruner->state) + BUSY_MS;

    if (pruner->due_ms > soon_ms)
        pruner->due_ms = soon_ms;
}

void feed_pruner_turn(struct feed_pruner *pruner)
{
    const struct merged_state *state = pruner->state;
    const uint64_t now_ms = merged_now_ms(state);

    if (now_ms < pruner->due_ms)
        return;
    pruner->due_ms = now_ms + (now_ms < state->adopted_ms + 4 * GRACE_MS ? BUSY_MS : IDLE_MS);
    if (prune(pruner)) {
        pruner->pruned_ms = merged_now_ms(state);
        pruner->due_ms = pruner->pruned_ms + STEP_MS;
    }
}
