#include "services/cli/ledger/local_refill.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/retention_rule.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/output/output_text.h"

constexpr unsigned ASK_MS = 5000;
constexpr unsigned TELL_MS = 30000;
constexpr unsigned PAUSE_MS = 100;
/* The node may be fetching the same blocks. */
constexpr unsigned RACES_MAX = 100;

static void show(const struct ledger_refill *refill)
{
    const struct prune_progress *progress = refill->plan->progress;

    if (tell_is_watched())
        tell_progress("verified block %llu of %llu; %llu blocks are back",
                      (unsigned long long)progress->height, (unsigned long long)progress->goal,
                      (unsigned long long)refill->n_stored + refill->n_archived);
}

/* A consensus that does not hear this reads the floor within a minute, or when it starts. */
static void tell_consensus(const struct local_refill *job)
{
    json_t *args = json_pack("{s:b}", "reread", 1), *answer = nullptr;
    const struct question question = {.verb = "refill", .args = args, .timeout_ms = ASK_MS};
    const uint64_t until_ms = clock_mono_ms() + TELL_MS;
    struct command_error ignored = {0};
    struct cluster_node node = {.client_port = 0};
    uint64_t floor = UINT64_MAX;

    (void)snprintf(node.run_dir, sizeof(node.run_dir), "%s", conf_str(job->conf, SETTING_run_dir));
    while (floor > job->floor && floor >= job->floor_before && clock_mono_ms() < until_ms &&
           ask_one(&node, &question, &answer, &ignored) == APM_OK) {
        floor = json_u64(answer, "floor");
        json_decref(answer);
        clock_sleep_ms(PAUSE_MS);
    }
    json_decref(args);
}

static enum apm_err take_all(struct ledger_refill *refill, const char *path,
                             struct ledger_error *error)
{
    struct history_source source = history_files_open(path, &refill->plan->genesis->chain);
    enum apm_err err = APM_OK;

    for (uint32_t n_races = 0; err == APM_OK && ledger_refill_is_needed(refill);) {
        err = ledger_refill_from(refill, &source, error);
        if (err == APM_ERR_BUSY && n_races++ < RACES_MAX) {
            clock_sleep_ms(PAUSE_MS);
            err = ledger_refill_look(refill, error);
        }
    }
    history_files_close(&source);
    tell_progress_end();
    return err;
}

enum apm_err local_refill_run(struct local_refill *job, const char *path,
                              struct ledger_error *ret_error)
{
    struct prune_progress progress = {0};
    struct ledger_prune plan = {.genesis = job->genesis,
                                .archive = conf_str(job->conf, SETTING_ledger_archive),
                                .progress = &progress};
    const struct prune_rule rule = retention_rule_of(job->conf, clock_wall_ms());
    struct ledger_refill refill = {.plan = &plan,
                                   .rule = &rule,
                                   .raised = mem_new(1, sizeof(struct ledger_raised)),
                                   .show = show};
    enum apm_err err = ledger_console_open(job->database, &plan.console, ret_error);

    if (err == APM_OK)
        err = ledger_refill_look(&refill, ret_error);
    job->floor_before = refill.raised->floor.height;
    if (err == APM_OK && path != nullptr)
        err = take_all(&refill, path, ret_error);
    db_console_close(&plan.console);
    job->floor = refill.raised->floor.height;
    job->is_floor_unwanted = refill.is_floor_unwanted;
    job->hole = refill.raised->hole;
    job->n_blocks = refill.n_stored + refill.n_archived;
    free(refill.raised);
    if (job->n_blocks > 0)
        tell_consensus(job);
    return err;
}
