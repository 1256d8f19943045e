/* Builds this service from settings, keys and genesis. */
#include "services/anti-entropy/anti_entropy.h"

#include <poll.h>
#include <signal.h>
#include <sodium.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/crash_count.h"
#include "common/pure/base/must.h"
#include "common/pure/ledger/replay.h"
#include "common/pure/governance/rules.h"

static enum apm_err say(enum apm_err err, const struct error_detail *detail)
{
    LOG_ERROR("start_failed", F_STR("error", apm_err_name(err)), F_STR("detail", detail->text));
    return err;
}

/* ---- what the store tells ---- */

static void on_feed(void *context, const struct stored_feed *row)
{
    struct anti_entropy *entropy = context;
    struct span self = log_text(feed_roster_name_of(&entropy->roster, entropy->roster.self));
    /* nullptr: it stays in the database, unused. */
    const struct feed *feed = feeds_load(&entropy->replicator.exchange.feeds, row, self);

    if (feed == nullptr || !feed->is_own)
        return;
    const struct hlc last = {feed_hlc_ms(row->edge.hlc_max), row->edge.hlc_max & HLC_COUNTER_MAX};
    if (hlc_cmp(last, entropy->replicator.clock) > 0)
        entropy->replicator.clock = last;
}

static void on_loaded(void *context)
{
    struct anti_entropy *entropy = context;

    uint64_t n_records = 0;
    for (uint32_t i = 0; i < entropy->replicator.exchange.feeds.n; i++) {
        replicator_tell_feed(&entropy->replicator, entropy->replicator.exchange.feeds.by_id[i]);
        n_records += entropy->replicator.exchange.feeds.by_id[i]->durable.size;
    }
    LOG_INFO("loaded", F_U64("feeds", entropy->replicator.exchange.feeds.n),
             F_U64("records", n_records));
}

static void on_store_failed(void *context, enum apm_err err, const char *detail)
{
    struct anti_entropy *entropy = context;

    LOG_ERROR("database", F_ERR(err), F_STR("detail", detail));
    service_fail(entropy->env, err);
}

/* ---- keys, network ---- */

static enum apm_err read_keys(struct anti_entropy *entropy, struct curve_pair *ret_curve,
                              struct error_detail *detail)
{
    const char *key_file = conf_str(entropy->env->conf, SETTING_key_file);
    struct membership *members = &entropy->roster.members.members;
    char path[1100];

    if (!keygen_sibling(key_file, "feed.pem", path, sizeof(path)))
        return explain(detail, APM_ERR_CONFIG, "key_file: must be a path that ends in .pem");
    enum apm_err err = keyfile_read_sign(path, &entropy->roster.feed_key, detail);
    if (err != APM_OK)
        return err;
    for (entropy->roster.self = 0; entropy->roster.self < members->n; entropy->roster.self++)
        if (key_eq(&members->cards[entropy->roster.self].feed,
                   &entropy->roster.feed_key.public_key))
            break;
    if (entropy->roster.self == members->n) {
        /* Not yet a validator, or not any more. */
        entropy->roster.self = VALIDATORS_MAX - 1;
        if (!keygen_sibling(key_file, "card.json", path, sizeof(path)))
            return explain(detail, APM_ERR_CONFIG, "key_file: too long");
        err = card_read(path, &members->cards[entropy->roster.self], detail);
        if (err != APM_OK)
            return err;
    }
    if (!keygen_sibling(key_file, "anti-entropy.pem", path, sizeof(path)))
        return explain(detail, APM_ERR_CONFIG, "key_file: too long");
    return keyfile_read_curve(path, ret_curve, detail);
}

static uint32_t list_peers(const struct anti_entropy *entropy, struct bus_peer *peers)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < entropy->roster.members.members.n; i++) {
        const struct card *card = &entropy->roster.members.members.cards[i];
        if (i == entropy->roster.self)
            continue;
        peers[n].index = i;
        memcpy(peers[n].address, card->address, sizeof(card->address));
        peers[n].port = card->services[CARD_ANTI_ENTROPY].port;
        peers[n].curve = card->services[CARD_ANTI_ENTROPY].curve;
        n++;
    }
    return n;
}

