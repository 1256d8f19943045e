#include <inttypes.h>
#include <signal.h>

#include "common/pure/cert/cert.h"
#include "common/pure/health/verdict.h"
#include "common/pure/health/work.h"
#include "services/libapm2/apm2_command.h"
#include "tests/whole/checkers/health.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/database/server.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/system/wrap.h"

/* Several leaders in a row may be unable to reach a quorum. */
constexpr uint64_t DECISION_US = 30 * SECOND;
/* So many events make a bundle longer than a packet. */
constexpr unsigned TRIAL_EVENTS = 24;

/* ---- every verdict ---- */

static bool is_fresh(uint64_t height)
{
    return height > 0 && true_us < history.blocks[height].executed_us + SECOND;
}

static bool has_begun(const char *words)
{
    EACH_LINE (line, run.script)
        if (line->kind == LINE_FAULT && line->at_ms * MS <= true_us &&
            (words == nullptr || strstr(words, phrase("|%s|", line->name).text) != nullptr))
            return true;
    return false;
}

#define NARROW "|narrow line|narrow uplink|narrow path|slow links|packet loss|"
#define CUT                                                                                        \
    "|cut link|link cut one way|firewall|forgotten connections|lost long packets|partition|"       \
    "one-way cut|isolation|cut from peers|"

/* The faults after which a node may give each reason; nullptr: any fault. */
static const struct {
    const char *id, *faults;
} causes[] = {
    {"link_cut", CUT NARROW},      {"long_packets_lost", "|lost long packets|"},
    {"line_too_narrow", NARROW},   {"flapping", nullptr},
    {"catch_up_stalled", nullptr},
};

static void check_reason(const struct reason *reason)
{
    if (strcmp(reason->id, "no_quorum") == 0 && is_fresh(this_host()->executed_height))
        violation("true status", "it has just committed block %" PRIu64 ", and says: %s",
                  this_host()->executed_height, reason->text);
    for (size_t i = 0; i < N_ELEMENTS(causes); i++) {
        if (strcmp(reason->id, causes[i].id) != 0)
            continue;
        trace_count("reason", reason->id);
        if (!has_begun(causes[i].faults) && !run.has_liars)
            violation("true status", "no fault explains: %s", reason->text);
    }
}

/* A node judges about once a second for its gauges, and whenever it is asked. */
WRAP(void, verdict_reach, const struct facts *facts, struct verdict *ret_verdict)
{
    real_verdict_reach(facts, ret_verdict);
    for (uint32_t i = 0; i < ret_verdict->n; i++)
        check_reason(&ret_verdict->reasons[i]);
    for (uint32_t i = 0; i < facts->n; i++)
        situation("a node tells how long catching up will take",
                  facts->validators[i].line.left_ms > 0);
}

/* ---- maintenance ---- */

/* Its senders may outlive the trial, so it is never freed. */
struct trial {
    struct apm2_bundle *bundle;
    uint64_t until_us;
};

static bool is_decided(const struct trial *trial)
{
    uint8_t codes[BUNDLE_EVENTS_MAX];
    uint32_t n;

    return history_bundle(KERNEL, (const struct hash *)trial->bundle->id, codes, &n) != nullptr;
}

static bool is_open(const struct trial *trial)
{
    return true_us < trial->until_us && !is_decided(trial);
}

/* It runs on the node's own host, so no fault of the network is in its way. */
static void *send_to_own_node(void *argument)
{
    const struct trial *trial = argument;
    const struct apm2_bundle *const bundles[] = {trial->bundle};
    struct apm2_cluster *cluster = nullptr;
    struct apm2_client *client = nullptr;
    struct apm2_reply reply;

    MUST(apm2_cluster_open(GENESIS_PATH, &cluster, nullptr));
    for (uint32_t i = 0; i < apm2_cluster_n_nodes(cluster); i++)
        if (strcmp(apm2_cluster_node(cluster, i), this_host()->name) == 0)
            (void)apm2_client_new(cluster, i, &client, nullptr);
    while (client != nullptr && is_open(trial)) {
        (void)apm2_client_submit_many(client, 0, bundles, 1, nullptr);
        apm2_client_wait(&client, 1, 200);
        while (apm2_client_next(client, &reply))
            trace("the bundle of maintenance gets a reply of kind %d: %s", (int)reply.kind,
                  reply.kind == APM2_REFUSED ? reply.detail : "");
        job_sleep(SECOND);
    }
    apm2_client_close(&client);
    apm2_cluster_close(&cluster);
    return nullptr;
}

