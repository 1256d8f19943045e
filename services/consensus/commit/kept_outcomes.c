#include "services/consensus/commit/kept_outcomes.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

struct kept_row {
    struct executed_row row;
    uint64_t kept_ms, bytes;
    uint8_t copies[];
};

static struct kept_row **place_of(struct kept_rows *kept, uint64_t height)
{
    return &kept->by_height[height % N_ELEMENTS(kept->by_height)];
}

static void drop_oldest(struct kept_rows *kept)
{
    struct kept_row **place = place_of(kept, kept->next_height - kept->n--);

    kept->bytes -= (*place)->bytes;
    executed_row_release(&(*place)->row);
    free(*place);
    *place = nullptr;
}

void kept_outcomes_release(struct commit_log *log)
{
    while (log->kept.n > 0)
        drop_oldest(&log->kept);
}

static struct kept_row *shrink(struct executed_row *row, uint64_t now_ms)
{
    const struct span ids = row->row.bundles, codes = row->codes;
    struct kept_row *small = mem_new(1, sizeof(*small) + ids.size + codes.size);

    small->row.row.height = row->row.height;
    small->row.row.block = row->row.block;
    small->row.row.bundles = span_of(memcpy(small->copies, ids.data, ids.size), ids.size);
    small->row.codes =
        span_of(memcpy(small->copies + ids.size, codes.data, codes.size), codes.size);
    small->row.revisions = row->revisions;
    small->row.first_codes = row->first_codes;
    small->kept_ms = now_ms;
    small->bytes = sizeof(*small) + ids.size + codes.size * (1 + sizeof(*row->revisions));
    row->revisions = nullptr;
    row->first_codes = nullptr;
    executed_row_release(row);
    return small;
}

void kept_outcomes_add(struct commit_log *log, struct executed_row *row, uint64_t now_ms)
{
    struct kept_rows *kept = &log->kept;
    const uint64_t height = row->row.height;
    struct kept_row *small = shrink(row, now_ms);

    while (kept->n > 0 && (height != kept->next_height || kept->n == N_ELEMENTS(kept->by_height) ||
                           kept->bytes + small->bytes > KEPT_OUTCOMES_BYTES_MAX ||
                           kept_outcomes_find(log, kept->next_height - kept->n, now_ms) == nullptr))
        drop_oldest(kept);
    *place_of(kept, height) = small;
    kept->next_height = height + 1;
    kept->n++;
    kept->bytes += small->bytes;
}

const struct executed_row *kept_outcomes_find(const struct commit_log *log, uint64_t height,
                                              uint64_t now_ms)
{
    const struct kept_row *found = log->kept.by_height[height % N_ELEMENTS(log->kept.by_height)];

    return found != nullptr && found->row.row.height == height &&
                   now_ms < found->kept_ms + KEPT_OUTCOMES_MS
               ? &found->row
               : nullptr;
}
