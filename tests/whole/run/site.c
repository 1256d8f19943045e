/* A node's host: its keys and settings, its supervisor, and its operator's socket. */
#include <inttypes.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/os/file.h"
#include "common/platform/service/admin.h"
#include "common/platform/service/cluster_files.h"
#include "common/pure/base/hash.h"
#include "services/anti-entropy/anti_entropy.h"
#include "tests/e2e/honest.h"
#include "tests/whole/database/server.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/disk.h"

struct phrase hex_of(const void *bytes, size_t size)
{
    struct phrase hex;

    MUST(2 * size < sizeof(hex.text));
    hex_encode(bytes, size, hex.text);
    return hex;
}

struct site *site_of(const struct host *host)
{
    for (uint32_t i = 0; i < run.n_sites; i++)
        if (run.sites[i].host == host)
            return &run.sites[i];
    return nullptr;
}

struct site *site_draw(void)
{
    return &run.sites[draw(0, run.n_sites - 1)];
}

struct site *site_draw_faulty(void)
{
    const uint32_t first = draw(0, run.n_sites - 1);

    for (uint32_t i = 0; i < run.n_sites; i++)
        if (run.sites[(first + i) % run.n_sites].is_faulty)
            return &run.sites[(first + i) % run.n_sites];
    violation("the script", "it names no faulty validator");
}

uint32_t sites_count_validators(void)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < run.n_sites; i++)
        n += !run.sites[i].is_removed;
    return n;
}

struct phrase site_key_path(const struct site *site)
{
    return phrase("/%s/keys/%s.pem", site->host->name, site->host->name);
}

void visit(struct host *host)
{
    if (this_job->visited != nullptr)
        disk_sync_all(this_job->visited->disk);
    this_job->visited = host;
}

/* ---- settings ---- */

static void draw_limits(struct buf *text)
{
    static const struct {
        const char *name;
        uint32_t low, high;
    } limits[] = {
        {"mempool_bundles", 16, 256}, {"quota_per_actor", 2, 32}, {"quota_per_origin", 2, 32},
        {"block_bundles", 1, 16},     {"verify_threads", 1, 3},   {"client_connections_max", 8, 16},
    };

    for (size_t i = 0; i < N_ELEMENTS(limits); i++)
        if (one_in(2))
            buf_printf(text, "%s: %u\n", limits[i].name, draw_scale(limits[i].low, limits[i].high));
}

static struct kept_history draw_retention(struct buf *text)
{
    const uint32_t min_age_s = draw(0, 3), n_blocks = draw_scale(1, 32) - 1;
    const bool has_archive = !one_in(3);
    uint32_t age_s = 0;

    if (one_in(2)) {
        age_s = one_in(4) ? 1800 : draw_scale(1, 16);
        buf_printf(text, "ledger_retention: %us\n", age_s);
    } else {
        buf_printf(text, "ledger_retention: %uKiB\n", draw_scale(8, 256));
    }
    buf_printf(text, "ledger_min_age: %us\nledger_min_blocks: %u\n", min_age_s, n_blocks);
    if (has_archive)
        buf_text(text, "ledger_archive: /archive\n");
    return (struct kept_history){1000 * most(age_s, min_age_s), n_blocks, has_archive};
}

static void draw_observing(struct buf *text)
{
    const struct observation_settings *settings = &run.observing;

    buf_printf(text, "anchor_interval: %us\nobservation_horizon: %us\n",
               settings->anchor_interval_s, settings->horizon_s);
    if (settings->quota > 0)
        buf_printf(text, "observation_quota: %uKiB\n", settings->quota / KIB);
    if (settings->drops_history && !one_in(8))
        buf_printf(text, "observation_retention: %us\n", draw_scale(1, 8));
}

