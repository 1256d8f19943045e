/*
 * anti_entropy - all parts of the service on the event loop, and the thread of the others.
 *
 * Only the files beside this one see it: they build the parts, give them turns, and pass messages
 * to them. Each part lists what it borrows. README.md has the order of the folders.
 */
#ifndef APM2_ANTI_ENTROPY_ANTI_ENTROPY_H
#define APM2_ANTI_ENTROPY_ANTI_ENTROPY_H

#include "common/platform/os/heap_pool.h"
#include "services/anti-entropy/blocks/block_fetcher.h"
#include "services/anti-entropy/blocks/ledger_copy.h"
#include "services/anti-entropy/blocks/ledger_diff.h"
#include "services/anti-entropy/blocks/range.h"
#include "services/anti-entropy/clients/local_api.h"
#include "services/anti-entropy/link/worker_link.h"
#include "services/anti-entropy/registry/registry_relay.h"
#include "services/anti-entropy/worker/thread.h"

struct anti_entropy {
    struct service_env *env;
    struct feed_store *store;
    bool was_up; /* the store, at the last turn */
    struct channel *channel;
    struct worker_thread *worker;
    struct feed_roster roster;
    struct data_peers peers;
    struct heap_pool heap_pool; /* for reports with files */

    struct block_fetcher fetcher;
    struct range_server ranges;
    struct ledger_server server;
    struct ledger_differ diff;
    struct copy_checker copy;
    struct registry_relay relay;

    struct conflict_tally conflicts;
    struct replicator replicator;
    struct shares shares;
    struct feed_audit audit;
    struct observation_writer writer;
    struct relayed relayed;
    struct local_api api;
    struct worker_link link;
};

/* setup.c: the validators are others now. */
void anti_entropy_follow(struct anti_entropy *entropy);

/* setup.c */
enum apm_err anti_entropy_start(void *state, struct service_env *env);

extern const struct service anti_entropy_service;
extern const struct admin_query anti_entropy_queries[];

/* wiring.c: lends each part what it borrows, once the store and the channel exist. */
void anti_entropy_wire(struct anti_entropy *entropy);

/* peer.c: passes the frames from the bus to their parts. */
bool peer_on_bus(void *arg, short revents);

#endif
