/* The course of a run: trouble, healing, a last round of all workloads, and the final checks. */
#include <inttypes.h>
#include <signal.h>

#include "tests/whole/checkers/audits.h"
#include "tests/whole/checkers/health.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/checkers/nodes.h"
#include "tests/whole/checkers/retention.h"
#include "tests/whole/checkers/traffic.h"
#include "tests/whole/database/server.h"
#include "tests/whole/etcd/trials.h"
#include "tests/whole/etcd/writes.h"
#include "tests/whole/faults/faults.h"
#include "tests/whole/net/flow.h"
#include "tests/whole/operator/operator.h"
#include "tests/whole/workloads/reports.h"

/* For each stage after the faults have ended. The longest pause between retries is a minute. */
#define PROGRESS_US (150 * SECOND)
/* One-way trips in a worker's last two steps. The longest step is an approval with four votes, each
 * of which opens a session. */
constexpr unsigned WORKER_TRIPS_MAX = 600;

struct run run;

static uint32_t words_used; /* of --only, a bit each */
static bool is_with_used;
static bool is_asked[SCRIPT_LINES_MAX]; /* by run_has */

bool run_allows(const char *name)
{
    const char *word = run.only;

    for (uint32_t i = 0; word != nullptr && i < 32; i++) {
        const size_t size = strcspn(word, ",");
        if (size == strlen(name) && strncmp(word, name, size) == 0) {
            words_used |= 1u << i;
            return true;
        }
        word = word[size] != 0 ? word + size + 1 : nullptr;
    }
    return run.only == nullptr;
}

bool run_draws(const char *name, uint32_t rarity)
{
    struct rng rng = chance_named("whether %s", name);

    if (run.with != nullptr && strcmp(name, run.with) == 0)
        return is_with_used = true;
    return run.only != nullptr ? run_allows(name) : one_in_with(&rng, rarity);
}

bool run_has(const char *feature, uint32_t rarity)
{
    if (!run.script->is_given && script_find(run.script, LINE_FEATURE, feature) == nullptr &&
        run_draws(feature, rarity))
        script_add(run.script, line_of(LINE_FEATURE, feature, "", 0));
    const struct line *line = script_find(run.script, LINE_FEATURE, feature);
    if (line != nullptr)
        is_asked[line - run.script->lines] = true;
    return line != nullptr;
}

uint64_t run_fault_end_us(const struct line *line)
{
    const uint64_t end_us = true_us + line->for_ms * MS;

    return end_us + run.maintenance_us < run.trouble_until_us ? end_us : run.trouble_until_us;
}

void run_require(bool is_met, const struct line *line, const char *need)
{
    if (!is_met)
        violation("the script", "\"%s: %s\" needs %s", line_kind_name(line->kind), line->name,
                  need);
}

static void expect_known_features(void)
{
    EACH_LINE (line, run.script)
        run_require(line->kind != LINE_FEATURE || is_asked[line - run.script->lines], line,
                    "the name of a feature that this run can have");
}

/* A search with a mistyped word would pass without testing its subject. */
static void expect_known_words(void)
{
    int n_words = run.only != nullptr;

    for (const char *at = run.only; at != nullptr && *at != 0; at++)
        n_words += *at == ',';
    if (n_words != __builtin_popcount(words_used))
        violation("the simulator", "word %d of --only is unknown", __builtin_ctz(~words_used) + 1);
    if (run.with != nullptr && !is_with_used)
        violation("the simulator", "the feature of --with is unknown");
}

/* A node behind a narrow line may have to get the whole ledger, or to send it to all others. */
static uint64_t progress_deadline_us(void)
{
    return true_us + PROGRESS_US + lines_lasting_us(history.n_bytes * (run.n_sites - 1));
}

static bool has_caught_up(const struct site *site, uint64_t height, bool must_sign)
{
    const struct tables *tables = server_committed(server_of(site->host));

    if (site->is_removed || (site->is_faulty && run.has_lasting_faults))
        return true;
    return ((!site->is_observing || site->has_lied || !must_sign) && tables != nullptr &&
            tables_last(tables, T_COMMITTED) >= height &&
            site_tell(site, "leases", "{\"resource\":\"none\"}"));
}