static enum apm_err open_network(struct anti_entropy *entropy, struct curve_pair *curve,
                                 struct error_detail *detail)
{
    struct bus_peer *peers = mem_new(VALIDATORS_MAX, sizeof(*peers));
    struct bus_config bus = {
        .context = entropy->env->zmq,
        .service = "anti-entropy",
        .curve = *curve,
        .address = conf_listen(entropy->env->conf),
        .port = (uint16_t)conf_u64(entropy->env->conf, SETTING_anti_entropy_port),
        .peers = peers,
        .n_peers = list_peers(entropy, peers),
    };

    enum apm_err err = zap_new(entropy->env->zmq, &entropy->peers.zap);
    bus.zap = entropy->peers.zap;
    entropy->peers.ports = port_watch_new(PORT_ANTI_ENTROPY, curve);
    if (err == APM_OK)
        err = bus_new(&bus, &entropy->peers.bus, detail);
    curve_pair_wipe(&bus.curve);
    free(peers);
    return err;
}

/* ---- start ---- */

static struct exchange_config configure_exchange(const struct anti_entropy *entropy)
{
    const struct membership *members = &entropy->roster.members.members;
    struct exchange_config config = {
        .chain = entropy->roster.genesis->chain,
        .epoch = members->set.epoch,
        .self = entropy->roster.self,
        .n = members->n,
        .ever = &members->ever,
        .has_reports = members->set.rules >= RULES_REPORTS,
    };

    randombytes_buf(&config.seed, sizeof(config.seed));
    for (uint32_t i = 0; i < members->n; i++)
        config.authors[i] =
            (struct exchange_author){log_text(members->cards[i].id), members->cards[i].feed};
    return config;
}

static void init_exchange(struct anti_entropy *entropy)
{
    const struct exchange_config config = configure_exchange(entropy);

    exchange_init(&entropy->replicator.exchange, &config);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        entropy->replicator.servings[i] = (struct serving_peer){&entropy->replicator, i};
}

static void name_validators(struct anti_entropy *entropy)
{
    const char *names[VALIDATORS_MAX];

    for (uint32_t i = 0; i < entropy->roster.members.members.n; i++)
        names[i] = entropy->roster.members.members.cards[i].id;
    metrics_name_series(entropy->env->metrics, names, entropy->roster.members.members.n);
}

/* `kernel`, the namespaces in which genesis grants rights, and those made since, as execution has
 * them. */
static void name_ledgers(struct anti_entropy *entropy)
{
    const struct genesis *genesis = entropy->roster.genesis;
    struct span *spaces = mem_new(GENESIS_ACTORS_MAX, sizeof(*spaces));

    for (uint32_t i = 0; i < genesis->n_actors; i++)
        spaces[i] = log_text(genesis->actors[i].space);
    entropy->roster.ledgers = mem_new(1, sizeof(*entropy->roster.ledgers));
    MUST(ledger_start(entropy->roster.ledgers, spaces, genesis->n_actors));
    free(spaces);
    for (uint32_t i = 0; i < entropy->roster.members.members.n_spaces; i++) {
        const struct made_space *made = &entropy->roster.members.members.spaces[i];
        struct ledger_head *head = ledger_head_of(entropy->roster.ledgers, log_text(made->name));
        if (head != nullptr)
            head->made_at = made->height;
    }
}

static void open_store(struct anti_entropy *entropy)
{
    struct store_config config = {
        .conninfo = conf_str(entropy->env->conf, SETTING_database),
        .node = entropy->env->node,
        .chain = entropy->roster.genesis->chain,
        .loop = entropy->env->loop,
    };
    const struct store_events events = {entropy, on_feed, on_loaded, on_store_failed};

    randombytes_buf(&config.seed, sizeof(config.seed));
    randombytes_buf(&config.leap, sizeof(config.leap));
    entropy->store = feed_store_new(&config, &events);
}

