/* How much disk the node takes, how fast that grows, and when the disk will be full. */
#include "services/consensus/status/status.h"

/* The database is measured so often while blocks come, and while none do. */
constexpr unsigned BUSY_PERIOD_MS = 10000;
constexpr unsigned IDLE_PERIOD_MS = 600000;

void disk_use_turn(struct status *status, uint64_t now_ms)
{
    struct disk_use *use = &status->disk;
    const struct store_size size = store_size(status->store);
    uint64_t height = status->driver->view.executed_height;
    bool is_busy = height != use->asked_height || growth_rate(&use->growth).span_ms == 0;

    if (size.n_answers != use->n_answers) {
        use->n_answers = size.n_answers;
        growth_add(&use->growth, (struct growth_sample){use->asked_ms, size.bytes});
        metric_set(status->env->metrics, METRIC_database_bytes, (double)size.bytes);
    }
    if (status->driver->phase == NODE_LOADING ||
        (use->asked_ms != 0 &&
         now_ms < use->asked_ms + (is_busy ? BUSY_PERIOD_MS : IDLE_PERIOD_MS)))
        return;
    if (store_measure(status->store)) {
        use->asked_ms = now_ms;
        use->asked_height = height;
    }
}

json_t *disk_use_json(const struct status *status)
{
    const struct growth_rate rate = growth_rate(&status->disk.growth);
    const struct disk_trial room = status->disks[PLACE_DATABASE].last;
    const bool is_seen = room.is_seen;

    return json_pack(
        "{s:o,s:I,s:o,s:o,s:I,s:o}", "database_bytes",
        status->disk.growth.has_samples ? json_integer((json_int_t)status->disk.growth.last.bytes)
                                        : json_null(),
        "states_bytes", (json_int_t)status->disks[PLACE_STATES].last.measured, "free_bytes",
        is_seen ? json_integer((json_int_t)room.free_bytes) : json_null(), "growth_bytes_per_day",
        rate.span_ms > 0 ? json_integer((json_int_t)rate.bytes_per_day) : json_null(),
        "measured_ms", (json_int_t)rate.span_ms, "days_until_full",
        is_seen && rate.bytes_per_day > 0
            ? json_integer((json_int_t)(room.free_bytes / rate.bytes_per_day))
            : json_null());
}