/* A node that would give up blocks which its settings keep waits for its operator. */
static void consent_to_states(void)
{
    for (uint32_t i = 0; i < run.n_sites; i++) {
        json_t *status = site_ask(&run.sites[i], "status", "{}");
        char *text = json_dumps(status, JSON_COMPACT);
        if (text != nullptr && strstr(text, "from-state") != nullptr)
            (void)site_tell(&run.sites[i], "from_state", "{\"is_meant\":true}");
        free(text);
        json_decref(status);
    }
}

/* As the manual says. */
static void prune_full_databases(void)
{
    for (struct site *site = run.sites; site < run.sites + run.n_sites; site++) {
        struct server *server = server_of(site->host);
        if (!server->has_refused || server->room_bytes > AMPLE_ROOM / 2)
            continue;
        server->has_refused = false;
        site->needs_room = true;
        site_draw_settings(site);
        process_signal(site->process, SIGHUP);
        (void)site_tell(site, "prune", "{}");
    }
}

static void *look_after_nodes(void *unused)
{
    for (;;) {
        job_sleep(5 * SECOND);
        check_databases();
        if (run.phase == PHASE_TROUBLE)
            continue;
        consent_to_states();
        prune_full_databases();
    }
    return nullptr;
}

/* While a change of the validators is open, a node may have to observe. */
static void await_nodes(bool must_sign)
{
    const uint64_t height = history.height, until_us = progress_deadline_us();

    for (uint32_t i = 0; i < run.n_sites; i++) {
        while (!has_caught_up(&run.sites[i], height, must_sign)) {
            if (true_us > until_us)
                violation("progress", "%s does not become current at block %" PRIu64,
                          run.sites[i].host->name, height);
            job_sleep(300 * MS);
        }
    }
}

static void await_history(void)
{
    const uint64_t until_us = progress_deadline_us();

    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++) {
        while (find_missing_block(site) > 0) {
            if (true_us > until_us)
                violation("history kept", "%s does not get block %" PRIu64 " back",
                          site->host->name, find_missing_block(site));
            job_sleep(300 * MS);
        }
    }
}

static void enter_phase(enum run_phase phase, const char *name)
{
    run.phase = phase;
    trace("---- %s ----", name);
}

/* The founding has drawn the features that these lines depend on. */
static void draw_script(void)
{
    const uint32_t longest_s = run.has_observations ? 32 : run.has_gateways ? 48 : 80;

    chance_use("length");
    run.script->until_ms = draw_scale(10, longest_s) * UINT64_C(1000);
    workers_draw();
    governance_draw();
    faults_draw();
}

void *run_main(void *unused)
{
    found_cluster();
    history_begin();
    if (!run.script->is_given)
        draw_script();
    if (run_has("maintenance", run.has_liars || run_has_more_services() ? 0 : 3))
        run.maintenance_us = MAINTENANCE_US;
    run.trouble_until_us = run.script->until_ms * MS + run.maintenance_us;
    chance_use("start");
    for (uint32_t i = 0; i < run.n_sites; i++)
        site_start(&run.sites[i]);
    (void)job_start(this_job->process, look_after_nodes, nullptr);
    if (run.has_gateways)
        gateways_start();
    workers_start();
    chance_use("audits");
    if (run.has_observations)
        audits_start();
    struct job *governance = job_start(this_job->process, governance_main, nullptr);
    if (run.maintenance_us > 0)
        (void)job_start(this_job->process, maintenance_main, governance);
    faults_run();

    enter_phase(PHASE_HEALING, "the faults have ended");
    await_nodes(false);
    check_traffic();
    if (!governance->is_over)
        job_wait(governance, progress_deadline_us());
    if (!governance->is_over)
        violation("progress", "the operator's change does not take effect");
    await_nodes(true);

    enter_phase(PHASE_CALM, "all nodes have caught up");
    workers_finish(progress_deadline_us() + WORKER_TRIPS_MAX * run.far_us);
    chance_use("trials");
    if (run.has_observations)
        try_tenants();
    if (run.has_gateways)
        try_gateways();
    check_validators();
    if (run_has("needless recovery", run.has_lasting_faults ? 0 : 4))
        try_needless_recovery();
    if (run_has("last power cut", 4))
        faults_cut_all_power();
    await_nodes(true);
    await_history();
    if (run.has_observations)
        audits_finish(progress_deadline_us());
    if (run.has_gateways)
        writes_check();
    check_databases();
    if (run.script->is_given)
        expect_known_features();
    else
        expect_known_words();
    servers_save_recordings(run.recording);
    trace_pass();
}
