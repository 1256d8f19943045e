/* Lends each part of the event loop what its header lists as borrowed. */
#include "services/anti-entropy/anti_entropy.h"

static void wire_blocks(struct anti_entropy *entropy)
{
    entropy->fetcher.env = entropy->env;
    entropy->fetcher.roster = &entropy->roster;
    entropy->fetcher.peers = &entropy->peers;

    entropy->ranges.peers = &entropy->peers;
    entropy->ranges.store = entropy->store;

    entropy->server.roster = &entropy->roster;
    entropy->server.peers = &entropy->peers;
    entropy->server.store = entropy->store;
    entropy->server.own = ledger_diff_asker(&entropy->diff);

    entropy->diff.env = entropy->env;
    entropy->diff.roster = &entropy->roster;
    entropy->diff.peers = &entropy->peers;
    entropy->diff.store = entropy->store;
    entropy->diff.server = &entropy->server;

    entropy->copy.env = entropy->env;
    entropy->copy.roster = &entropy->roster;
    entropy->copy.peers = &entropy->peers;
}

static void wire_replication(struct anti_entropy *entropy)
{
    entropy->conflicts.env = entropy->env;

    entropy->replicator.env = entropy->env;
    entropy->replicator.roster = &entropy->roster;
    entropy->replicator.peers = &entropy->peers;
    entropy->replicator.store = entropy->store;
    entropy->replicator.channel = entropy->channel;
    entropy->replicator.conflicts = &entropy->conflicts;

    entropy->shares.env = entropy->env;
    entropy->shares.roster = &entropy->roster;
    entropy->shares.feeds = &entropy->replicator.exchange.feeds;

    entropy->audit.roster = &entropy->roster;
    entropy->audit.store = entropy->store;
    entropy->audit.replicator = &entropy->replicator;
}

static void wire_clients(struct anti_entropy *entropy)
{
    entropy->writer.env = entropy->env;
    entropy->writer.roster = &entropy->roster;
    entropy->writer.store = entropy->store;
    entropy->writer.replicator = &entropy->replicator;
    entropy->writer.shares = &entropy->shares;
    entropy->writer.settled = relayed_settle;
    entropy->writer.context = &entropy->relayed;

    entropy->relayed.env = entropy->env;
    entropy->relayed.roster = &entropy->roster;
    entropy->relayed.peers = &entropy->peers;
    entropy->relayed.channel = entropy->channel;
    entropy->relayed.feeds = &entropy->replicator.exchange.feeds;
    entropy->relayed.writer = &entropy->writer;

    entropy->api.env = entropy->env;
    entropy->api.peers = &entropy->peers;
    entropy->api.store = entropy->store;
    entropy->api.writer = &entropy->writer;
    entropy->api.relayed = &entropy->relayed;
}

void anti_entropy_wire(struct anti_entropy *entropy)
{
    entropy->peers.env = entropy->env;
    entropy->peers.roster = &entropy->roster;
    entropy->peers.strikes = &entropy->replicator.exchange.strikes;

    entropy->relay.env = entropy->env;
    entropy->relay.roster = &entropy->roster;
    entropy->relay.peers = &entropy->peers;

    entropy->link.env = entropy->env;
    entropy->link.roster = &entropy->roster;
    entropy->link.peers = &entropy->peers;
    entropy->link.store = entropy->store;
    entropy->link.channel = entropy->channel;
    entropy->link.conflicts = &entropy->conflicts;
    entropy->link.replicator = &entropy->replicator;
    entropy->link.audit = &entropy->audit;
    entropy->link.relayed = &entropy->relayed;

    wire_blocks(entropy);
    wire_replication(entropy);
    wire_clients(entropy);
}
