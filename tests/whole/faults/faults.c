#include <signal.h>

#include "tests/whole/checkers/history.h"
#include "tests/whole/database/server.h"
#include "tests/whole/etcd/gateways.h"
#include "tests/whole/faults/faults.h"
#include "tests/whole/faults/liars.h"
#include "tests/whole/faults/links.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/disk.h"

constexpr int64_t HOUR_US = INT64_C(3600) * 1000000;

struct strike {
    struct host *host;
    struct site *site; /* nullptr for the host of a client or a gateway */
    uint64_t until_us;
};

/* ---- processes ---- */

/* Of a node with two services, it may hit only one. */
static void signal_node(const struct site *site, int number)
{
    if (site->process != nullptr && site->anti_entropy != nullptr && one_in(2))
        process_signal(one_in(3) ? site->process : site->anti_entropy, number);
    else
        site_signal(site, number);
}

static void kill_node(const struct strike *strike)
{
    strike->site->down_until_us = strike->until_us;
    signal_node(strike->site, SIGKILL);
}

static void stop_node(const struct strike *strike)
{
    strike->site->down_until_us = strike->until_us;
    signal_node(strike->site, SIGTERM);
}

static void cut_power(const struct strike *strike)
{
    strike->site->down_until_us = strike->until_us;
    host_cut_power(strike->host);
}

void faults_cut_all_power(void)
{
    trace("all nodes lose their power");
    for (uint32_t i = 0; i < run.n_sites; i++)
        host_cut_power(run.sites[i].host);
}

static void cut_all_power(const struct strike *strike)
{
    faults_cut_all_power();
}

static void die_for_good(const struct strike *strike)
{
    strike->site->is_dead = true;
    host_cut_power(strike->host);
}

static void crash_at_write(const struct strike *strike)
{
    strike->host->disk->writes_until_crash = draw_scale(1, 256);
    strike->host->disk->crash_cuts_power = one_in(2);
}

static void crash_during_start(const struct strike *strike)
{
    signal_node(strike->site, SIGKILL);
    crash_at_write(strike);
}

static void freeze(const struct strike *strike)
{
    strike->host->frozen_until_us = most(strike->host->frozen_until_us, strike->until_us);
}

static void execute_slowly(const struct strike *strike)
{
    strike->host->executes_slowly_until_us = strike->until_us;
}

static void pause_calls(const struct strike *strike)
{
    run.pauses_calls_until_us = strike->until_us;
}

static void reload(const struct strike *strike)
{
    site_draw_settings(strike->site);
    site_signal(strike->site, SIGHUP);
}

/* ---- disks and databases ---- */

static void slow_disk(const struct strike *strike)
{
    strike->host->disk->slow_sync_us = draw_scale(20000, 3000000);
    strike->host->disk->slow_until_us = strike->until_us;
}

static void fill_disk(const struct strike *strike)
{
    strike->host->disk->full_until_us = strike->until_us;
}

/* This does not end by itself. It spares a node that has no reserve yet. */
static void fill_database(const struct strike *strike)
{
    struct server *server = server_of(strike->host);

    if (server_committed(server) != nullptr && server_reserved(server) > 0)
        server->room_bytes = server_reserved(server) + draw_scale(1, 65536);
}

static void lose_states(const struct strike *strike)
{
    disk_remove_all(strike->host->disk, "/data/states/");
    if (one_in(2))
        signal_node(strike->site, SIGKILL);
}

static void damage_states(const struct strike *strike)
{
    for (struct disk_name *name = strike->host->disk->names; name != nullptr; name = name->next)
        if (name->inode != nullptr && strstr(name->path, "/states/") != nullptr && one_in(2))
            MUST(inode_write(name->inode, draw(0, (uint32_t)name->inode->size), span_of("?", 1)));
    signal_node(strike->site, SIGKILL);
}

/* The keys and the safety file stay. */
static void lose_database(const struct strike *strike)
{
    cut_power(strike);
    server_wipe(server_of(strike->host));
    if (one_in(2))
        disk_remove_all(strike->host->disk, "/data/");
}

static void stop_database(const struct strike *strike)
{
    server_of(strike->host)->down_until_us = strike->until_us;
    server_crash(server_of(strike->host));
}

static void slow_database(const struct strike *strike)
{
    server_of(strike->host)->slow_us = draw_scale(10000, 4000000);
    server_of(strike->host)->slow_until_us = strike->until_us;
}

static void start_slowly(const struct strike *strike)
{
    signal_node(strike->site, SIGKILL);
    slow_database(strike);
}

/* ---- clocks ---- */

