/*
 * fair_queue - the order in which waiting bundles get into blocks.
 *
 * This is hierarchical fair queueing by virtual finish times. Tenants get equal amounts of work,
 * and the keys of one tenant divide its amount equally. An account counts the work that it has
 * received, so fairness holds across blocks: a large bundle waits until each other account could
 * have had as much, and no longer. An account that was idle starts from the virtual time of its
 * parent, so that it neither saves up turns nor waits for the others' backlog.
 *
 * For each block, the caller begins a round, adds the requests in their order of arrival, has them
 * sorted, marks those that it takes, and ends the round. All memory is the caller's, and is zero at
 * first. Nothing here does I/O or reads a clock.
 */
#ifndef APM2_FAIR_QUEUE_H
#define APM2_FAIR_QUEUE_H

#include <stddef.h>
#include <stdint.h>

struct fair_account {
    struct fair_account *parent; /* nullptr until its first request */
    uint64_t served;             /* its work so far, in the parent's virtual time */
    uint64_t planned;            /* the same after the requests that have been given a place */
    uint64_t round;              /* the last in which it had a request */
    uint64_t backlog_round;      /* the last in which one of them was left over */

    /* For the accounts below it. */
    uint64_t virtual_time;
    uint64_t least_served; /* of those with a backlog after this round */
    uint32_t n_active;     /* in this round */
};

enum fair_place {
    FAIR_IN_TURN,
    FAIR_RESERVED, /* goes first, because its turn came in a block that had no room for it */
    FAIR_OVERDUE,  /* goes first, although its turn may not have come */
};

struct fair_request {
    struct fair_account *key, *tenant;
    uint64_t weight; /* above 0 */
    enum fair_place place;
    uint32_t slot; /* the caller's */
    bool is_taken;
    uint64_t finish;
};

struct fair_queue {
    struct fair_request *requests; /* in their order of arrival */
    struct fair_request **sorted;  /* in the order of their turns */
    uint32_t n;
    struct fair_account all;
};

/* The account's memory now serves another key or tenant. */
static inline void fair_account_reuse(struct fair_account *account)
{
    account->parent = nullptr;
}

void fair_queue_begin(struct fair_queue *queue);
/* In one round, a key's requests all name the same tenant, and only its first one may go first. */
void fair_queue_add(struct fair_queue *queue, struct fair_request request);
/* The requests of one key keep their order. */
void fair_queue_sort(struct fair_queue *queue);
/* Charges the accounts for the requests that are marked as taken. */
void fair_queue_end(struct fair_queue *queue);

#endif
