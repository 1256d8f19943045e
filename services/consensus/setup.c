/* Builds a validator from settings, keys and genesis. */
#include "services/consensus/node.h"

#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/keys/kernel_schema.h"
#include "common/platform/keys/keygen.h"
#include "common/platform/ledger/backup/ledger_import.h"
#include "common/platform/ledger/file/ledger_modes.h"
#include "common/platform/net/greeting.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/store/journal.h"

/* ---- what the store tells ---- */

static void on_persisted(void *context, uint64_t token)
{
    struct node *node = context;

    persist_on_stored(&node->persister, token);
}

static void on_rows(void *context, uint64_t height)
{
    struct node *node = context;

    commit_on_rows(&node->committer, height);
}

static void on_store_failed(void *context, enum apm_err err, const char *detail)
{
    struct node *node = context;

    LOG_ERROR("database", F_ERR(err), F_STR("detail", detail));
    storage_note_database_end(&node->status);
    service_fail(node->env, err);
}

/* ---- start ---- */

static enum apm_err say(enum apm_err err, const struct error_detail *detail)
{
    LOG_ERROR("start_failed", F_STR("error", apm_err_name(err)), F_STR("detail", detail->text));
    return err;
}

static bool sibling(const char *key_file, const char *suffix, char path[1100])
{
    return keygen_sibling(key_file, suffix, path, 1100);
}

enum apm_err node_prefork(void *state, struct service_env *env)
{
    struct node *node = state;
    struct error_detail detail = {""};
    const char *key_file = conf_str(env->conf, SETTING_key_file);
    char safety_path[1100];

    node->env = env;
    enum apm_err err = genesis_read(conf_str(env->conf, SETTING_genesis), &node->genesis, &detail);
    if (err == APM_OK)
        err = kernel_schema_check(node->genesis, &detail);
    if (err != APM_OK)
        return say(err, &detail);
    if (!sibling(key_file, "safety", safety_path))
        return say(explain(&detail, APM_ERR_CONFIG, "key_file: must be a path that ends in .pem"),
                   &detail);
    err = keygen_resume(key_file, &detail);
    if (err != APM_OK)
        return say(err, &detail);
    node->hello = mem_new(1, sizeof(*node->hello));
    struct signer_config config = {key_file, safety_path, node->genesis->chain,
                                   conf_str(env->conf, SETTING_signer)};
    err = signer_start(&config, &node->signer, node->hello, &detail);
    if (err != APM_OK && err != APM_ERR_KEY_FILE && err != APM_ERR_FENCED)
        storage_note_signer_end(env, err == APM_ERR_TIMED_OUT, detail.text);
    if (err != APM_OK)
        return say(err, &detail);
    const struct roster_config roster = {node->genesis, node->hello->key, key_file, env->run_dir};
    return roster_open(&node->roster, &roster, &detail) ? APM_OK : say(APM_ERR_CONFIG, &detail);
}

static enum apm_err read_curve(const struct node *node, struct curve_pair *ret_pair,
                               struct error_detail *detail)
{
    char path[1100];
    const char *key_file = conf_str(node->env->conf, SETTING_key_file);

    if (!sibling(key_file, "consensus.pem", path))
        return explain(detail, APM_ERR_CONFIG, "%s: does not end in .pem", key_file);
    return keyfile_read_curve(path, ret_pair, detail);
}

static enum apm_err open_network(struct node *node, struct error_detail *detail)
{
    const struct conf *conf = node->env->conf;
    struct bus_peer *peers = mem_new(VALIDATORS_MAX, sizeof(*peers));
    struct curve_pair pair;

    enum apm_err err = read_curve(node, &pair, detail);
    if (err == APM_OK)
        err = zap_new(node->env->zmq, &node->zap);
    struct bus_config bus = {
        .context = node->env->zmq,
        .zap = node->zap,
        .service = "consensus",
        .curve = pair,
        .address = conf_listen(conf),
        .port = (uint16_t)conf_u64(conf, SETTING_port),
        .peers = peers,
        .n_peers = epoch_roster_peers(&node->epochs, peers),
    };
    struct client_listener_config listener = {
        .context = node->env->zmq,
        .zap = node->zap,
        .service = "consensus",
        .curve = pair,
        .address = bus.address,
        .port = (uint16_t)conf_u64(conf, SETTING_client_port),
    };
    if (err == APM_OK)
        err = peers_start(&node->peers, &bus, detail);
    if (err == APM_OK)
        err = clients_start(&node->clients, &listener, detail);
    curve_pair_wipe(&pair);
    curve_pair_wipe(&bus.curve);
    curve_pair_wipe(&listener.curve);
    free(peers);
    return err;
}

static struct slot_seed random_seed(void)
{
    struct slot_seed seed;

    randombytes_buf(&seed, sizeof(seed));
    return seed;
}