static void step_clock(const struct strike *strike)
{
    static const int64_t errors_us[] = {0,        3000000,        -3000000,       HOUR_US,
                                        -HOUR_US, 8760 * HOUR_US, -8760 * HOUR_US};

    strike->host->wall_error_us = DRAW_FROM(errors_us);
    strike->site->has_stepped_clock = true;
    trace("its clock is off by %lld s", (long long)strike->host->wall_error_us / 1000000);
}

static void start_with_wrong_clock(const struct strike *strike)
{
    host_cut_power(strike->host);
    step_clock(strike);
}

/* ---- the network ---- */

static void cut_both_ways(uint32_t a, uint32_t b, uint64_t until_us)
{
    if (a != b)
        net_paths[a][b].cut_until_us = net_paths[b][a].cut_until_us = until_us;
}

static void isolate(const struct strike *strike)
{
    for (uint32_t i = 0; i < HOSTS_MAX; i++)
        cut_both_ways(strike->host->index, i, strike->until_us);
}

static void cut_from_peers(const struct strike *strike)
{
    for (uint32_t i = 0; i < run.n_sites; i++)
        cut_both_ways(strike->host->index, run.sites[i].host->index, strike->until_us);
}

static void partition(const struct strike *strike)
{
    const uint32_t side = draw(0, UINT16_MAX);

    for (uint32_t a = 0; a < HOSTS_MAX; a++)
        for (uint32_t b = 0; b < a; b++)
            if (((side >> a ^ side >> b) & 1) != 0)
                cut_both_ways(a, b, strike->until_us);
}

static void cut_one_way(const struct strike *strike)
{
    for (uint32_t i = 0; i < HOSTS_MAX; i++)
        if (i != strike->host->index && one_in(2))
            net_paths[strike->host->index][i].cut_until_us = strike->until_us;
}

static void slow_links(const struct strike *strike)
{
    const uint32_t here = strike->host->index, slow_us = draw_scale(20000, 2000000);

    for (uint32_t i = 0; i < HOSTS_MAX; i++) {
        net_paths[here][i].slow_us = net_paths[i][here].slow_us = i != here ? slow_us : 0;
        net_paths[here][i].slow_until_us = net_paths[i][here].slow_until_us = strike->until_us;
    }
}

static void lose_packets(const struct strike *strike)
{
    const uint32_t here = strike->host->index, rarity = draw_scale(3, 50);

    for (uint32_t i = 0; i < HOSTS_MAX; i++) {
        net_paths[here][i].loss_one_in = net_paths[i][here].loss_one_in = i != here ? rarity : 0;
        net_paths[here][i].lossy_until_us = net_paths[i][here].lossy_until_us = strike->until_us;
    }
}

static void reset_connections(const struct strike *strike)
{
    net_reset(strike->host);
}

/* ---- gateways ---- */

static void signal_gateway(const struct strike *strike, int number)
{
    struct gateway *gateway = gateway_of(strike->host);

    if (number != SIGHUP && one_in(3))
        gateway->down_until_us = strike->until_us;
    if (gateway->process != nullptr)
        process_signal(gateway->process, number);
}

static void kill_gateway(const struct strike *strike)
{
    signal_gateway(strike, SIGKILL);
}

static void stop_gateway(const struct strike *strike)
{
    signal_gateway(strike, SIGTERM);
}

static void resize_mirrors(const struct strike *strike)
{
    gateway_draw_settings(gateway_of(strike->host));
    signal_gateway(strike, SIGHUP);
}

/* For long enough that a gateway notices, either it is cut off or the quorum is lost. */
static void begin_outage(const struct strike *strike)
{
    const uint64_t until_us = least(true_us + draw(5, 25) * SECOND, run.trouble_until_us);
    const uint32_t n_killed = one_in(2) ? draw(run.n_sites / 2, run.n_sites) : 0;

    trace("the outage takes %u nodes, until %.3f", n_killed, (double)until_us / 1e6);
    if (n_killed == 0)
        isolate(&(struct strike){strike->host, nullptr, until_us});
    for (struct site *site = run.sites; site < run.sites + n_killed; site++)
        kill_node(&(struct strike){site->host, site, until_us});
}

/* The other faults are too short for a gap of several ranges, which anti-entropy would fetch. They
 * begin when this node comes back. */
static void miss_many_blocks(void)
{
    chance_use("long absence");
    struct site *site = site_draw();
    const uint64_t began_us = true_us, height = history.height + draw(100, 600);

    trace("FAULT long absence: %s, until block %" PRIu64, site->host->name, height);
    trace_count("fault", "long absence");
    cut_power(&(struct strike){site->host, site, NEVER});
    while (history.height < height && true_us < began_us + 200 * SECOND) {
        run.trouble_until_us += SECOND;
        job_sleep(SECOND);
    }
    site->down_until_us = true_us;
}

/* ---- the mix ---- */

static void pause_clients(const struct strike *strike)
{
    run.idle_until_us = strike->until_us;
}

