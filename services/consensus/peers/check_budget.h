/*
 * check_budget - how many signature checks each validator may still cause.
 *
 * Pure. A check takes far longer than the message took to send, and most of them cannot be told
 * from useful ones before. So each validator may cause some all the time, and gets back what a
 * committed block shows to have been of use: honest ones never come near the limit, however many
 * blocks there are. Beyond it a validator's signed messages are dropped, as if the network had lost
 * them.
 */
#ifndef APM2_CHECK_BUDGET_H
#define APM2_CHECK_BUDGET_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

/* Useless checks: so many a second in the long run, and so many at once. */
#define CHECKS_PER_S 250u
#define CHECKS_AT_ONCE 1500u

struct check_budget {
    uint64_t paid_us[VALIDATORS_MAX]; /* when time will have paid for all so far */
};

bool check_budget_allows(const struct check_budget *budget, uint32_t peer, uint64_t now_ms);
void check_budget_charge(struct check_budget *budget, uint32_t peer, uint64_t now_ms);

/* A block is committed, and this validator's message about it was checked: a proposal takes two
 * checks, and so may what else is said of a block. */
#define CHECKS_BACK 2u
void check_budget_give_back(struct check_budget *budget, uint32_t peer);

#endif
