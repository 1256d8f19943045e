/* What each part of the node is given. A part reaches nothing else. */
#include "services/consensus/node.h"

static void connect_driver(struct node *node, struct driver *driver)
{
    driver->roster = &node->roster;
}

static void connect_statements(struct node *node, struct statements *statements)
{
    statements->env = node->env;
    statements->signer = node->signer;
}

static void connect_peers(struct node *node, struct peers *peers)
{
    peers->metrics = node->env->metrics;
    peers->roster = &node->roster;
    peers->driver = &node->driver;
}

static void connect_outbox(struct node *node, struct outbox *outbox)
{
    outbox->roster = &node->roster;
    outbox->driver = &node->driver;
    outbox->mempool = node->mempool;
    outbox->peers = &node->peers;
}

static void connect_server(struct node *node, struct server *server)
{
    server->driver = &node->driver;
    server->mempool = node->mempool;
    server->pool = &node->pool;
    server->peers = &node->peers;
}

static bool is_void(void *context, const struct hash *proposal)
{
    const struct node *node = context;

    return authority_is_void(replica_authority_now(node->replica), proposal);
}

static void connect_ignored(struct node *node, struct ignored *ignored)
{
    ignored->env = node->env;
    ignored->roster = &node->roster;
    ignored->driver = &node->driver;
    ignored->peers = &node->peers;
    ignored->is_void = is_void;
    ignored->context = node;
}

static void connect_misbehaviour(struct node *node, struct misbehaviour *misbehaviour)
{
    misbehaviour->metrics = node->env->metrics;
    misbehaviour->roster = &node->roster;
    misbehaviour->driver = &node->driver;
    misbehaviour->pool = &node->pool;
    misbehaviour->peers = &node->peers;
}

static void connect_verifier(struct node *node, struct verifier *verifier)
{
    verifier->roster = &node->roster;
    verifier->driver = &node->driver;
    verifier->peers = &node->peers;
    verifier->misbehaviour = &node->misbehaviour;
}

static void connect_persister(struct node *node, struct persister *persister)
{
    persister->env = node->env;
    persister->roster = &node->roster;
    persister->driver = &node->driver;
    persister->mempool = node->mempool;
    persister->pool = &node->pool;
    persister->signer = node->signer;
    persister->log = &node->log;
    persister->statements = &node->statements;
    persister->peers = &node->peers;
}

static void connect_committer(struct node *node, struct committer *committer)
{
    committer->metrics = node->env->metrics;
    committer->roster = &node->roster;
    committer->driver = &node->driver;
    committer->replica = node->replica;
    committer->mempool = node->mempool;
    committer->pool = &node->pool;
    committer->log = &node->log;
    committer->peers = &node->peers;
    committer->persister = &node->persister;
}

static void connect_clients(struct node *node, struct clients *clients)
{
    clients->env = node->env;
    clients->roster = &node->roster;
    clients->driver = &node->driver;
    clients->replica = node->replica;
    clients->mempool = node->mempool;
    clients->verify_pool = node->verify_pool;
    clients->log = &node->log;
    clients->outbox = &node->outbox;
    clients->statements = &node->statements;
}

static void connect_payloads(struct node *node, struct payloads *payloads)
{
    payloads->env = node->env;
    payloads->roster = &node->roster;
    payloads->driver = &node->driver;
    payloads->replica = node->replica;
    payloads->mempool = node->mempool;
    payloads->verify_pool = node->verify_pool;
    payloads->pool = &node->pool;
    payloads->log = &node->log;
    payloads->peers = &node->peers;
    payloads->misbehaviour = &node->misbehaviour;
    payloads->committer = &node->committer;
    payloads->clients = &node->clients;
}

static void connect_reads(struct node *node, struct reads *reads)
{
    reads->env = node->env;
    reads->roster = &node->roster;
    reads->driver = &node->driver;
    reads->replica = node->replica;
    reads->mempool = node->mempool;
    reads->log = &node->log;
    reads->peers = &node->peers;
    reads->clients = &node->clients;
    reads->statements = &node->statements;
}

