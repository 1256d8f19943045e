#include "common/pure/base/merge_line.h"

#include "common/pure/base/deadline.h"
#include "common/pure/base/ids.h"

/* Callers on other hosts, as those of a gateway, come back more slowly than threads. The longer a
 * block takes, the longer it pays to wait for them. */
static uint64_t crowd_wait_ms(const struct merge_line *line)
{
    return max_u64(MERGE_CROWD_WAIT_MS, min_u64(line->took_ms, MERGE_CROWD_WAIT_MAX_MS));
}

/* If nobody has come back by then, the rest of the crowd is no longer expected. */
static uint64_t crowd_gone_ms(const struct merge_line *line)
{
    return after_ms(line->stirred_ms, crowd_wait_ms(line) / 2);
}

static uint32_t n_still_expected(const struct merge_line *line, uint64_t now_ms)
{
    return now_ms < crowd_gone_ms(line) ? line->n_expected : 0;
}

void merge_line_depart(struct merge_line *line, uint32_t n_requests, uint64_t now_ms)
{
    if (n_requests >= MERGE_CROWD)
        line->left_ms = now_ms;
}

void merge_line_answer(struct merge_line *line, uint32_t n_requests, uint64_t now_ms)
{
    if (n_requests < MERGE_CROWD)
        return;
    line->n_expected = n_still_expected(line, now_ms) + n_requests;
    line->took_ms = line->left_ms != 0 ? now_ms - line->left_ms : 0;
    line->answered_ms = line->stirred_ms = now_ms;
}

void merge_line_greet(struct merge_line *line, uint64_t now_ms)
{
    line->n_expected = n_still_expected(line, now_ms);
    if (line->n_expected == 0)
        return;
    line->n_expected--;
    line->stirred_ms = now_ms;
}

static uint64_t crowd_back_ms(const struct merge_line *line, uint64_t oldest_ms)
{
    return min_u64(crowd_gone_ms(line),
                   after_ms(max_u64(oldest_ms, line->answered_ms), crowd_wait_ms(line)));
}

uint64_t merge_line_due_ms(const struct merge_line *line, uint64_t oldest_ms)
{
    uint64_t due_ms = after_ms(oldest_ms, line->n_under_way >= MERGE_UNDER_WAY ? MERGE_WAIT_MS : 0);
    uint64_t longest_ms = line->n_urgent > 0 ? MERGE_CROWD_WAIT_MS : MERGE_BUSY_WAIT_MS;

    if (line->n_waiting >= MERGE_EVENTS_MAX)
        return oldest_ms;
    if (line->n_expected > 0)
        due_ms = max_u64(due_ms, crowd_back_ms(line, oldest_ms));
    if (line->n_merged >= MERGE_BUSY)
        due_ms = max_u64(due_ms, after_ms(line->left_ms, MERGE_BUSY_WAIT_MS));
    return min_u64(due_ms, after_ms(oldest_ms, longest_ms));
}