static void prune_now(const struct strike *strike)
{
    (void)site_tell(strike->site, "prune", "{}");
}

static void rebase_now(const struct strike *strike)
{
    (void)site_tell(strike->site, "rebase", "{\"start\":true}");
}

static const struct fault {
    const char *name;
    enum victim { ANY_HOST, ANY_SITE, FAULTY_SITE, FRAGILE_SITE, ANY_GATEWAY } victim;
    void (*strike)(const struct strike *strike);
} faults[] = {
    {"kill", ANY_SITE, kill_node},
    {"stop", ANY_SITE, stop_node},
    {"power cut", ANY_SITE, cut_power},
    {"power cut everywhere", ANY_SITE, cut_all_power},
    {"crash at a write", ANY_SITE, crash_at_write},
    {"crash during the start", ANY_SITE, crash_during_start},
    {"freeze", ANY_HOST, freeze},
    {"freeze within calls", ANY_HOST, pause_calls},
    {"slow execution", ANY_SITE, execute_slowly},
    {"new settings", ANY_SITE, reload},
    {"slow disk", ANY_SITE, slow_disk},
    {"full disk", ANY_SITE, fill_disk},
    {"full database", ANY_SITE, fill_database},
    {"lost states", ANY_SITE, lose_states},
    {"damaged states", ANY_SITE, damage_states},
    {"lost database", FRAGILE_SITE, lose_database},
    {"stopped database", ANY_SITE, stop_database},
    {"slow database", ANY_SITE, slow_database},
    {"slow start", ANY_SITE, start_slowly},
    {"clock step", FAULTY_SITE, step_clock},
    {"start with a wrong clock", FAULTY_SITE, start_with_wrong_clock},
    {"isolation", ANY_HOST, isolate},
    {"cut from peers", ANY_SITE, cut_from_peers},
    {"partition", ANY_HOST, partition},
    {"one-way cut", ANY_HOST, cut_one_way},
    {"slow links", ANY_HOST, slow_links},
    {"packet loss", ANY_HOST, lose_packets},
    {"reset connections", ANY_HOST, reset_connections},
    {"idle clients", ANY_HOST, pause_clients},
    {"prune now", ANY_SITE, prune_now},
    {"rebase now", ANY_SITE, rebase_now},
};

static const struct fault gateway_faults[] = {
    {"kill a gateway", ANY_GATEWAY, kill_gateway},
    {"stop a gateway", ANY_GATEWAY, stop_gateway},
    {"resize mirrors", ANY_GATEWAY, resize_mirrors},
    {"outage", ANY_GATEWAY, begin_outage},
};

static const struct fault death = {"death", FAULTY_SITE, die_for_good};

/* ---- following the script ---- */

static const struct fault *fault_of(const struct line *line)
{
    for (size_t i = 0; i < N_ELEMENTS(faults); i++)
        if (strcmp(faults[i].name, line->name) == 0)
            return &faults[i];
    for (size_t i = 0; i < N_ELEMENTS(gateway_faults); i++)
        if (strcmp(gateway_faults[i].name, line->name) == 0)
            return &gateway_faults[i];
    run_require(strcmp(death.name, line->name) == 0, line, "the name of a fault");
    run_require(run.has_lasting_faults && !run.has_liars, line, "lasting faults without liars");
    return &death;
}

/* After the loss of the others, a survivor's database may be the only one. */
static bool may_lose_database(void)
{
    return script_find(run.script, LINE_CHANGE, CHANGE_LOSE_VALIDATORS) == nullptr;
}

static bool may_hit(enum victim victim, const struct host *host)
{
    static const struct host *fragile;
    const struct site *site = site_of(host);

    if (victim == FRAGILE_SITE && fragile == nullptr)
        fragile = host;
    switch (victim) {
    case ANY_HOST:
        return true;
    case ANY_SITE:
        return site != nullptr;
    case FAULTY_SITE:
        return site != nullptr && site->is_faulty;
    case FRAGILE_SITE:
        return site != nullptr && host == fragile && may_lose_database();
    case ANY_GATEWAY:
        return gateway_of(host) != nullptr;
    }
    return false;
}

static struct phrase newcomer_name(void)
{
    return phrase("n%u", run.genesis->n_validators + 1);
}

static void strike_with(const struct line *line)
{
    const struct fault *fault = fault_of(line);
    struct host *host = host_named(line->host);

    if (host == nullptr && strcmp(line->host, newcomer_name().text) == 0)
        return; /* an earlier change has kept the operator from adding it yet */
    run_require(host != nullptr && may_hit(fault->victim, host), line, "another host");
    const struct strike strike = {host, site_of(host), run_fault_end_us(line)};
    chance_use("fault %s", script_stream_of(run.script, line).text);
    trace("FAULT %s: %s, until %.3f", fault->name, host->name, (double)strike.until_us / 1e6);
    trace_count("fault", fault->name);
    fault->strike(&strike);
}