static void connect_epochs(struct node *node, struct epochs *epochs)
{
    epochs->env = node->env;
    epochs->roster = &node->roster;
    epochs->driver = &node->driver;
    epochs->replica = node->replica;
    epochs->statements = &node->statements;
    epochs->peers = &node->peers;
    epochs->outbox = &node->outbox;
    epochs->clients = &node->clients;
}

static void connect_states(struct node *node, struct states *states)
{
    states->env = node->env;
    states->roster = &node->roster;
    states->driver = &node->driver;
    states->replica = node->replica;
    states->log = &node->log;
    states->statements = &node->statements;
    states->peers = &node->peers;
    states->epochs = &node->epochs;
}

static void connect_pruner(struct node *node, struct pruner *pruner)
{
    pruner->env = node->env;
    pruner->roster = &node->roster;
    pruner->driver = &node->driver;
    pruner->replica = node->replica;
    pruner->log = &node->log;
    pruner->peers = &node->peers;
    pruner->states = &node->states;
}

static void connect_state_server(struct node *node, struct state_server *server)
{
    server->driver = &node->driver;
    server->peers = &node->peers;
    server->server = &node->server;
    server->epochs = &node->epochs;
    server->states = &node->states;
}

static void connect_state_intake(struct node *node, struct state_intake *intake)
{
    intake->env = node->env;
    intake->roster = &node->roster;
    intake->driver = &node->driver;
    intake->peers = &node->peers;
    intake->epochs = &node->epochs;
    intake->states = &node->states;
    intake->pruner = &node->pruner;
    intake->strikes = &node->sync.strikes;
}

static void connect_sync(struct node *node, struct syncer *sync)
{
    sync->env = node->env;
    sync->roster = &node->roster;
    sync->driver = &node->driver;
    sync->log = &node->log;
    sync->peers = &node->peers;
    sync->verifier = &node->verifier;
    sync->committer = &node->committer;
    sync->clients = &node->clients;
    sync->epochs = &node->epochs;
    sync->intake = &node->state_intake;
}

static void connect_status(struct node *node, struct status *status)
{
    status->env = node->env;
    status->roster = &node->roster;
    status->driver = &node->driver;
    status->replica = node->replica;
    status->mempool = node->mempool;
    status->pool = &node->pool;
    status->signer = node->signer;
    status->log = &node->log;
    status->peers = &node->peers;
    status->ignored = &node->ignored;
    status->persister = &node->persister;
    status->clients = &node->clients;
    status->epochs = &node->epochs;
    status->states = &node->states;
    status->pruner = &node->pruner;
    status->sync = &node->sync;
}

static void connect_inviter(struct node *node, struct inviter *inviter)
{
    inviter->env = node->env;
    inviter->roster = &node->roster;
    inviter->driver = &node->driver;
    inviter->replica = node->replica;
    inviter->status = &node->status;
}

void parts_connect(struct node *node)
{
    connect_driver(node, &node->driver);
    connect_statements(node, &node->statements);
    connect_peers(node, &node->peers);
    connect_outbox(node, &node->outbox);
    connect_server(node, &node->server);
    connect_ignored(node, &node->ignored);
    connect_misbehaviour(node, &node->misbehaviour);
    connect_verifier(node, &node->verifier);
    connect_persister(node, &node->persister);
    connect_committer(node, &node->committer);
    connect_clients(node, &node->clients);
    connect_payloads(node, &node->payloads);
    connect_reads(node, &node->reads);
    node->streams.reads = &node->reads;
    node->relay.reads = &node->reads;
    connect_epochs(node, &node->epochs);
    connect_states(node, &node->states);
    connect_pruner(node, &node->pruner);
    node->history_server.server = &node->server;
    connect_state_server(node, &node->state_server);
    connect_state_intake(node, &node->state_intake);
    connect_sync(node, &node->sync);
    connect_status(node, &node->status);
    connect_inviter(node, &node->inviter);
}

void parts_connect_store(struct node *node)
{
    node->server.store = node->store;
    node->persister.store = node->store;
    node->committer.store = node->store;
    node->clients.store = node->store;
    node->reads.store = node->store;
    node->epochs.store = node->store;
    node->states.store = node->store;
    node->pruner.store = node->store;
    node->state_intake.store = node->store;
    node->sync.store = node->store;
    node->status.store = node->store;
}
