#include "services/anti-entropy/merged/awaited.h"

#include "services/anti-entropy/merged/align.h"
#include "services/anti-entropy/merged/live.h"

constexpr unsigned PASSING_MS = 1000;
/* A slice's queries, however little it merges. */
constexpr unsigned QUERIES_WORK = 32;
/* More than admission lets into one queue. */
constexpr unsigned ITEMS_COMPARED_MAX = 12000;

bool awaited_read(struct merged_state *state, const struct awaited *awaited)
{
    const uint64_t space = hash64_of(awaited->space);
    const bool is_patient = merged_now_ms(state) < awaited->came_ms + PASSING_MS;
    bool is_complete = true;

    align_feeds(state);
    for (uint32_t i = 0; i < state->n_feeds; i++) {
        struct merged_feed *feed = state->feeds[i];
        const bool is_own = feed->author == merged_own_hash64(state);
        if (feed->space != space ||
            (feed->read >= feed->shown && (*awaited->serial != 0 || (!is_own && !is_patient))))
            continue;
        if (live_has_unread(state, feed))
            live_read_page(state, feed);
        /* A new feed is compared with the anchor only when that has been adopted. */
        is_complete &=
            !live_has_unread(state, feed) && !(state->is_adopting && is_own && !feed->is_matched);
        if (feed->read < feed->shown && feed->jobs.n_ahead > 0)
            is_complete &= merged_now_ms(state) < feed->stuck_until_ms || feed->read >= feed->size;
    }
    if (is_complete && *awaited->serial == 0)
        *awaited->serial = state->backlog.serial + 1;
    return is_complete;
}

/* Under the rules 4, a sum is missing while a removal makes it again. */
static bool is_awaited(const struct merged_state *state, const struct merge_queue *queue,
                       const struct awaited *awaited, uint64_t serial)
{
    uint32_t n_items_left = ITEMS_COMPARED_MAX;

    if (!state->slicer.merge.uses_rules_5 && queue->progress.sweep.up_to != 0 && serial > 1 &&
        backlog_job_touches(backlog_first(queue), &awaited->ids, &n_items_left))
        return true;
    for (const struct merge_job *job = backlog_first(queue); job != nullptr && job->serial < serial;
         job = backlog_next(job))
        if ((awaited->tenant != 0 && job->tenant == awaited->tenant) ||
            backlog_job_touches(job, &awaited->ids, &n_items_left))
            return true;
    return false;
}

static struct merge_queue *find_queue(struct merged_state *state, const struct merged_feed *feed,
                                      const struct awaited *awaited)
{
    const uint64_t now_ms = merged_now_ms(state);
    const bool is_own = feed->author == merged_own_hash64(state);

    for (struct merge_queue *queue = backlog_queue_of(feed->jobs.queues.first); queue != nullptr;
         queue = backlog_queue_of(queue->in_feed.next)) {
        const bool lags = !is_own && now_ms > backlog_first(queue)->came_ms + PASSING_MS;
        const bool takes_long = queue->began_ms != 0 && now_ms > queue->began_ms + PASSING_MS;
        /* Even in a queue that lags, what was shown before must not disappear. */
        if (!is_awaited(state, queue, awaited, lags ? 1 : *awaited->serial))
            continue;
        if (now_ms >= queue->stuck_until_ms && !(takes_long && (awaited->ids.is_prefix || !is_own)))
            return queue;
        state->has_shown_too_little = true;
    }
    return nullptr;
}

/* The earliest record goes first, so that the copies of a removal share their writes. */
static struct merge_queue *find_earliest(struct merged_state *state, const struct awaited *awaited)
{
    const uint64_t space = hash64_of(awaited->space);
    struct merge_queue *earliest = nullptr;

    for (uint32_t i = 0; i < state->n_feeds; i++) {
        struct merge_queue *queue =
            state->feeds[i]->space == space ? find_queue(state, state->feeds[i], awaited) : nullptr;
        if (queue != nullptr &&
            (earliest == nullptr || backlog_first(queue)->hlc < backlog_first(earliest)->hlc))
            earliest = queue;
    }
    return earliest;
}

bool awaited_merge(struct merged_state *state, const struct awaited *awaited)
{
    uint32_t work = 0;

    if (!awaited_read(state, awaited))
        return false;
    for (struct merge_queue *queue; (queue = find_earliest(state, awaited)) != nullptr;) {
        if (work >= SLICE_WORK)
            return false;
        work += QUERIES_WORK + live_merge_queue(state, queue);
    }
    if (state->released.size == 0)
        live_release(state);
    return !state->is_restoring || !space_set_has(&state->slicer.merge.ever_joint, awaited->space);
}

struct tenant_backlog awaited_of_tenant(const struct merged_state *state, struct span space,
                                        uint64_t tenant)
{
    const uint64_t hash64 = hash64_of(space);
    struct tenant_backlog sum = {0, 0, nullptr, nullptr};

    for (uint32_t i = 0; i < state->n_feeds; i++) {
        const struct merged_feed *feed = state->feeds[i];
        for (struct merge_queue *queue =
                 feed->space == hash64 ? backlog_queue_of(feed->jobs.queues.first) : nullptr;
             queue != nullptr; queue = backlog_queue_of(queue->in_feed.next)) {
            if (queue->tenant != tenant)
                continue;
            sum.n_items += queue->n_items;
            sum.n_bytes += queue->n_bytes;
            if (feed->author == merged_own_hash64(state))
                sum.accepted_here = queue;
            if (sum.earliest == nullptr ||
                backlog_first(queue)->hlc < backlog_first(sum.earliest)->hlc)
                sum.earliest = queue;
        }
    }
    return sum;
}
