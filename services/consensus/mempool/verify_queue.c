#include "services/consensus/mempool/verify_queue.h"

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

void verify_queue_init(struct verify_queue *queue, uint32_t jobs_max, const struct slot_seed *seed)
{
    *queue = (struct verify_queue){
        .jobs_max = jobs_max,
        .slots = mem_new(jobs_max, sizeof(*queue->slots)),
        .links = mem_new(jobs_max, sizeof(*queue->links)),
        .free = SLOT_NONE,
        .lines = mem_new(jobs_max, sizeof(*queue->lines)),
        .line_links = mem_new(jobs_max, sizeof(*queue->line_links)),
    };
    mempool_shares_init(&queue->origins, jobs_max, seed);
    mempool_shares_init(&queue->signers, jobs_max, seed);
    for (uint32_t i = 0; i < VERIFY_CLASSES; i++)
        queue->classes[i] = SLOT_NONE;
}

void verify_queue_release(struct verify_queue *queue)
{
    for (uint32_t i = 0; i < queue->n_touched; i++)
        body_unref(&queue->slots[i].job.body);
    mempool_shares_release(&queue->origins);
    mempool_shares_release(&queue->signers);
    free(queue->line_links);
    free(queue->lines);
    free(queue->links);
    free(queue->slots);
}

static void append_line(struct verify_queue *queue, enum verify_class from, uint32_t line)
{
    ring_append(queue->line_links, &queue->classes[from], line);
    queue->n_lines[from]++;
}

static void pass_turn(struct verify_queue *queue)
{
    queue->turn = (queue->turn + 1) % VERIFY_CLASSES;
    queue->n_left = queue->turn == VERIFY_VALIDATOR ? 2 * queue->n_lines[VERIFY_VALIDATOR] : 1;
}

static uint32_t take_slot(struct verify_queue *queue)
{
    if (queue->free != SLOT_NONE)
        return ring_take(queue->links, &queue->free);
    MUST(queue->n_touched < queue->jobs_max);
    return queue->n_touched++;
}

static bool is_empty(const struct verify_line *line)
{
    for (uint32_t i = 0; i < VERIFY_RANKS; i++)
        if (line->ranks[i] != SLOT_NONE)
            return false;
    return true;
}

/* With the origin mixed in: any origin can name any signer. */
static struct key signer_of(const struct verify_job *job)
{
    struct key key = job->actor;

    for (size_t i = 0; i < sizeof(key.b); i++)
        key.b[i] ^= job->origin.b[i];
    return key;
}

enum verify_rank verify_queue_rank(const struct verify_queue *queue, const struct verify_job *job)
{
    const struct key signer = signer_of(job);

    if (job->is_listed)
        return VERIFY_LISTED;
    return mempool_shares_look(&queue->signers, &signer).bundles == 0 ? VERIFY_EARLY
                                                                      : VERIFY_ORDINARY;
}

uint32_t verify_queue_put(struct verify_queue *queue, const struct verify_job *job)
{
    const struct key signer = signer_of(job);
    enum verify_rank rank = verify_queue_rank(queue, job);
    uint32_t slot = take_slot(queue);
    uint32_t at = mempool_shares_take(&queue->origins, &job->origin, job->body->size);
    struct verify_line *line = &queue->lines[at];

    if (queue->origins.list[at].bundles == 1)
        *line = (struct verify_line){.ranks = {SLOT_NONE, SLOT_NONE, SLOT_NONE}};
    queue->slots[slot] = (struct verify_slot){
        .job = *job,
        .line = at,
        .signer = mempool_shares_take(&queue->signers, &signer, job->body->size),
        .rank = rank,
        .number = queue->n_put++,
    };
    if (is_empty(line))
        append_line(queue, job->from, at);
    ring_append(queue->links, &line->ranks[rank], slot);
    queue->n_waiting++;
    return slot;
}

void verify_queue_hurry(struct verify_queue *queue, uint32_t slot, enum verify_rank rank)
{
    struct verify_slot *it = &queue->slots[slot];
    struct verify_line *line = &queue->lines[it->line];

    if (it->rank == VERIFY_RANKS || it->rank <= rank)
        return;
    ring_remove(queue->links, &line->ranks[it->rank], slot);
    ring_append(queue->links, &line->ranks[rank], slot);
    it->rank = rank;
}

/* Early ones alternate with older ordinary ones, or an origin could hold a bundle back for ever. */
static enum verify_rank next_rank(const struct verify_queue *queue, const struct verify_line *line)
{
    uint32_t early = line->ranks[VERIFY_EARLY], other = line->ranks[VERIFY_ORDINARY];

    if (line->ranks[VERIFY_LISTED] != SLOT_NONE)
        return VERIFY_LISTED;
    if (early == SLOT_NONE || other == SLOT_NONE)
        return early == SLOT_NONE ? VERIFY_ORDINARY : VERIFY_EARLY;
    bool is_older = queue->slots[other].number < queue->slots[early].number;
    return line->was_early && is_older ? VERIFY_ORDINARY : VERIFY_EARLY;
}

uint32_t verify_queue_take(struct verify_queue *queue)
{
    MUST(queue->n_waiting > 0);
    while (queue->n_left == 0 || queue->n_lines[queue->turn] == 0)
        pass_turn(queue);
    enum verify_class from = queue->turn;
    uint32_t at = ring_take(queue->line_links, &queue->classes[from]);
    struct verify_line *line = &queue->lines[at];

    queue->n_lines[from]--;
    enum verify_rank rank = next_rank(queue, line);
    uint32_t slot = ring_take(queue->links, &line->ranks[rank]);
    queue->slots[slot].rank = VERIFY_RANKS;
    line->was_early = rank == VERIFY_EARLY;
    if (!is_empty(line))
        append_line(queue, from, at);
    queue->n_left--;
    queue->n_waiting--;
    return slot;
}

void verify_queue_free(struct verify_queue *queue, uint32_t slot)
{
    struct verify_slot *it = &queue->slots[slot];

    mempool_shares_give(&queue->origins, it->line, it->job.body->size);
    mempool_shares_give(&queue->signers, it->signer, it->job.body->size);
    *it = (struct verify_slot){.number = 0};
    ring_prepend(queue->links, &queue->free, slot);
}
