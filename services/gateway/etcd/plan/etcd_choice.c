#include "services/gateway/etcd/plan/etcd_choice.h"

enum etcd_step etcd_choose(const struct etcd_facts *facts)
{
    const bool may_answer = facts->is_synced || facts->may_be_stale;
    /* One conditional attempt keeps the order of the changes, unless the keys are busy or many. */
    const bool prefers_mirror =
        facts->whole == ETCD_TRIAL_UNFIT ||
        (facts->whole == ETCD_TRIAL_WRITES && facts->reorders && facts->is_first_attempt);

    if (facts->is_loading && facts->needs_more)
        return ETCD_STEP_AWAIT_LOAD;
    if (!facts->has_mirror)
        return ETCD_STEP_FETCH;
    if (facts->reads_first && !may_answer)
        return ETCD_STEP_SYNC;
    if (facts->whole == ETCD_UNTRIED)
        return ETCD_STEP_TRY_WHOLE;
    if (prefers_mirror && facts->on_mirror == ETCD_UNTRIED)
        return ETCD_STEP_TRY_ON_MIRROR;
    if (facts->on_mirror == ETCD_TRIAL_WRITES)
        return ETCD_STEP_WRITE_ON_MIRROR;
    if (facts->whole == ETCD_TRIAL_WRITES)
        return ETCD_STEP_WRITE_WHOLE;
    return may_answer ? ETCD_STEP_ANSWER : ETCD_STEP_SYNC;
}
