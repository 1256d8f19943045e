#include "common/pure/fetch/history.h"

struct history_stamp history_stamp_of(const struct hash *authority_root, uint64_t time_ms)
{
    struct history_stamp stamp = {.authority_root = *authority_root};

    for (size_t i = sizeof(stamp.time_ms); i-- > 0; time_ms >>= 8)
        stamp.time_ms[i] = (uint8_t)time_ms;
    return stamp;
}

void stamp_tally_hear(struct stamp_tally *tally, uint64_t first, struct span stamps)
{
    const size_t size = sizeof(struct history_stamp);

    if (first < tally->first)
        return;
    for (uint64_t i = first - tally->first, at = 0; i < tally->n && at + size <= stamps.size;
         i++, at += size) {
        if (memcmp(&tally->claimed[i], stamps.data + at, size) == 0)
            tally->n_confirmed[i]++;
        else
            tally->is_disputed[i] = true;
    }
}

bool stamp_tally_is_confirmed(const struct stamp_tally *tally, uint32_t n_faulty)
{
    for (uint32_t i = 0; i < tally->n; i++)
        if (tally->n_confirmed[i] < n_faulty)
            return false;
    return true;
}

uint64_t stamp_tally_doubted(const struct stamp_tally *tally, uint32_t n_faulty)
{
    for (uint32_t i = 0; i < tally->n; i++)
        if (tally->is_disputed[i] && tally->n_confirmed[i] < n_faulty)
            return tally->first + i;
    return 0;
}
