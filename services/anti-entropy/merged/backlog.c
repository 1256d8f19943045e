#include "services/anti-entropy/merged/backlog.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* Beyond this, only small records stay in memory until their turn. */
#define HELD_BYTES_MAX (16u * MIB)
#define SMALL_RECORD_BYTES (2u * KIB)
/* Further tenants of a feed share one queue. */
#define FEED_QUEUES_MAX 1024u
#define OTHER_TENANTS UINT64_MAX
#define FEED_BEHIND_MAX 4096u
#define BEHIND_MAX 32768u

static void append_to_turns(struct backlog *backlog, struct merge_queue *queue)
{
    queue->next_in_turn = NULL;
    *(backlog->first != NULL ? &backlog->last->next_in_turn : &backlog->first) = queue;
    backlog->last = queue;
}

static void take_from_turns(struct backlog *backlog, const struct merge_queue *queue)
{
    struct merge_queue **link = &backlog->first, *before = NULL;

    for (; *link != queue; link = &before->next_in_turn)
        before = *link;
    *link = queue->next_in_turn;
    if (backlog->last == queue)
        backlog->last = before;
}

static struct merge_queue **link_to_queue(struct feed_jobs *feed, uint64_t tenant)
{
    struct merge_queue **link = &feed->queues;

    while (*link != NULL && (*link)->tenant != tenant)
        link = &(*link)->next_of_feed;
    return link;
}

static void free_queue(struct backlog *backlog, struct merge_queue **link)
{
    struct merge_queue *queue = *link;

    MUST(queue != NULL);
    take_from_turns(backlog, queue);
    *link = queue->next_of_feed;
    queue->feed->n_queues--;
    free(queue);
}

static void enqueue(struct backlog *backlog, struct feed_jobs *feed, struct merge_job *job)
{
    const bool has_room = feed->n_queues < FEED_QUEUES_MAX || job->tenant == BACKLOG_OWN_RECORDS ||
                          *link_to_queue(feed, job->tenant) != NULL;
    const uint64_t tenant = has_room ? job->tenant : OTHER_TENANTS;
    struct merge_queue **link = link_to_queue(feed, tenant);

    if (*link == NULL) {
        *link = mem_new(1, sizeof(**link));
        (*link)->feed = feed;
        (*link)->tenant = tenant;
        feed->n_queues++;
        append_to_turns(backlog, *link);
    }
    struct merge_queue *queue = *link;
    job->next = NULL;
    *(queue->first != NULL ? &queue->last->next : &queue->first) = job;
    queue->last = job;
    queue->n_items += job->n_items;
    queue->n_bytes += job->size;
}

void backlog_hold(struct backlog *backlog, struct merge_job *job, struct decoded_record *decoded)
{
    backlog->n_bytes -= job->decoded != NULL ? job->size : 0;
    free(job->decoded);
    job->decoded = decoded;
    backlog->n_bytes += decoded != NULL ? job->size : 0;
}

static void free_first_job(struct backlog *backlog, struct feed_jobs *feed)
{
    struct merge_job *job = feed->first;

    feed->first = job->next_of_feed;
    backlog_hold(backlog, job, NULL);
    free(job);
}

static void pass_done_jobs(struct backlog *backlog, struct feed_jobs *feed)
{
    while (feed->first_undone != NULL && feed->first_undone->is_done) {
        feed->first_undone = feed->first_undone->next_of_feed;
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
    struct merge_job *added = mem_resize(NULL, sizeof(*added) + first.size + last.size);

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
    *(feed->first != NULL ? &feed->last->next_of_feed : &feed->first) = added;
    feed->last = added;
    if (feed->n_ahead++ == 0)
        feed->first_undone = added;
    if (!job->is_done)
        enqueue(backlog, feed, added);
    pass_done_jobs(backlog, feed);
}

void backlog_end_turn(struct backlog *backlog, struct merge_queue *queue, uint32_t n_done)
{
    for (; n_done > 0; n_done--, queue->first = queue->first->next) {
        queue->first->is_done = queue->first->is_told = true;
        queue->n_items -= queue->first->n_items;
        queue->n_bytes -= queue->first->size;
        queue->began_ms = 0;
        backlog_hold(backlog, queue->first, NULL);
    }
    pass_done_jobs(backlog, queue->feed);
    if (queue->first == NULL) {
        free_queue(backlog, link_to_queue(queue->feed, queue->tenant));
        return;
    }
    take_from_turns(backlog, queue);
    append_to_turns(backlog, queue);
}

bool backlog_restart(struct backlog *backlog, struct feed_jobs *feed, uint64_t after)
{
    const bool has_all =
        feed->first != NULL && feed->first->seq - 1 <= after && feed->last->seq >= after;

    while (feed->queues != NULL)
        free_queue(backlog, &feed->queues);
    while (feed->first != NULL && (!has_all || feed->first->seq <= after))
        free_first_job(backlog, feed);
    backlog->n_behind -= feed->n_behind;
    feed->n_behind = feed->n_ahead = 0;
    feed->first_undone = feed->first;
    for (struct merge_job *job = feed->first; job != NULL; job = job->next_of_feed) {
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
            (ids->is_prefix && entry_key_begins(first, ids->last)));
}

bool backlog_job_touches(const struct merge_job *job, const struct id_range *ids,
                         uint32_t *n_items_left)
{
    const struct span first = span_of(job->ids, job->first_id_size);
    struct wire_reported item;

    if (!overlap(first, span_of(job->ids + first.size, job->last_id_size), ids))
        return false;
    if (job->decoded == NULL || job->n_items < 2 || job->n_items > *n_items_left)
        return true;
    *n_items_left -= job->n_items;
    for (size_t cursor = 0; report_next(&job->decoded->carried.report, &cursor, &item);)
        if (overlap(item.id, item.id, ids))
            return true;
    return false;
}
