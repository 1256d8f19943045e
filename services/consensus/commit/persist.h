/*
 * persist - the core's requests to persist: signed by the signer, stored with their blocks,
 * then completed.
 *
 * One write is in flight. What the core requests meanwhile is merged into the next. A request
 * is complete when signer and store have both confirmed it, in either order. Only a proposal of our
 * own leaves before that: as soon as the record of it is durable in both, while its block is
 * stored.
 */
#ifndef APM2_PERSIST_H
#define APM2_PERSIST_H

#include "common/platform/service/service.h"
#include "services/consensus/commit/commit_log.h"
#include "services/consensus/core/core.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/signer/signer.h"
#include "services/consensus/signer/statements.h"
#include "services/consensus/store/block_pool.h"
#include "services/consensus/store/store.h"

/* As many as the core ever has under way, and block-only ones beside them. */
#define PERSIST_JOBS_MAX 256u

struct persist_job {
    uint64_t token;
    uint32_t n_intents;
    struct intent intents[INTENTS_MAX];
    struct hash block; /* to store with it; zero = none */
    bool is_record;    /* false: blocks only */
    bool is_probe;     /* for peers/probe.c, not for the core */
};

struct persister {
    /* Borrowed. */
    struct service_env *env;
    const struct roster *roster;
    struct driver *driver;
    struct mempool *mempool;
    struct block_pool *pool;
    struct store *store;
    struct signer *signer;
    const struct commit_log *log;
    struct statements *statements;
    struct peers *peers;

    struct persist_job queue[PERSIST_JOBS_MAX];
    uint32_t n_queued;
    struct persist_job flight[PERSIST_JOBS_MAX];
    uint32_t n_flight;
    bool is_signed, is_stored; /* of the flight; both true: nothing in flight */
    bool is_recorded;          /* the store has its record, and lacks our own block */
    uint32_t n_wanted;         /* signatures of the write that is under way */
    uint32_t n_sigs;
    struct sig sigs[SIGNATURES_MAX];
    uint64_t counter; /* of writes: the last one's */
    uint64_t token;   /* of the flight, for signer and store */
    uint64_t started_us;
    struct safety_record record;     /* the newest the core asked for */
    uint8_t bytes[RECORD_BYTES_MAX]; /* the record of the flight, encoded */
    size_t size;
    struct span *spans; /* scratch: the bodies of one write */
};

/* Continues from the record that the node starts with. */
void persist_start(struct persister *persister, const struct safety_record *record);
/* All zero is fine too. */
void persist_stop(struct persister *persister);

/* `built` lists the bundles of our own block, if the action has one. */
void persist_ask(struct persister *persister, const struct action *action, struct span built);
void persist_block(struct persister *persister, const struct hash *block);
/* A write of the record as it is, and a probe signed with it: probe_written() follows. One at a
 * time. False: too much is under way. */
bool persist_probe(struct persister *persister);
void persist_turn(struct persister *persister);
void persist_on_stored(struct persister *persister, uint64_t token);
/* For the loop; `arg` is the persister. */
bool persist_on_signer(void *arg, short revents);
bool persist_is_idle(const struct persister *persister);

#endif
