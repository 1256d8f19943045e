/* The outcome of a bundle whose block is committed, and not in the database yet. Every careful
 * client asks for one: it has just heard the outcome from another node, and wants it confirmed. */
#include "services/consensus/clients/clients.h"

/* One question searches so many blocks. A node that is further behind does not vote either. */
#define RECENT_BLOCKS_MAX UNRECORDED_BLOCKS_MAX

/* Oldest first: a bundle that was ordered twice took effect the first time. */
static const struct executed_row *find_executed(const struct commit_log *log,
                                                const struct hash *bundle,
                                                struct wire_outcome *ret_outcome)
{
    for (uint32_t i = 0; i < log->n_rows && i < RECENT_BLOCKS_MAX; i++)
        if (executed_row_outcome(&log->rows[i], bundle, ret_outcome))
            return clients_is_repeat(ret_outcome) ? NULL : &log->rows[i];
    return NULL;
}

bool recent_outcome_answer(struct clients *clients, struct waiter *waiter,
                           const struct bundle_view *bundle)
{
    struct wire_outcome outcome;
    const struct executed_row *row = find_executed(clients->log, &bundle->id, &outcome);

    if (row != NULL) {
        const struct bundle_view whole = bundle_reopen(bundle->bytes, &bundle->id);
        clients_reply(clients, &waiter->client, &bundle->id, APM_OK, "");
        clients_send_earlier_outcome(clients, &waiter->client, &outcome, &whole,
                                     row->revisions + row->first_codes[outcome.index]);
        waiters_give_back(clients->waiters, waiter);
        return true;
    }
    if (!commit_log_will_execute(clients->log, &bundle->id, RECENT_BLOCKS_MAX))
        return false;
    clients_wait_again(clients, waiter, &bundle->id);
    return true;
}
