#include "services/consensus/mempool/fair_queue.h"

#include <stdlib.h>

#define NO_BACKLOG UINT64_MAX

static void enter_round(struct fair_account *account, uint64_t round)
{
    account->round = round;
    account->planned = account->served;
    account->least_served = NO_BACKLOG;
    account->n_active = 0;
}

void fair_queue_begin(struct fair_queue *queue)
{
    queue->n = 0;
    enter_round(&queue->all, queue->all.round + 1);
}

static void activate(struct fair_account *account, struct fair_account *parent)
{
    if (account->round == parent->round)
        return;
    const bool was_idle = account->backlog_round + 1 != parent->round;
    if (account->parent != parent || (was_idle && account->served < parent->virtual_time))
        account->served = parent->virtual_time;
    account->parent = parent;
    parent->n_active++;
    enter_round(account, parent->round);
}

void fair_queue_add(struct fair_queue *queue, struct fair_request request)
{
    activate(request.tenant, &queue->all);
    activate(request.key, request.tenant);
    queue->sorted[queue->n] = &queue->requests[queue->n];
    queue->requests[queue->n++] = request;
}

/* ---- sorting ---- */

static void plan(struct fair_request *request, struct fair_account *account)
{
    account->planned += request->weight;
    request->finish = request->place == FAIR_IN_TURN ? account->planned : 0;
}

static int by_finish_then_arrival(const void *left, const void *right)
{
    const struct fair_request *a = *(struct fair_request *const *)left;
    const struct fair_request *b = *(struct fair_request *const *)right;

    if (a->finish != b->finish)
        return a->finish < b->finish ? -1 : 1;
    return (a > b) - (a < b);
}

/* The first pass orders each tenant's requests, and the second interleaves the tenants. */
void fair_queue_sort(struct fair_queue *queue)
{
    for (uint32_t i = 0; i < queue->n; i++)
        plan(queue->sorted[i], queue->sorted[i]->key);
    qsort(queue->sorted, queue->n, sizeof(struct fair_request *), by_finish_then_arrival);
    for (uint32_t i = 0; i < queue->n; i++)
        plan(queue->sorted[i], queue->sorted[i]->tenant);
    qsort(queue->sorted, queue->n, sizeof(struct fair_request *), by_finish_then_arrival);
}

/* ---- charging ---- */

/* Overdue requests must not pile up a debt, for which the account's later ones would wait. */
static void charge(struct fair_account *account, const struct fair_request *request)
{
    struct fair_account *parent = account->parent;

    if (request->place == FAIR_OVERDUE && account->served > parent->virtual_time)
        return;
    account->served += request->weight;
    parent->virtual_time += (request->weight + parent->n_active - 1) / parent->n_active;
}

static void note_backlog(struct fair_account *account)
{
    account->backlog_round = account->round;
    if (account->served < account->parent->least_served)
        account->parent->least_served = account->served;
}

/* Work that nobody else wanted is not held against those who got it. */
static void catch_up(const struct fair_account *account)
{
    struct fair_account *parent = account->parent;
    const uint64_t reached =
        parent->least_served != NO_BACKLOG ? parent->least_served : account->served;

    if (parent->virtual_time < reached)
        parent->virtual_time = reached;
}

void fair_queue_end(struct fair_queue *queue)
{
    const struct fair_request *const end = queue->requests + queue->n;

    for (const struct fair_request *request = queue->requests; request < end; request++) {
        if (request->is_taken) {
            charge(request->key, request);
            charge(request->tenant, request);
        }
    }
    for (const struct fair_request *request = queue->requests; request < end; request++) {
        if (!request->is_taken) {
            note_backlog(request->key);
            note_backlog(request->tenant);
        }
    }
    for (const struct fair_request *request = queue->requests; request < end; request++) {
        catch_up(request->key);
        catch_up(request->tenant);
    }
}