/* The other faults end by themselves. An operator who corrects a clock restarts the node. */
static void heal(struct site *site)
{
    site->host->disk->writes_until_crash = 0;
    if (site->has_stepped_clock) {
        site->host->wall_error_us = 0;
        site_signal(site, SIGKILL);
    }
}

void faults_run(void)
{
    if (run_has("long absence", 0))
        miss_many_blocks();
    const uint64_t began_us = true_us;
    EACH_LINE (line, run.script) {
        if (line->kind < LINE_FAULT || line->kind == LINE_REACH)
            continue;
        job_wait(nullptr, least(began_us + line->at_ms * MS, run.trouble_until_us));
        if (true_us >= run.trouble_until_us)
            break;
        if (line->kind != LINE_FAULT)
            liars_begin(line);
        else if (!links_strike(line))
            strike_with(line);
    }
    job_wait(nullptr, run.trouble_until_us);
    chance_use("healing");
    for (uint32_t i = 0; i < run.n_sites; i++)
        heal(&run.sites[i]);
    if (!run.has_lasting_faults)
        liars_heal();
}

/* ---- the faults of a seed ---- */

static struct phrase draw_victim(enum victim victim, uint64_t at_ms)
{
    const struct line *addition = script_find(run.script, LINE_CHANGE, CHANGE_ADD_VALIDATOR);
    struct rng of_run = chance_named("fragile site");

    if (addition == nullptr)
        addition = script_find(run.script, LINE_CHANGE, CHANGE_REPLACE_VALIDATOR);
    if (victim == ANY_GATEWAY || (victim == ANY_HOST && run.has_gateways && one_in(2)))
        return phrase("%s", DRAW_FROM(gateways).host->name);
    if (victim == ANY_HOST && one_in(3))
        return phrase("c%u", draw(1, run.n_users));
    if (victim == FAULTY_SITE)
        return phrase("%s", site_draw_faulty()->host->name);
    if (victim == FRAGILE_SITE)
        return phrase("n%u", draw_with(&of_run, 1, run.n_sites));
    return phrase("n%u", draw(1, run.n_sites + (addition != nullptr && addition->at_ms < at_ms)));
}

static void add_fault(const char *name, const char *host, uint64_t at_ms, uint64_t for_ms)
{
    struct line line = line_of(LINE_FAULT, name, host, at_ms);

    line.for_ms = for_ms;
    script_add(run.script, line);
}

/* Clients and faults rest for minutes, so that a gateway which starts afterwards finds changes from
 * both sides of its recent past. */
static void add_long_pause(void)
{
    chance_use("long pause");
    const uint64_t at_ms = run.script->until_ms / 2, pause_ms = draw(240, 400) * UINT64_C(1000);

    script_move(run.script, at_ms, at_ms + pause_ms + 8000);
    add_fault("idle clients", "c1", at_ms, pause_ms);
    add_fault("kill a gateway", DRAW_FROM(gateways).host->name, at_ms + pause_ms + 4000, 0);
}

void faults_draw(void)
{
    const struct fault *chosen[N_ELEMENTS(faults) + N_ELEMENTS(gateway_faults)];
    uint32_t n = 0;

    chance_use("faults");
    const uint32_t rarity = draw_scale(2, 12) * (run.has_gateways ? 3 : 1);
    const uint32_t pause_max_ms = draw_scale(2000, 12000);
    for (size_t i = 0; i < N_ELEMENTS(faults); i++)
        if (run_draws(faults[i].name, rarity) && !run.keeps_quorum &&
            (faults[i].victim != FRAGILE_SITE || may_lose_database()))
            chosen[n++] = &faults[i];
    for (size_t i = 0; run.has_gateways && i < N_ELEMENTS(gateway_faults); i++)
        if (run_draws(gateway_faults[i].name, 2) &&
            !(run.keeps_quorum && gateway_faults[i].strike == begin_outage))
            chosen[n++] = &gateway_faults[i];
    for (uint64_t at_ms = draw(0, pause_max_ms); n > 0 && at_ms < run.script->until_ms;
         at_ms += draw(0, pause_max_ms)) {
        const struct fault *fault = chosen[draw(0, n - 1)];
        const struct phrase host = draw_victim(fault->victim, at_ms);
        add_fault(fault->name, host.text, at_ms, draw_scale(100, 30000));
    }
    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        if (site->is_faulty && run.has_lasting_faults && !run.has_liars)
            add_fault(death.name, site->host->name, draw(0, (uint32_t)run.script->until_ms), 0);
    if (run.has_liars)
        liars_draw(2 * pause_max_ms);
    links_draw();
    if (run.has_gateways && run_draws("long pause", 16))
        add_long_pause();
}
