#include "services/consensus/payload/gathering.h"

#include "common/pure/base/ids.h"

void gathering_begin(struct gathering *gathering, const struct gathering_block *block)
{
    gathering->block = *block;
    gathering->until_ms =
        block->n_bundles >= GATHERING_CROWD ? block->built_ms + GATHERING_UNCERTIFIED_MS : 0;
    gathering->is_certified = gathering->is_committed = false;
    gathering->n_clients = block->n_bundles;
    gathering->is_long =
        block->built_ms >= gathering->rest_until_ms && block->round_trip_ms < GATHERING_NEAR_MS;
}

static void note_certified(struct gathering *gathering, uint64_t now_ms)
{
    const uint64_t idle_ms = gathering->block.built_ms + gathering->block.round_trip_ms;
    const uint64_t worked_ms = now_ms > idle_ms ? now_ms - idle_ms : 0;

    gathering->is_certified = true;
    gathering->until_ms = now_ms + (gathering->is_long ? gathering->block.long_wait_max_ms
                                                       : min_u64(worked_ms, GATHERING_MAX_MS));
}

static void note_committed(struct gathering *gathering, uint64_t now_ms)
{
    const uint64_t took_ms = now_ms - gathering->block.built_ms;

    gathering->is_committed = true;
    if (gathering->is_long)
        gathering->until_ms =
            min_u64(gathering->until_ms, now_ms + GATHERING_LONG_TIMES * (took_ms + 1));
}

/* Requests that arrive at their own pace also reach any number in the end. But they keep arriving
 * before the commit, whereas clients that wait for their outcomes are all in the block. */
static void judge_long_wait(struct gathering *gathering, bool are_back, uint64_t now_ms)
{
    if (are_back && 8 * gathering->block.n_bundles >= 7 * gathering->n_clients) {
        gathering->n_misses -= gathering->n_misses > 0;
        gathering->n_rests = gathering->n_misses == 0 ? 0 : gathering->n_rests;
    } else if (++gathering->n_misses >= GATHERING_MISSES_MAX) {
        gathering->n_misses = GATHERING_MISSES_MAX / 2;
        gathering->rest_until_ms = now_ms + (GATHERING_REST_MS << gathering->n_rests);
        gathering->n_rests += gathering->n_rests < GATHERING_REST_DOUBLINGS;
    }
}

bool gathering_goes_on(struct gathering *gathering, const struct gathering_facts *facts)
{
    if (gathering->until_ms == 0)
        return false;
    if (facts->is_certified && !gathering->is_certified)
        note_certified(gathering, facts->now_ms);
    if (facts->is_committed && !gathering->is_committed)
        note_committed(gathering, facts->now_ms);
    if (!facts->is_committed && facts->n_bundles > gathering->n_clients)
        gathering->n_clients = facts->n_bundles;
    const bool are_back = facts->is_committed && 16 * facts->n_bundles >= 15 * gathering->n_clients;
    if (!facts->has_enough && !are_back && facts->now_ms < gathering->until_ms)
        return true;
    if (gathering->is_long && !facts->has_enough)
        judge_long_wait(gathering, are_back, facts->now_ms);
    gathering->until_ms = 0;
    return false;
}
