/*
 * backlog - the records that wait to enter the live state, in a queue for each feed and tenant.
 *
 * A feed mixes the reports of all tenants of a namespace. Sorting them into queues lets the live
 * merge take turns among the tenants, and lets a read wait only for the reports about its own ids.
 * A queue belongs to one feed, so a lying node cannot put work in front of what another has taken.
 *
 * The latest finished jobs stay, without their bytes. Those that an anchor leaves out have to be
 * merged again, and can be queued at once.
 */
#ifndef APM2_MERGED_BACKLOG_H
#define APM2_MERGED_BACKLOG_H

#include "common/pure/base/list.h"
#include "services/anti-entropy/merged/slice.h"

/* The tenant of the nodes' own records, which are merged once each, and in order. */
#define BACKLOG_OWN_RECORDS 0u

struct merge_job {
    struct list_link in_queue, in_feed;
    struct decoded_record *decoded; /* nullptr: it has to be read again */
    uint64_t seq, tenant, came_ms;
    uint64_t serial; /* grows with each job; 0 if the live state may have shown the record before */
    uint64_t hlc;    /* of its record */
    uint32_t size, n_items;
    bool is_done;
    bool is_told; /* watchers and the list of conflicts know of it */
    uint16_t first_id_size, last_id_size;
    uint8_t ids[];
};

/* Begins as zeros. */
struct feed_jobs {
    struct list all; /* by seq */
    struct merge_job *first_undone;
    struct list queues;
    uint32_t n_queues;
    uint32_t n_behind, n_ahead; /* jobs before `first_undone`, and from it on */
};

struct merge_queue {
    struct list_link in_turn, in_feed;
    struct feed_jobs *feed;
    uint64_t tenant;
    struct list jobs;
    uint64_t n_items, n_bytes;
    uint64_t began_ms;       /* when the first job had its first slice; 0: not yet */
    uint64_t stuck_until_ms; /* its stored record is damaged */
    struct merge_progress progress;
};

/* Begins as zeros. */
struct backlog {
    struct list queues; /* in turn; none is empty */
    uint64_t serial;
    size_t n_bytes; /* of decoded records */
    uint32_t n_behind;
};

/* The jobs of a queue, in their order. nullptr: there is no further one. */
static inline struct merge_job *backlog_first(const struct merge_queue *queue)
{
    return OWNER_OF(queue->jobs.first, struct merge_job, in_queue);
}

static inline struct merge_job *backlog_next(const struct merge_job *job)
{
    return OWNER_OF(job->in_queue.next, struct merge_job, in_queue);
}

/* For a link in a feed's `queues`. */
static inline struct merge_queue *backlog_queue_of(const struct list_link *link)
{
    return OWNER_OF(link, struct merge_queue, in_feed);
}

/* Takes the record. Of `job` the caller sets seq, tenant, came_ms, serial, is_done and is_told. */
void backlog_add(struct backlog *backlog, struct feed_jobs *feed, const struct merge_job *job,
                 struct decoded_record *decoded);
void backlog_hold(struct backlog *backlog, struct merge_job *job, struct decoded_record *decoded);
/* Ends the queue's turn, in which its first `n_done` jobs were finished. An empty queue is freed.
 */
void backlog_end_turn(struct backlog *backlog, struct merge_queue *queue, uint32_t n_done);
/* Queues all jobs above `after` anew. If some of them are forgotten, drops all and returns false.
 */
bool backlog_restart(struct backlog *backlog, struct feed_jobs *feed, uint64_t after);
void backlog_drop_feed(struct backlog *backlog, struct feed_jobs *feed);

/* The ids from `first` to `last`, and with `is_prefix` also those that begin with `last`. */
struct id_range {
    struct span first, last;
    bool is_prefix;
};
/* Looks at single items while `n_items_left` lasts, and otherwise goes by the job's lowest and
 * highest id. */
bool backlog_job_touches(const struct merge_job *job, const struct id_range *ids,
                         uint32_t *n_items_left);

#endif