static void configure_core(struct node *node)
{
    const struct conf *conf = node->env->conf;
    struct core_config config = node->driver.config;

    config.set = node->roster.genesis->set;
    config.rules_known = rules_known;
    if (replica_height(node->replica) == 0) /* not at a reload */
        config.genesis_root = replica_state_root(node->replica);
    config.round_timeout_ms = conf_ms(conf, SETTING_round_timeout);
    config.heartbeat_ms = conf_ms(conf, SETTING_heartbeat);
    config.stall_timeout_ms = conf_ms(conf, SETTING_stall_timeout);
    config.backoff_max_ms = conf_ms(conf, SETTING_backoff_max);
    config.time_ahead_max_ms = node->roster.genesis->parameters.time_ahead_max_ms;
    config.time_behind_max_ms = node->roster.genesis->parameters.time_behind_max_ms;
    driver_configure(&node->driver, &config);
    node->driver.clock.wait_max_ms = conf_ms(conf, SETTING_clock_step_wait);
}

static uint64_t random_u64(void)
{
    uint64_t value;

    randombytes_buf(&value, sizeof(value));
    return value;
}

void node_configure_replica(struct node *node)
{
    replica_set_ledger_share(node->replica, conf_bytes(node->env->conf, SETTING_ledger_per_actor));
    replica_set_state_interval(node->replica, conf_u64(node->env->conf, SETTING_state_interval));
}

void node_configure(struct node *node)
{
    configure_core(node);
    node_configure_replica(node);
    node_share_mempool(node);
    clients_configure(&node->clients);
}

static void start_parts(struct node *node)
{
    struct mempool_limits limits = mempool_settings(node);
    struct slot_seed seed = random_seed();

    node->mempool = mempool_new(&limits, replica_debts(node->replica), &seed);
    parts_connect(node);
    epoch_roster_start(&node->epochs);
    node->large_questions = bucket_full(LARGE_QUESTIONS_BYTES_PER_S, 0);
    commit_log_init(&node->log);
    outbox_start(&node->outbox);
    reads_start(&node->reads);
    streams_start(&node->streams);
    pruner_reload(&node->pruner);
}

constexpr unsigned GREET_AGAIN_MS = 2000;

/* 0 or errno. */
static int open_greeter(struct node *node)
{
    const struct card *card = &node->roster.card;
    const struct greeting greeting = {node->roster.genesis->chain,
                                      card->services[CARD_CONSENSUS].curve, card->client_port};
    int why = greeter_new(node->env->loop, &node->greeting_at, &greeting, &node->greeter);

    node->status.is_greeting_taken = why == EADDRINUSE;
    return why;
}

/* Only clients that lost track of all validators need it, so the node runs without it, too. */
static void greet(struct node *node)
{
    uint64_t port = conf_u64(node->env->conf, SETTING_greeting_port);

    if (port == 0 || !endpoint_find(conf_listen(node->env->conf), port, &node->greeting_at))
        return;
    int why = open_greeter(node);
    if (why != 0)
        LOG_WARN("no_greeting", F_U64("port", port), F_STR("detail", strerror(why)),
                 F_STR("next", "set greeting_port to a free port, or to 0"));
}

void node_greet_again(struct node *node, uint64_t now_ms)
{
    if (!node->status.is_greeting_taken || now_ms < node->greet_again_ms)
        return;
    node->greet_again_ms = now_ms + GREET_AGAIN_MS;
    (void)open_greeter(node);
}

static void attach(struct node *node)
{
    struct loop *loop = node->env->loop;

    bus_attach(node->peers.bus, loop, (struct loop_fn){peer_frames_on_bus, node});
    client_listener_attach(node->clients.listener, loop,
                           (struct loop_fn){client_frames_on_listener, node});
    loop_add_fd(loop, signer_fd(node->signer), POLLIN,
                (struct loop_fn){persist_on_signer, &node->persister});
    loop_add_fd(loop, verify_pool_fd(node->verify_pool), POLLIN,
                (struct loop_fn){client_frames_on_verified, node});
}