void site_draw_settings(struct site *site)
{
    const char *name = site->host->name;
    const uint64_t number = rng_next(choices());
    struct buf text;

    buf_init(&text, 4 * KIB);
    buf_printf(&text, "state_interval: %u\n", run.state_interval);
    chance_use("limits %" PRIu64, number);
    if (run.has_small_limits)
        draw_limits(&text);
    chance_use("observing %" PRIu64, number);
    if (run.has_observations)
        draw_observing(&text);
    chance_use("retention %" PRIu64, number);
    site->kept = (struct kept_history){NEVER, UINT64_MAX, false};
    if (site->needs_room) {
        buf_text(&text, "ledger_retention: 1s\nledger_min_age: 0s\nledger_min_blocks: 0\n");
        site->kept = (struct kept_history){1000, 0, false};
    } else if (run.prunes && !one_in(8)) {
        site->kept = draw_retention(&text);
    }
    site->least_kept.age_ms = least(site->least_kept.age_ms, site->kept.age_ms);
    site->least_kept.n_blocks = least(site->least_kept.n_blocks, site->kept.n_blocks);
    site->least_kept.has_archive &= site->kept.has_archive;
    struct phrase drawn = phrase("%s", buf_str(&text));
    for (char *at = strchr(drawn.text, '\n'); at != nullptr; at = strchr(at, '\n'))
        *at = ' ';
    trace("settings of %s: %s", name, drawn.text);
    buf_printf(&text, "node: %s\naddress: %s\nrun_dir: /%s/run\nkey_file: %s\n", name, name, name,
               site_key_path(site).text);
    buf_text(&text,
             "data_dir: /data\ndatabase: dbname=apm2\ngreeting_port: 0\ngenesis: " GENESIS_PATH
             "\n");
    disk_put(site->host->disk, CLUSTER_HOST_CONFIG, buf_str(&text));
    buf_release(&text);
}

struct site *site_new(void)
{
    MUST(run.n_sites < SITES_MAX);
    struct site *site = &run.sites[run.n_sites++];
    struct host *host = host_new(phrase("n%u", run.n_sites).text);
    const struct keygen_options options = {.id = host->name, .address = host->name};

    chance_use("host %s", host->name);
    site->host = host;
    host->variable = host->value = HONEST_VARIABLE;
    host->disk->sync_us = draw_scale(200, 10000);
    host->wall_error_us = (int64_t)draw(0, 200000) - 100000;
    host->block_us = one_in(4) ? draw_scale(100, 20000) : 0;
    visit(host);
    MUST(file_make_dirs(phrase("/%s/keys", host->name).text) == APM_OK &&
         file_make_dirs("/data") == APM_OK && file_make_dirs("/archive") == APM_OK);
    MUST(file_make_dirs(phrase("/%s/run", host->name).text) == APM_OK);
    MUST(keygen_write(site_key_path(site).text, &options, &site->card, nullptr) == APM_OK);
    visit(nullptr);
    site_draw_settings(site);
    site->least_kept = site->kept;
    if (run.recording != nullptr)
        server_begin_recording(server_of(host));
    server_wipe(server_of(host));
    return site;
}

/* ---- the supervisor ---- */

static void *run_node(void *unused)
{
    char *argv[] = {"apm2-consensus", "--config", CLUSTER_HOST_CONFIG, nullptr};

    _exit(run.node_main(N_ELEMENTS(argv) - 1, argv));
}

static void *run_anti_entropy(void *unused)
{
    char *argv[] = {"apm2-anti-entropy", "--config", CLUSTER_HOST_CONFIG, nullptr};

    _exit(service_main(&anti_entropy_service, N_ELEMENTS(argv) - 1, argv));
}

void run_to_its_end(struct process *process, void *(*main_function)(void *), void *argument)
{
    (void)job_start(process, main_function, argument);
    while (!process->is_over)
        job_wait(process, NEVER);
    /* A second signal ends the draining at once, with code 1. */
    const int code_max = process->n_stop_signals > 1;
    if (WIFEXITED(process->status) && WEXITSTATUS(process->status) > code_max)
        violation("no abort", "%s exits with code %d", process->host->name,
                  WEXITSTATUS(process->status));
}

