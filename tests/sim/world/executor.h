/*
 * executor - runs the shipped replica (services/consensus/replica) of each host.
 *
 * A host executes its committed blocks, loses its replica in a crash, and replays its stored
 * blocks when it starts. Every result goes to the checkers. The choices made here come from a
 * random stream of their own, so that they change no schedule.
 */
#ifndef APM2_SIM_EXECUTOR_H
#define APM2_SIM_EXECUTOR_H

#include "common/pure/base/ids.h"

struct executors;
struct host;
struct world;

struct executors *executors_new(void);
void executors_destroy(struct executors *executors);

/* A new run, once its roster and clients are there. Returns the state root of genesis.
 * `is_shared`: one replica executes each block once, and all hosts take its roots. */
struct hash executors_reset(struct world *world, bool is_shared);

/* A start: a new replica, into which the blocks up to the store's tip are replayed. */
void executor_start(struct world *world, const struct host *host);

/* Begins the host's next block, and may execute a part of it. A crash may come before the end. */
void executor_begin(struct world *world, const struct host *host, uint32_t block);
void executor_finish(struct world *world, const struct host *host);

/* Does the host's newest executed block let block time go back? */
bool executor_rewinds(const struct world *world, const struct host *host);

/* The host's own state root at one of its last EXECUTED_ROOTS heights. */
const struct hash *executor_root(const struct world *world, const struct host *host,
                                 uint64_t height);

#endif
