/*
 * worker - everything that runs on the worker thread: it merges, agrees on anchors, answers
 * clients, drops old history and takes in backups.
 *
 * Its caller repeats worker_turn, and waits on the channel in between (thread.c).
 */
#ifndef APM2_ANTI_ENTROPY_WORKER_H
#define APM2_ANTI_ENTROPY_WORKER_H

#include "services/anti-entropy/channel/channel.h"
#include "services/anti-entropy/follow/importer.h"
#include "services/anti-entropy/requests/requests.h"
#include "services/anti-entropy/worker/merger.h"
#include "services/anti-entropy/worker/summary.h"

struct worker {
    /* Borrowed. */
    struct channel *channel;

    char *conninfo, *program;
    uint64_t connect_ms;  /* the next attempt is not before then */
    struct list deferred; /* messages that must not interrupt long work */
    struct merger merger;
    struct importer importer;
    struct feed_pruner pruner;
    struct summary summary;
    struct admitter admitter;
    struct queries queries;
    struct requests requests;
};

struct worker *worker_new(struct channel *channel, const char *conninfo, const char *node);
void worker_destroy(struct worker **worker);
/* Returns after how many milliseconds the next turn is due, unless a message comes. */
uint64_t worker_turn(struct worker *worker);

#endif
