/* The outcome of a bundle whose block was committed a moment ago. Every careful
 * client asks for one: it has just heard the outcome from another node, and wants it confirmed. */
#include "services/consensus/clients/clients.h"
#include "services/consensus/commit/kept_outcomes.h"
#include "common/platform/os/clock.h"

/* One question searches so many blocks. A node that is further behind does not vote either. */
#define RECENT_BLOCKS_MAX UNRECORDED_BLOCKS_MAX

/* Oldest first: a bundle that was ordered twice took effect the first time. */
static const struct executed_row *find_executed(const struct commit_log *log,
                                                const struct hash *bundle,
                                                struct wire_outcome *ret_outcome)
{
    for (uint32_t i = 0; i < log->n_rows && i < RECENT_BLOCKS_MAX; i++)
        if (executed_row_outcome(&log->rows[i], bundle, ret_outcome))
            return clients_is_repeat(ret_outcome) ? nullptr : &log->rows[i];
    return nullptr;
}

static void tell(struct clients *clients, struct waiter *waiter, const struct bundle_view *bundle,
                 const struct executed_row *row, const struct wire_outcome *outcome)
{
    const struct bundle_view whole = bundle_reopen(bundle->bytes, &bundle->id);

    clients_reply(clients, &waiter->client, &bundle->id, APM_OK, "");
    clients_send_earlier_outcome(clients, &waiter->client, outcome, &whole,
                                 row->revisions + row->first_codes[outcome->index]);
    waiters_give_back(clients->waiters, waiter);
}

/* The id covers the signature, so a bundle that is found needs no check. */
bool recent_outcome_answer_recorded(struct clients *clients, struct waiter *waiter,
                                    const struct bundle_view *bundle)
{
    uint64_t height = authority_used_at(replica_authority_now(clients->replica),
                                        &bundle->body.actor, bundle->body.nonce);
    const struct executed_row *row =
        height != 0 ? kept_outcomes_find(clients->log, height, clock_mono_ms()) : nullptr;
    struct wire_outcome outcome;

    if (row == nullptr || !executed_row_outcome(row, &bundle->id, &outcome) ||
        clients_is_repeat(&outcome))
        return false;
    tell(clients, waiter, bundle, row, &outcome);
    return true;
}

bool recent_outcome_answer(struct clients *clients, struct waiter *waiter,
                           const struct bundle_view *bundle)
{
    struct wire_outcome outcome;
    const struct executed_row *row = find_executed(clients->log, &bundle->id, &outcome);

    if (row != nullptr) {
        tell(clients, waiter, bundle, row, &outcome);
        return true;
    }
    if (!commit_log_will_execute(clients->log, &bundle->id, RECENT_BLOCKS_MAX))
        return false;
    clients_wait_again(clients, waiter, &bundle->id);
    return true;
}
