#include "services/anti-entropy/merged/backlog.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

/* Beyond this, only small records stay in memory until their turn. */
#define HELD_BYTES_MAX (16u * MIB)
#define SMALL_RECORD_BYTES (2u * KIB)
/* Further tenants of a feed share one queue. */
constexpr unsigned FEED_QUEUES_MAX = 1024;
#define OTHER_TENANTS UINT64_MAX
constexpr unsigned FEED_BEHIND_MAX = 4096;
constexpr unsigned BEHIND_MAX = 32768;

static struct merge_job *feed_job(const struct list_link *link)
{
    return OWNER_OF(link, struct merge_job, in_feed);
}

static struct merge_queue *find_queue(const struct feed_jobs *feed, uint64_t tenant)
{
    struct merge_queue *queue = backlog_queue_of(feed->queues.first);

    while (queue != nullptr && queue->tenant != tenant)
        queue = backlog_queue_of(queue->in_feed.next);
    return queue;
}

/* Its jobs stay with their feed. */
static void free_queue(struct merge_queue *queue)
{
    while (queue->jobs.first != nullptr)
        (void)list_take(&queue->jobs);
    list_remove(&queue->in_turn);
    list_remove(&queue->in_feed);
    queue->feed->n_queues--;
    free(queue);
}

static void enqueue(struct backlog *backlog, struct feed_jobs *feed, struct merge_job *job)
{
    const bool has_room = feed->n_queues < FEED_QUEUES_MAX || job->tenant == BACKLOG_OWN_RECORDS ||
                          find_queue(feed, job->tenant) != nullptr;
    const uint64_t tenant = has_room ? job->tenant : OTHER_TENANTS;
    struct merge_queue *queue = find_queue(feed, tenant);

    if (queue == nullptr) {
        queue = mem_new(1, sizeof(*queue));
        queue->feed = feed;
        queue->tenant = tenant;
        feed->n_queues++;
        list_append(&feed->queues, &queue->in_feed);
        list_append(&backlog->queues, &queue->in_turn);
    }
    list_append(&queue->jobs, &job->in_queue);
    queue->n_items += job->n_items;
    queue->n_bytes += job->size;
}

void backlog_hold(struct backlog *backlog, struct merge_job *job, struct decoded_record *decoded)
{
    backlog->n_bytes -= job->decoded != nullptr ? job->size : 0;
    free(job->decoded);
    job->decoded = decoded;
    backlog->n_bytes += decoded != nullptr ? job->size : 0;
}

static void free_first_job(struct backlog *backlog, struct feed_jobs *feed)
{
    struct merge_job *job = feed_job(list_take(&feed->all));

    backlog_hold(backlog, job, nullptr);
    free(job);
}

static void pass_done_jobs(struct backlog *backlog, struct feed_jobs *feed)
{
    while (feed->first_undone != nullptr && feed->first_undone->is_done) {
        feed->first_undone = feed_job(feed->first_undone->in_feed.next);
        feed->n_ahead--;
        if (feed->n_behind == FEED_BEHIND_MAX || backlog->n_behind == BEHIND_MAX) {
            free_first_job(backlog, feed);
        } else {
            feed->n_behind++;
            backlog->n_behind++;
        }
    }
}

void backlog_add(struct backlog *backlog, struct feed_jobs *feed, const struct merge_job *job,
                 struct decoded_record *decoded)
{
    const bool is_report = decoded->kind == DECODED_REPORT;
    const struct span first = is_report ? decoded->carried.summary.first_id : decoded->record.key;
    const struct span last = is_report ? decoded->carried.summary.last_id : first;
    struct merge_job *added = mem_resize(nullptr, sizeof(*added) + first.size + last.size);

    *added = *job;
    added->hlc = decoded->record.hlc;
    added->size = (uint32_t)decoded->size;
    added->n_items = is_report ? decoded->carried.report.items.n : 1;
    added->first_id_size = (uint16_t)first.size;
    added->last_id_size = (uint16_t)last.size;
    if (first.size > 0) {
        memcpy(added->ids, first.data, first.size);
        memcpy(added->ids + first.size, last.data, last.size);
    }
    const size_t held_max = (decoded->size <= SMALL_RECORD_BYTES ? 2 : 1) * (size_t)HELD_BYTES_MAX;
    if (!job->is_done && backlog->n_bytes < held_max)
        backlog_hold(backlog, added, decoded);
    else
        free(decoded);
    list_append(&feed->all, &added->in_feed);
    if (feed->n_ahead++ == 0)
        feed->first_undone = added;
    if (!job->is_done)
        enqueue(backlog, feed, added);
    pass_done_jobs(backlog, feed);
}

void backlog_end_turn(struct backlog *backlog, struct merge_queue *queue, uint32_t n_done)
{
    for (; n_done > 0; n_done--) {
        struct merge_job *job = OWNER_OF(list_take(&queue->jobs), struct merge_job, in_queue);
        job->is_done = job->is_told = true;
        queue->n_items -= job->n_items;
        queue->n_bytes -= job->size;
        queue->began_ms = 0;
        backlog_hold(backlog, job, nullptr);
    }
    pass_done_jobs(backlog, queue->feed);
    if (queue->jobs.first == nullptr)
        free_queue(queue);
    else
        list_append(&backlog->queues, &queue->in_turn);
}

bool backlog_restart(struct backlog *backlog, struct feed_jobs *feed, uint64_t after)
{
    const bool has_all = feed->all.first != nullptr &&
                         feed_job(feed->all.first)->seq - 1 <= after &&
                         feed_job(feed->all.last)->seq >= after;

    while (feed->queues.first != nullptr)
        free_queue(backlog_queue_of(list_take(&feed->queues)));
    while (feed->all.first != nullptr && (!has_all || feed_job(feed->all.first)->seq <= after))
        free_first_job(backlog, feed);
    backlog->n_behind -= feed->n_behind;
    feed->n_behind = feed->n_ahead = 0;
    feed->first_undone = feed_job(feed->all.first);
    for (struct merge_job *job = feed->first_undone; job != nullptr;
         job = feed_job(job->in_feed.next)) {
        job->serial = job->is_done ? 0 : job->serial;
        job->is_done = false;
        feed->n_ahead++;
        enqueue(backlog, feed, job);
    }
    return has_all;
}

void backlog_drop_feed(struct backlog *backlog, struct feed_jobs *feed)
{
    (void)backlog_restart(backlog, feed, UINT64_MAX);
}

static bool overlap(struct span first, struct span last, const struct id_range *ids)
{
    return entry_key_cmp(last, ids->first) >= 0 &&
           (entry_key_cmp(first, ids->last) <= 0 ||
            (ids->is_prefix && span_begins_with(first, ids->last)));
}

bool backlog_job_touches(const struct merge_job *job, const struct id_range *ids,
                         uint32_t *n_items_left)
{
    const struct span first = span_of(job->ids, job->first_id_size);
    struct wire_reported item;

    if (!overlap(first, span_of(job->ids + first.size, job->last_id_size), ids))
        return false;
    if (job->decoded == nullptr || job->n_items < 2 || job->n_items > *n_items_left)
        return true;
    *n_items_left -= job->n_items;
    for (size_t cursor = 0; report_next(&job->decoded->carried.report, &cursor, &item);)
        if (overlap(item.id, item.id, ids))
            return true;
    return false;
}
