#include "services/consensus/mempool/verify_queue.h"

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

static const struct verify_list empty = {SLOT_NONE, SLOT_NONE};

void verify_queue_init(struct verify_queue *queue, uint32_t jobs_max, const struct slot_seed *seed)
{
    *queue = (struct verify_queue){
        .jobs_max = jobs_max,
        .slots = mem_new(jobs_max, sizeof(*queue->slots)),
        .free = SLOT_NONE,
        .lines = mem_new(jobs_max, sizeof(*queue->lines)),
    };
    mempool_shares_init(&queue->origins, jobs_max, seed);
    for (uint32_t i = 0; i < VERIFY_CLASSES; i++)
        queue->classes[i] = empty;
}

void verify_queue_release(struct verify_queue *queue)
{
    for (uint32_t i = 0; i < queue->n_touched; i++)
        body_unref(&queue->slots[i].job.body);
    mempool_shares_release(&queue->origins);
    free(queue->lines);
    free(queue->slots);
}

/* ---- lists of jobs ---- */

void verify_list_append(struct verify_queue *queue, struct verify_list *list, uint32_t slot)
{
    queue->slots[slot].next = SLOT_NONE;
    if (list->first == SLOT_NONE)
        list->first = slot;
    else
        queue->slots[list->last].next = slot;
    list->last = slot;
}

uint32_t verify_list_take(struct verify_queue *queue, struct verify_list *list)
{
    uint32_t slot = list->first;

    if (slot != SLOT_NONE)
        list->first = queue->slots[slot].next;
    return slot;
}

/* ---- lines of a class ---- */

static void append_line(struct verify_queue *queue, enum verify_class from, uint32_t line)
{
    struct verify_list *lines = &queue->classes[from];

    queue->lines[line].next = SLOT_NONE;
    if (lines->first == SLOT_NONE)
        lines->first = line;
    else
        queue->lines[lines->last].next = line;
    lines->last = line;
}

static uint32_t take_slot(struct verify_queue *queue)
{
    uint32_t slot = queue->free;

    if (slot == SLOT_NONE) {
        MUST(queue->n_touched < queue->jobs_max);
        return queue->n_touched++;
    }
    queue->free = queue->slots[slot].next;
    return slot;
}

uint32_t verify_queue_put(struct verify_queue *queue, const struct verify_job *job)
{
    uint32_t slot = take_slot(queue);
    bool is_new = mempool_shares_look(&queue->origins, &job->origin).bundles == 0;
    uint32_t line = mempool_shares_take(&queue->origins, &job->origin, job->body->size);
    struct verify_list *jobs = &queue->lines[line].jobs;

    if (is_new)
        *jobs = empty;
    queue->slots[slot] = (struct verify_slot){.job = *job, .line = line};
    if (jobs->first == SLOT_NONE)
        append_line(queue, job->from, line);
    verify_list_append(queue, jobs, slot);
    queue->n_waiting++;
    return slot;
}

uint32_t verify_queue_take(struct verify_queue *queue)
{
    MUST(queue->n_waiting > 0);
    while (queue->classes[queue->turn].first == SLOT_NONE)
        queue->turn = (queue->turn + 1) % VERIFY_CLASSES;
    enum verify_class from = queue->turn;
    uint32_t line = queue->classes[from].first;

    queue->classes[from].first = queue->lines[line].next;
    uint32_t slot = verify_list_take(queue, &queue->lines[line].jobs);
    if (queue->lines[line].jobs.first != SLOT_NONE)
        append_line(queue, from, line);
    queue->turn = (queue->turn + 1) % VERIFY_CLASSES;
    queue->n_waiting--;
    return slot;
}

void verify_queue_free(struct verify_queue *queue, uint32_t slot)
{
    struct verify_slot *it = &queue->slots[slot];

    mempool_shares_give(&queue->origins, it->line, it->job.body->size);
    *it = (struct verify_slot){.next = queue->free};
    queue->free = slot;
}
