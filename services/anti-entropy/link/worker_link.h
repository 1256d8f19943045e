/*
 * worker_link - the event loop's end of the channel. It sends the worker its configuration and the
 * messages about anchors, and executes what the worker sends back.
 */
#ifndef APM2_ANTI_ENTROPY_WORKER_LINK_H
#define APM2_ANTI_ENTROPY_WORKER_LINK_H

#include "common/platform/service/sibling.h"
#include "services/anti-entropy/clients/relayed.h"
#include "services/anti-entropy/replication/feed_audit.h"

struct worker_link {
    /* Borrowed. */
    struct service_env *env;
    struct feed_roster *roster;
    struct data_peers *peers;
    struct feed_store *store;
    struct channel *channel;
    struct conflict_tally *conflicts;
    struct replicator *replicator;
    struct feed_audit *audit;
    struct relayed *relayed;

    struct sibling_client *consensus;
    struct worker_config config; /* as last sent */
    uint64_t config_ms;
    struct worker_status status;
    struct worker_delays delays; /* of the last heartbeat */
    uint64_t silent_ms;          /* since then, while this loop and the database were running */
    char *status_json;           /* nullptr: none yet */
};

[[nodiscard]] enum apm_err worker_link_start(struct worker_link *link);
void worker_link_stop(struct worker_link *link);
/* Once the store is loaded. */
void worker_link_turn(struct worker_link *link, uint64_t now_ms);
/* A worker that has gone silent counts as a merge that lags. */
struct worker_delays worker_link_delays(const struct worker_link *link);
/* Passes on a peer's message about anchors. */
void worker_link_pass(struct worker_link *link, uint32_t from, struct span frame);

#endif