static void log_journal(const char *path, const struct journal_report *report,
                        const struct journal_owner *owner)
{
    bool is_same_chain = hash_eq(&report->other.chain, &owner->chain);

    switch (report->finding) {
    case JOURNAL_INTACT:
        break;
    case JOURNAL_DAMAGED:
        LOG_WARN("journal_damaged", F_STR("path", path),
                 F_STR("meaning", "its intact entries are used, and the rest comes from the "
                                  "database and the other nodes; check the disk"));
        break;
    case JOURNAL_UNREADABLE:
        LOG_WARN("journal_unreadable", F_STR("path", path),
                 F_STR("meaning", "it holds no entry of this node: it is destroyed, no journal, or "
                                  "another node's journal of version 0.1"));
        break;
    case JOURNAL_FOREIGN:
        LOG_WARN("journal_foreign", F_STR("path", path), F_STR("owner", report->other.node),
                 F_HASH("chain", &report->other.chain),
                 F_STR("meaning", is_same_chain ? "it belongs to another node of this cluster"
                                                : "it belongs to a node of another cluster"));
        break;
    }
    if (report->aside[0] != 0)
        LOG_WARN("journal_set_aside", F_STR("kept_as", report->aside),
                 F_STR("meaning", "the file is kept unchanged, and the node writes a new journal"));
    if (report->barrier.text[0] != 0)
        LOG_WARN("no_journal", F_STR("path", path), F_STR("detail", report->barrier.text),
                 F_STR("meaning", "the file stays as it is and its readable entries are used; "
                                  "votes wait for the database, which takes longer"));
}

/* Without one the node works as well, though its votes wait for the database. */
static enum apm_err open_journal(const struct node *node, struct journal **ret_journal,
                                 struct error_detail *detail)
{
    char path[1100];

    (void)snprintf(path, sizeof(path), "%s/consensus.journal",
                   conf_str(node->env->conf, SETTING_data_dir));
    const struct journal_owner owner = journal_owner(&node->roster.genesis->chain, node->env->node);
    if (access(path, F_OK) != 0)
        LOG_INFO("journal_is_new", F_STR("path", path),
                 F_STR("meaning", "normal at the first start; else the newest blocks come from the "
                                  "other nodes"));
    else
        LOG_INFO("journal_opening", F_STR("path", path),
                 F_STR("meaning", "if no line follows, its disk does not answer"));
    enum apm_err err = journal_open(path, &owner, ret_journal, detail);
    if (err == APM_OK)
        log_journal(path, journal_report(*ret_journal), &owner);
    if (err == APM_OK || err == APM_ERR_FENCED)
        return err;
    LOG_WARN("no_journal", F_STR("detail", detail->text),
             F_STR("meaning", "votes wait for the database, which takes longer"));
    return APM_OK;
}

static void close_backups(const struct conf *conf)
{
    char *arrival = mem_printf("%s/" LEDGER_FILE_NAME, conf_str(conf, SETTING_data_dir));

    ledger_modes_mend(&(struct ledger_places){.backup = conf_str(conf, SETTING_backup),
                                              .arrival = arrival,
                                              .archive = conf_str(conf, SETTING_ledger_archive)});
    free(arrival);
}

enum apm_err node_start(void *state, struct service_env *env)
{
    struct node *node = state;
    const struct conf *conf = env->conf;
    struct error_detail detail = {""};

    node->env = env;
    close_backups(conf);
    enum apm_err err = replica_host_open(&node->replica_host, node->roster.genesis,
                                         conf_bytes(conf, SETTING_ledger_per_actor), &detail);
    node->replica = node->replica_host.replica;
    if (err != APM_OK)
        return say(err, &detail);
    struct verify_pool_config pool = {
        .chain = node->roster.genesis->chain,
        .limits = genesis_bundle_limits(node->roster.genesis),
        .n_threads = (uint32_t)conf_u64(conf, SETTING_verify_threads),
        .jobs_max = MEMPOOL_BUNDLES_MAX,
        .bytes_max = MEMPOOL_BYTES_MAX / 2,
        .at_once_bytes_max = VERIFY_AT_ONCE_BYTES_MAX,
        .bulk_bytes = VERIFY_BULK_BYTES,
        .seed = random_seed(),
    };
    err = verify_pool_start(&pool, &node->verify_pool);
    start_parts(node);
    if (err == APM_OK)
        err = open_network(node, &detail);
    if (err == APM_OK)
        err = verify_start(&node->verifier);
    struct journal *journal = nullptr;
    if (err == APM_OK)
        err = misbehaviour_start(&node->misbehaviour, env);
    if (err == APM_OK)
        err = open_journal(node, &journal, &detail);
    if (err != APM_OK)
        return say(err, &detail);
    driver_start(&node->driver, &(struct driver_events){node, act_on_input, act_on_actions});
    configure_core(node);
    struct store_config store = {
        .conninfo = conf_str(conf, SETTING_database),
        .node = env->node,
        .chain = node->roster.genesis->chain,
        .timeout_ms = 10000,
        .seed = random_u64(),
        .journal = journal,
    };
    struct store_events events = {node, on_persisted, on_rows, on_store_failed};
    node->store = store_new(&store, &events);
    parts_connect_store(node);
    status_start(&node->status);
    gauges_name_validators(&node->status);
    store_attach(node->store, env->loop);
    attach(node);
    greet(node);
    err = inviting_start(&node->inviter);
    if (err == APM_OK)
        err = relay_start(&node->relay);
    if (err == APM_OK)
        start_load(node);
    return err;
}
