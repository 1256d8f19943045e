/*
 * etcd_turn - waits until a request may create the key of a lock.
 *
 * Validators refuse such a key while clients of another kind wait for the lease of its name, or
 * fencing tokens would not follow the order of holding (authority/apply/lock_key.h). The request
 * then waits for that lease behind them, with its etcd lease as the session, and writes again.
 */
#ifndef APM2_ETCD_TURN_H
#define APM2_ETCD_TURN_H

#include "services/gateway/etcd/plan/etcd_plan.h"
#include "services/gateway/etcd/steps/etcd_grant.h"

/* Zeroed, it is idle. Set the first three members. */
struct etcd_turn {
    struct etcd_request *request;
    void (*done)(void *state, const struct etcd_error *error); /* nullptr: write again */
    void *state;

    struct etcd_turn_wait *wait; /* in the request's arena */
};

/* For a plan that has got LEASE_CONFLICT. It ends by calling `done`, perhaps at once, unless it has
 * answered the request with an error. False: the plan has no key of a lock, so it was outdated. */
bool etcd_turn_await(struct etcd_turn *turn, const struct etcd_plan *plan);
void etcd_turn_cancel(struct etcd_turn *turn);

#endif