static struct trial *trial_new(void)
{
    const struct phrase json =
        phrase("{'type':'LeaseIssued','payload':{'resource':'maintenance/%080" PRIu64
               "','holder':'operator','ttl_ms':100}}",
               true_us);
    struct trial *trial = calloc(1, sizeof(*trial));
    const struct apm2_event *events[TRIAL_EVENTS];
    struct apm2_cluster *cluster = nullptr;
    struct apm2_event *event = nullptr;
    struct apm2_key *key = nullptr;

    MUST(trial != nullptr && apm2_cluster_open(GENESIS_PATH, &cluster, nullptr) &&
         apm2_key_read(KEY_PATH, &key, nullptr) &&
         apm2_event_new(cluster, json.text, strlen(json.text), &event, nullptr));
    for (size_t i = 0; i < TRIAL_EVENTS; i++)
        events[i] = event;
    struct apm2_draft draft = {.nonce = apm2_nonce(), .events = events, .n_events = TRIAL_EVENTS};
    draft.expiry_height = history.height + run.genesis->parameters.bundle_expiry_heights_max / 2;
    MUST(apm2_bundle_new(cluster, key, &draft, &trial->bundle, nullptr));
    apm2_event_free(&event);
    apm2_key_close(&key);
    apm2_cluster_close(&cluster);
    trial->until_us = true_us + DECISION_US;
    return trial;
}

static void expect_decision_without(const struct site *stopped)
{
    struct trial *trial = trial_new();

    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        if (site != stopped && !site->host->is_off)
            (void)job_start(process_new(site->host), send_to_own_node, trial);
    while (is_open(trial))
        job_sleep(200 * MS);
    if (!is_decided(trial))
        violation("safe maintenance", "%s said that it can stop, and nothing is decided without it",
                  stopped->host->name);
    situation("the cluster decides without a node that said it can stop", true);
}

/* `node can-stop` and upgrades ask twice like this, and may refuse for further reasons. */
static bool can_stop(const struct site *site)
{
    bool is_yes = true;

    for (unsigned n_looks = 0; n_looks < 2 && is_yes; n_looks++) {
        json_t *status = site_ask(site, "status", "{\"verbose\":true}");
        const json_t *timeouts = json_object_get(status, "timeouts");
        is_yes = json_is_true(json_object_get(status, "can_stop")) &&
                 strcmp(text_at(status, "seat"), "validator") == 0;
        situation("a node with a quorum says that it must not stop",
                  !is_yes && json_is_true(json_object_get(status, "quorum_met")));
        if (is_yes && n_looks == 0)
            job_sleep(work_idle_ms(number_at(timeouts, "round_timeout_ms")) * MS);
        json_decref(status);
    }
    return is_yes;
}

static void restart(struct site *site)
{
    trace("MAINTENANCE: %s stops", site->host->name);
    site->down_until_us = NEVER;
    process_signal(site->process, SIGTERM);
    while (!site->process->is_over)
        job_wait(site->process, NEVER);
    expect_decision_without(site);
    job_wait(nullptr, least(true_us + draw_scale(10, 10000) * MS, run.trouble_until_us));
    site->down_until_us = true_us;
}

/* A database that is filling up, and a change of the validators, are faults that are yet to come.
 */
static bool is_settled(const struct job *governance)
{
    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        if (server_of(site->host)->room_bytes <= AMPLE_ROOM / 2)
            return false;
    return governance->is_over;
}

void *maintenance_main(void *governance)
{
    bool is_done[SITES_MAX] = {};

    chance_use("maintenance");
    job_wait(nullptr, run.trouble_until_us - MAINTENANCE_US);
    for (uint32_t i = 0; i < run.n_sites; i++)
        run.sites[i].host->disk->writes_until_crash = 0;
    while (true_us + DECISION_US / 2 < run.trouble_until_us) {
        struct site *site = site_draw();
        if (!is_done[site - run.sites] && is_settled(governance) && can_stop(site)) {
            is_done[site - run.sites] = true;
            restart(site);
        }
        job_sleep(300 * MS);
    }
    return nullptr;
}
