/* Derives the verdict on this node's stored observations from its peers' answers. start_check.h
 * describes the states. */
#include "services/anti-entropy/agreement/start_check.h"

#include "common/pure/cert/cert.h"

void start_check_update(struct start_check *check, const struct start_facts *facts)
{
    /* An empty node has nothing to show, so its deadline keeps moving until a peer answers that it
     * has no later anchor. */
    const bool knows_nothing = facts->is_empty && facts->n_level == 0 && facts->n > 1;

    if (check->verdict == START_CONFIRMED)
        return;
    if (check->until_ms == 0 || knows_nothing)
        check->until_ms = facts->now_ms + START_CHECK_MS;
    if (facts->n_ahead > faulty_max(facts->n))
        check->verdict = START_BEHIND;
    else if (facts->knows_ledger && facts->n_level + 1 >= quorum_size(facts->n))
        check->verdict = START_CONFIRMED;
    else
        check->verdict = facts->now_ms < check->until_ms ? START_UNSURE : START_ASSUMED;
}
