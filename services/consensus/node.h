/*
 * node - one validator: all its parts, and the wiring between them.
 *
 * Only the files at the top of services/consensus and the handlers in handlers/ include this. Every
 * other folder owns its struct, is given what it needs by parts.c, and calls only folders below it
 * (scripts/layers). One thread runs all of it; the verifier threads only hand over results.
 */
#ifndef APM2_NODE_H
#define APM2_NODE_H

#include "common/platform/net/endpoint.h"
#include "common/pure/base/bucket.h"
#include "services/consensus/catchup/state_server.h"
#include "services/consensus/catchup/sync.h"
#include "services/consensus/clients/clients.h"
#include "services/consensus/commit/committer.h"
#include "services/consensus/commit/persist.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/epochs/epochs.h"
#include "services/consensus/evidence/misbehaviour.h"
#include "services/consensus/invitations/inviting.h"
#include "services/consensus/payload/payload.h"
#include "services/consensus/peers/ignored.h"
#include "services/consensus/peers/outbox.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/peers/serve.h"
#include "services/consensus/pruning/history_server.h"
#include "services/consensus/pruning/pruner.h"
#include "services/consensus/query/query.h"
#include "services/consensus/reads/reads.h"
#include "services/consensus/replica/replica_host.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/signer/statements.h"
#include "services/consensus/states/state_loader.h"
#include "services/consensus/status/status.h"
#include "services/consensus/streams/streams.h"
#include "services/consensus/verify/verify.h"
#include "services/consensus/relay/relay.h"

/* All askers share this rate of large questions. */
#define LARGE_QUESTIONS_BYTES_PER_S (2u * MIB)

/* What start.c has read from the store so far. */
struct loaded {
    struct safety_record *record; /* nullptr: none */
    struct state_loader *states;  /* nullptr once the state is chosen */
    uint64_t unsure_height;       /* of the loaded state, if no quorum has certified it; else 0 */
    uint64_t shown_ms;            /* when the progress was last logged */
    struct tip tip;
    uint8_t *config; /* the tip's proposal, if it changes the validators */
    size_t config_size;
    uint8_t *proof;
    size_t proof_size;
    bool is_failed;
};

struct node {
    struct service_env *env;
    struct genesis *genesis;
    struct zap *zap;
    struct greeter *greeter; /* nullptr: none */
    struct endpoint greeting_at;
    uint64_t greet_again_ms; /* while another program has the port */
    struct signer_hello *hello;
    struct loaded loaded;
    struct bucket large_questions; /* in bytes */
    uint64_t drain_started_ms;

    /* The parts, lowest layer first. */
    struct roster roster;
    struct driver driver;
    struct replica_host replica_host;
    struct replica *replica; /* the host's */
    struct mempool *mempool;
    struct verify_pool *verify_pool;
    uint64_t bulk_paid_us, bulk_due_ms; /* see client_frames_admit_bulk; 0: nothing is due */
    struct block_pool pool;
    struct store *store;
    struct signer *signer;
    struct statements statements;
    struct peers peers;
    struct outbox outbox;
    struct server server;
    struct ignored ignored;
    struct misbehaviour misbehaviour;
    struct verifier verifier;
    struct commit_log log;
    struct persister persister;
    struct committer committer;
    struct clients clients;
    struct payloads payloads;
    struct reads reads;
    struct streams streams;
    struct epochs epochs;
    struct states states;
    struct pruner pruner;
    struct history_server history_server;
    struct state_server state_server;
    struct state_intake state_intake;
    struct syncer sync;
    struct status status;
    struct inviter inviter;
    struct relay relay;
};

/* setup.c and node.c: what the frame calls. */
enum apm_err node_prefork(void *state, struct service_env *env);
enum apm_err node_start(void *state, struct service_env *env);
void node_turn(void *state, uint64_t now_ms);
uint64_t node_deadline_ms(void *state);
bool node_drain(void *state);
void node_stop(void *state);
void node_reload(void *state);
void node_child_exited(void *state);
void node_health(void *state, struct health *health);
/* The replica's settings, which a new replica needs again. */
void node_configure_replica(struct node *node);
/* Timers and limits from the settings, again after a reload. */
/* Takes the greeting port once the program that had it is gone. */
void node_greet_again(struct node *node, uint64_t now_ms);
void node_configure(struct node *node);
/* The roster has the validators of a new epoch: tells the parts that count by their places. */
void node_begin_epoch(struct node *node);

/* parts.c: gives each part what it borrows. The store is made last, so it follows later. */
void parts_connect(struct node *node);
void parts_connect_store(struct node *node);

/* mempool_settings.c: the limits of the mempool; set again after a reload and in each epoch. */
struct mempool_limits mempool_settings(const struct node *node);
void node_share_mempool(struct node *node);

/* start.c: from the stored rows to a running core. */
void start_load(struct node *node);

/* act.c: the driver's events; `context` is the node. */
void act_on_input(void *context, const struct input *input);
void act_on_actions(void *context, const struct actions *actions);

/* ---- handlers/ ---- */

/* For the loop and the admin socket; `arg` and `state` are the node. */
bool peer_frames_on_bus(void *arg, short revents);
bool client_frames_on_listener(void *arg, short revents);
bool client_frames_on_verified(void *arg, short revents);
/* Admits bundles of signers that send much. They get half of the node's time at most. */
void client_frames_admit_bulk(struct node *node);
/* Asks the validators on behalf of the changes that wait (roll_call.h). */
void client_frames_call_rolls(struct node *node, uint64_t now_ms);
/* Handles the requests again that waited until the node is current (clients/recheck.h). */
void client_frames_recheck(struct node *node, uint64_t now_ms);
void client_frames_on_admin(void *state, struct span from, struct span frame);

/* One on_<name>() per row of CONSENSUS_MESSAGES; a missing one does not link. `frame` is
 * the whole message as received; `message` borrows from it. */
#define NODE_HANDLER(id, name)                                                                     \
    void on_##name(struct node *node, uint32_t from, const struct wire_##name *message,            \
                   struct span frame);
CONSENSUS_MESSAGES(NODE_HANDLER)
#undef NODE_HANDLER

/* queries.c. Answers a query whose handler in schemas/queries.def is NOW. */
enum apm_err node_answer(struct node *node, enum query_id id, struct query_args *args,
                         struct buf *ret_body);
extern const struct admin_query node_queries[];

#endif
