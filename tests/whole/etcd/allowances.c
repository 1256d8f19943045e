/* Judges from the settings, the nodes' databases and the clients' answers. It never looks into a
 * gateway. */
#include "tests/whole/etcd/allowances.h"

#include "tests/whole/database/server.h"

constexpr unsigned RECENT_MS = 300000;
/* No shorter outage shows. */
#define OUTAGE_US (7 * SECOND)

static struct quorum {
    uint64_t seen_us;      /* the gateway had one at this time or later */
    uint64_t gap_ended_us; /* the end of the last time without answers that could be an outage */
} quorums[GATEWAYS];

bool may_lack_memory(const struct etcd_call *call)
{
    return call->began_us < call->gateway->cramped_until_us;
}

/* A gateway loads no history from before a jump of the revisions either. */
static int64_t last_pruned_revision(void)
{
    uint64_t floor = 0;

    for (uint32_t i = 0; i < run.n_sites; i++)
        floor = most(floor, server_of(run.sites[i].host)->highest_floor);
    while (floor < history.height &&
           history.blocks[floor].model->token_offset < history_model()->token_offset)
        floor++;
    return revision_after_block(least(floor, history.height));
}

bool may_be_pruned(struct keyspace *space, int64_t revision, bool needs_previous)
{
    const int64_t pruned = last_pruned_revision();

    for (const struct revision *later = keyspace_after(space, revision);
         later != nullptr && needs_previous; later = keyspace_after(space, later->number))
        for (size_t i = 0; i < later->n_events; i++)
            if (later->events[i]->prev_kv != nullptr &&
                later->events[i]->prev_kv->mod_revision <= pruned)
                return true;
    return pruned > 0 && revision <= pruned;
}

bool may_be_forgotten(const struct etcd_call *call, int64_t revision)
{
    return revision < present_revision() &&
           (may_lack_memory(call) || revision_time_ms(revision + 1) + RECENT_MS < true_wall_ms() ||
            may_be_pruned(call->client->space, revision, true));
}

void note_quorum(const struct etcd_call *call)
{
    struct quorum *quorum = &quorums[call->gateway - gateways];

    if (true_us >= quorum->seen_us + OUTAGE_US)
        quorum->gap_ended_us = true_us;
    quorum->seen_us = most(quorum->seen_us, call->began_us);
}

void check_outage(const struct etcd_call *call, const char *answer)
{
    const struct quorum *quorum = &quorums[call->gateway - gateways];
    const bool has_gap =
        true_us >= quorum->seen_us + OUTAGE_US || call->began_us < quorum->gap_ended_us;

    trace_count("etcd in an outage", answer);
    if (!has_gap || run.keeps_quorum)
        violation("true outages", "#%u: %s on %s gets %s, although there is a quorum",
                  call->client->worker->number, call->name, call->gateway->host->name, answer);
}