static enum apm_err start_parts(struct anti_entropy *entropy)
{
    const struct service_env *env = entropy->env;

    entropy->channel = channel_new();
    if (entropy->channel != nullptr)
        entropy->worker =
            worker_thread_start(entropy->channel, conf_str(env->conf, SETTING_database), env->node);
    if (entropy->worker == nullptr)
        return APM_ERR_NO_DESCRIPTORS;
    entropy->peers.frame = mem_new(1, FRAME_BYTES_MAX);
    init_exchange(entropy);
    name_validators(entropy);
    name_ledgers(entropy);
    open_store(entropy);
    anti_entropy_wire(entropy);
    conflict_tally_recall(&entropy->conflicts);
    bus_attach(entropy->peers.bus, env->loop, (struct loop_fn){peer_on_bus, entropy});
    enum apm_err err = block_fetcher_start(&entropy->fetcher);
    if (err == APM_OK)
        err = registry_relay_start(&entropy->relay);
    return err == APM_OK ? worker_link_start(&entropy->link) : err;
}

enum apm_err anti_entropy_start(void *state, struct service_env *env)
{
    struct anti_entropy *entropy = state;
    struct curve_pair curve = {.secret = {0}};
    struct error_detail detail = {""};

    entropy->env = env;
    enum apm_err err =
        genesis_read(conf_str(env->conf, SETTING_genesis), &entropy->roster.genesis, &detail);
    if (err == APM_OK)
        membership_follow(env->run_dir, entropy->roster.genesis, &entropy->roster.members);
    if (err == APM_OK)
        err = read_keys(entropy, &curve, &detail);
    if (err == APM_OK)
        err = open_network(entropy, &curve, &detail);
    curve_pair_wipe(&curve);
    if (err == APM_OK)
        err = start_parts(entropy);
    return err == APM_OK ? APM_OK : say(err, &detail);
}

/* ---- other validators ---- */

static bool is_alike(const struct card *a, const struct card *b)
{
    return memcmp(&a->signature, &b->signature, sizeof(a->signature)) == 0;
}

/* What is kept by the validators' numbers stays right if only the last ones come or go. This node's
 * own card, keys and ledgers are those of the start. */
static bool may_go_on(const struct anti_entropy *entropy, const struct membership *next)
{
    const struct membership *now = &entropy->roster.members.members;
    uint32_t n = now->n < next->n ? now->n : next->n;

    if (entropy->roster.self >= n || next->n_spaces != now->n_spaces ||
        !is_alike(&now->cards[entropy->roster.self], &next->cards[entropy->roster.self]))
        return false;
    for (uint32_t i = 0; i < n; i++)
        if (strcmp(now->cards[i].id, next->cards[i].id) != 0)
            return false;
    return true;
}

void anti_entropy_follow(struct anti_entropy *entropy)
{
    struct membership_view *next = mem_new(1, sizeof(*next));
    struct bus_peer *peers = mem_new(VALIDATORS_MAX, sizeof(*peers));
    struct error_detail detail = {""};

    membership_follow(entropy->env->run_dir, entropy->roster.genesis, next);
    bool may = may_go_on(entropy, &next->members);
    if (may) {
        entropy->roster.members = *next;
        const struct exchange_config config = configure_exchange(entropy);
        exchange_follow(&entropy->replicator.exchange, &config);
        sources_follow(&entropy->fetcher.run.fetch.sources, config.n);
        name_validators(entropy);
        may =
            bus_set_peers(entropy->peers.bus, peers, list_peers(entropy, peers), &detail) == APM_OK;
    }
    LOG_INFO("validators_changed", F_U64("epoch", next->members.set.epoch),
             F_STR("meaning", may ? "following them" : "starting anew to follow them"));
    if (!may) {
        crash_count_note(entropy->env->run_dir, "anti-entropy", RUN_PLANNED);
        (void)raise(SIGTERM);
    }
    free(peers);
    free(next);
}