static void run_once(struct site *site)
{
    const struct tables *tables = server_committed(server_of(site->host));

    if (site->host->is_off)
        host_boot(site->host);
    site->stored_at_start = tables != nullptr ? tables_last(tables, T_COMMITTED) : 0;
    situation("a node starts with blocks that its database lacks",
              site->stored_at_start < site->host->executed_height);
    site->is_observing = false;
    site->process = process_new(site->host);
    run_to_its_end(site->process, run_node, nullptr);
}

static void *supervise(void *argument)
{
    struct site *site = argument;

    chance_use("supervisor of %s", site->host->name);
    for (;;) {
        job_sleep(draw_scale(10, 1000) * MS);
        if (true_us >= site->down_until_us && !site->is_dead)
            run_once(site);
    }
    return nullptr;
}

static void *supervise_anti_entropy(void *argument)
{
    struct site *site = argument;

    chance_use("supervisor of anti-entropy on %s", site->host->name);
    for (;;) {
        job_sleep(draw_scale(10, 1000) * MS);
        if (true_us < site->down_until_us || site->host->is_off)
            continue;
        site->anti_entropy = process_new(site->host);
        site->anti_entropy->is_anti_entropy = true;
        run_to_its_end(site->anti_entropy, run_anti_entropy, nullptr);
    }
    return nullptr;
}

void site_start(struct site *site)
{
    disk_put(site->host->disk, GENESIS_PATH, run.genesis_text);
    (void)job_start(this_job->process, supervise, site);
    if (run.has_anti_entropy)
        (void)job_start(this_job->process, supervise_anti_entropy, site);
}

void sites_start_anti_entropy(void)
{
    for (uint32_t i = 0; i < run.n_sites && !run.has_anti_entropy; i++)
        (void)job_start(this_job->process, supervise_anti_entropy, &run.sites[i]);
    run.has_anti_entropy = true;
}

void site_signal(const struct site *site, int number)
{
    if (site->process != nullptr)
        process_signal(site->process, number);
    if (site->anti_entropy != nullptr)
        process_signal(site->anti_entropy, number);
}

void site_lose_safety_file(const struct site *site)
{
    const char *name = site->host->name;

    host_cut_power(site->host);
    disk_remove_all(site->host->disk, phrase("/%s/keys/%s.safety", name, name).text);
}

/* ---- the operator's socket ---- */

static json_t *ask(const struct site *site, const char *service, const char *verb, const char *args)
{
    const struct phrase run_dir = phrase("/%s/run", site->host->name);
    const struct admin_question question = {run_dir.text, service, verb, args, 5000};
    struct buf body;

    buf_init(&body, JSON_BYTES_MAX);
    enum apm_err err = admin_ask(&question, &body);
    json_t *answer = err == APM_OK ? json_loads(buf_str(&body), 0, nullptr) : nullptr;
    trace("asks %s for %s %.80s: %s %.200s", site->host->name, verb, args, apm_err_name(err),
          buf_str(&body));
    trace_count(phrase("query %s", verb).text, err == APM_OK ? "OK" : "fails");
    if (err == APM_OK && answer == nullptr)
        violation("true answers", "the answer to %s is no JSON: %s", verb, buf_str(&body));
    buf_release(&body);
    return answer;
}

json_t *site_ask(const struct site *site, const char *verb, const char *args)
{
    return ask(site, "apm2-consensus", verb, args);
}

json_t *site_ask_anti_entropy(const struct site *site, const char *verb, const char *args)
{
    return ask(site, "apm2-anti-entropy", verb, args);
}

bool site_send_anti_entropy(const struct site *site, struct span frame, enum wire_id reply)
{
    const struct phrase run_dir = phrase("/%s/run", site->host->name);
    const struct admin_exchange exchange = {run_dir.text, "apm2-anti-entropy", frame, reply, 2000};
    struct buf answer = {.max = FRAME_BYTES_MAX};
    const enum apm_err err = admin_exchange(&exchange, &answer);

    buf_release(&answer);
    return err == APM_OK;
}

bool site_tell(const struct site *site, const char *verb, const char *args)
{
    json_t *answer = site_ask(site, verb, args);
    const bool is_answered = answer != nullptr;

    json_decref(answer);
    return is_answered;
}
