/*
 * payload - the bundles of blocks that are not committed yet.
 *
 * payload.c collects and judges the bodies of a proposed block (VOTE 4), and picks those of our
 * own. passed_on.c takes the bundles that other validators send. change.c does both jobs for blocks
 * that change the validators (VOTE 7).
 */
#ifndef APM2_PAYLOAD_H
#define APM2_PAYLOAD_H

#include "common/platform/service/service.h"
#include "services/consensus/clients/clients.h"
#include "services/consensus/commit/commit_log.h"
#include "services/consensus/commit/committer.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/evidence/misbehaviour.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/mempool/verify_pool.h"
#include "services/consensus/payload/block_size.h"
#include "services/consensus/payload/body_requests.h"
#include "services/consensus/payload/kept_aside.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/replica/replica.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/store/block_pool.h"
#include "services/consensus/payload/gathering.h"

static_assert(POOLED_BLOCKS_MAX <= MEMPOOL_BLOCKS_MAX, "the mempool marks every pooled block");

/* Config blocks that the core wants judged. It asks again for more. */
#define CONFIGS_WANTED_MAX 8u

struct payloads {
    /* Borrowed. */
    const struct service_env *env;
    const struct roster *roster;
    struct driver *driver;
    const struct replica *replica;
    struct mempool *mempool;
    struct verify_pool *verify_pool;
    struct block_pool *pool;
    const struct commit_log *log;
    struct peers *peers;
    struct misbehaviour *misbehaviour;
    struct committer *committer;
    struct clients *clients;

    struct hash built_ids[BLOCK_BUNDLES_MAX]; /* of the last BUILD */
    uint32_t n_built;
    struct block_size built;
    struct hash built_on;
    struct gathering gathering;
    struct members next_members; /* by the config event of the last BUILD */

    struct body_requests requests;
    struct kept_aside kept_aside;
    uint64_t bodies_ms; /* when bodies last came from another validator */

    struct hash configs[CONFIGS_WANTED_MAX]; /* blocks that wait to be judged */
    uint32_t n_configs;

    bool is_watched; /* a client waits for new records here; the wiring sets it */
};

/* ---- payload.c ---- */

/* The core waits for the verdict on a pooled block's bodies. */
void payload_wanted(struct payloads *payloads, const struct hash *block);
/* Reports the blocks that have become complete, and asks for bodies that stay away. */
void payload_turn(struct payloads *payloads, uint64_t now_ms);
uint64_t payload_deadline(const struct payloads *payloads);
/* A validator has these bundles; a validator says that it has sent these before. */
void payload_on_offer(struct payloads *payloads, uint32_t from, struct span ids);
void payload_on_sent(struct payloads *payloads, uint32_t from, struct span ids);
/* Drops the block's bytes, and its mark in the mempool. */
void payload_forget(struct payloads *payloads, const struct hash *block);

void payload_build(struct payloads *payloads, const struct action *action);
/* The bundle ids that the last payload_build picked. */
struct span payload_built(const struct payloads *payloads);
/* Tells the core what waits in the mempool, and when the state needs a block. */
void payload_report_pending(struct payloads *payloads);

/* ---- passed_on.c ---- */

/* From the network, and back from the verifier threads. */
void passed_on_arrived(struct payloads *payloads, uint32_t peer, const struct blobs *bundles);
void passed_on_verified(struct payloads *payloads, const struct verify_job *job);
void passed_on_turn(struct payloads *payloads);
void passed_on_stop(struct payloads *payloads);

/* ---- change.c ---- */

/* The core wants a config block judged (VOTE 7). */
void change_wanted(struct payloads *payloads, const struct hash *block);
void change_turn(struct payloads *payloads);
uint64_t change_deadline(const struct payloads *payloads);
/* What execution would say now of a waiting bundle that changes the validators. */
enum outcome change_judge(const struct payloads *payloads, const struct hash *bundle,
                          struct members *ret_next);
/* Proposes the change that waits, if one does that may be made now. */
bool change_build(struct payloads *payloads, const struct action *action);

#endif
