#include "common/pure/health/progress.h"

constexpr unsigned METER_WINDOW_MS = 15000;
/* Over a shorter time there is no rate. */
constexpr unsigned METER_SPAN_LEAST_MS = 2000;

/* A request that was lost is repeated sooner, and TCP has given up a dead connection by then. */
constexpr unsigned STALLED_MS = 20000;
/* After this long without progress, what arrives is only heartbeats and says nothing of the line.
 */
constexpr unsigned QUIET_MS = 5000;
/* A burst of writes does not make a line too narrow. */
constexpr unsigned NARROW_MS = 20000;
/* Each block takes a moment to execute. */
constexpr unsigned BUSY_SAMPLES = 3;

void meter_note(struct meter *meter, uint64_t bytes, uint64_t now_ms)
{
    const struct meter_mark mark = {now_ms, bytes};

    if (meter->last.at_ms == 0 || bytes < meter->last.bytes ||
        now_ms > meter->last.at_ms + METER_WINDOW_MS)
        meter->older = meter->newer = mark;
    if (now_ms >= meter->newer.at_ms + METER_WINDOW_MS) {
        meter->older = meter->newer;
        meter->newer = mark;
    }
    meter->last = mark;
}

uint64_t meter_bytes_per_s(const struct meter *meter)
{
    const uint64_t span_ms = meter->last.at_ms - meter->older.at_ms;

    return span_ms < METER_SPAN_LEAST_MS
               ? 0
               : (meter->last.bytes - meter->older.bytes) * 1000 / span_ms;
}

static uint64_t rate_of(const struct progress *progress)
{
    return max_u64(meter_bytes_per_s(&progress->arrived), meter_bytes_per_s(&progress->executed));
}

/* About a tenth of what arrives is votes, heartbeats and framing. */
static uint64_t gain_per_s(const struct progress *progress)
{
    const uint64_t useful_per_s = rate_of(progress) - rate_of(progress) / 10;

    return useful_per_s - min_u64(useful_per_s, progress->last.load_per_s);
}

void progress_note(struct progress *progress, const struct progress_sample *sample, uint64_t now_ms)
{
    const bool is_first = progress->began_ms == 0;
    const bool has_advanced = is_first || sample->position != progress->last.position;
    const bool is_quiet = now_ms >= progress->moved_ms + QUIET_MS;

    if (is_first)
        progress->began_ms = now_ms;
    if (has_advanced || sample->arrived_bytes < progress->position_bytes)
        progress->position_bytes = sample->arrived_bytes;
    if (has_advanced || sample->is_receiving || sample->is_busy)
        progress->moved_ms = now_ms;
    progress->n_busy = sample->is_busy ? progress->n_busy + 1 : 0;
    progress->last = *sample;
    meter_note(&progress->arrived, sample->arrived_bytes, now_ms);
    meter_note(&progress->executed, sample->executed_bytes, now_ms);
    if (is_first || is_quiet || sample->load_per_s == 0 || gain_per_s(progress) > 0 ||
        progress->n_busy >= BUSY_SAMPLES)
        progress->gained_ms = now_ms;
}

/* A large block counts as it arrives, but never as all that is lacking. */
static uint64_t left_ms(const struct progress *progress)
{
    const uint64_t lacking = progress->last.lacking_bytes, gain = gain_per_s(progress);
    const uint64_t under_way = progress->last.arrived_bytes - progress->position_bytes;

    if (lacking == 0 || gain == 0)
        return 0;
    return ((lacking - min_u64(under_way, lacking - lacking / 10)) / gain + 1) * 1000;
}

void progress_describe(const struct progress *progress, uint64_t now_ms, struct line_facts *line)
{
    *line = (struct line_facts){.awaits_long = line->awaits_long, .loses_long = line->loses_long};
    if (progress->began_ms == 0)
        return;
    if (now_ms >= progress->moved_ms + STALLED_MS) {
        line->stalled_ms = now_ms - progress->moved_ms;
        return;
    }
    if (now_ms >= progress->moved_ms + QUIET_MS)
        return;
    line->bytes_per_s = rate_of(progress);
    line->load_per_s = progress->last.load_per_s;
    line->left_ms = left_ms(progress);
    line->is_narrow = now_ms >= progress->gained_ms + NARROW_MS;
}
