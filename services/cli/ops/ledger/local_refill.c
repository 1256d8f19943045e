#include "services/cli/ops/ledger/local_refill.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/ledger/refill/ledger_refill.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/retention_rule.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/ledger/ledger_advice.h"

constexpr unsigned ASK_MS = 5000;
constexpr unsigned TELL_MS = 30000;
constexpr unsigned PAUSE_MS = 100;
/* The node may be fetching the same blocks. */
constexpr unsigned RACES_MAX = 100;

typedef unsigned long long ull;

static void show(const struct ledger_refill *refill)
{
    const struct prune_progress *progress = refill->plan->progress;

    if (tell_is_watched())
        tell_progress("verified block %llu of %llu; %llu blocks are back", (ull)progress->height,
                      (ull)progress->goal, (ull)refill->n_stored + refill->n_archived);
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

/* The node does the work, so interrupting this only ends the report. */
static enum apm_err await_node(const struct target *target, uint64_t *ret_n_blocks,
                               struct ledger_error *ret_trouble, struct command_error *error)
{
    json_t *args = json_pack("{s:b}", "start", 1), *answer = nullptr;
    enum apm_err err = ask(target, "refill", args, &answer, error);
    const uint64_t before = json_u64(answer, "blocks");

    while (err == APM_OK && json_flag(answer, "is_working")) {
        if (tell_is_watched())
            tell_progress("%llu blocks are back; the floor is %llu", (ull)*ret_n_blocks,
                          (ull)json_u64(answer, "floor"));
        json_decref(answer);
        answer = nullptr;
        clock_sleep_ms(PAUSE_MS);
        err = ask(target, "refill", nullptr, &answer, error);
        if (json_u64(answer, "blocks") > before)
            *ret_n_blocks = json_u64(answer, "blocks") - before;
    }
    tell_progress_end();
    if (json_text(answer, "trouble")[0] != 0)
        (void)ledger_fail(ret_trouble, APM_ERR_NOT_FOUND, "%s", json_text(answer, "trouble"));
    json_decref(answer);
    json_decref(args);
    return err;
}

static enum apm_err refuse(const struct local_refill *job, const char *source,
                           const struct ledger_error *why, struct command_error *error)
{
    char missing[128];

    if (job->is_floor_unwanted)
        (void)snprintf(missing, sizeof(missing), "the node still lacks blocks up to %llu",
                       (ull)job->floor);
    else if (job->hole.last > 0)
        (void)snprintf(missing, sizeof(missing), "the archive still lacks the blocks %llu to %llu",
                       (ull)job->hole.first, (ull)job->hole.last);
    else
        return ledger_advise(why->err, why, error);
    (void)command_fail(error, why->err == APM_ERR_GENESIS ? APM_ERR_REJECTED : why->err,
                       "%llu blocks came back, and %s: %s%s%s", (ull)job->n_blocks, missing, source,
                       source[0] != 0 ? ": " : "", why->message);
    command_hint(error, "name a backup or an archive that has them: apm2 ledger refill PATH");
    return error->err;
}

enum apm_err local_refill_complete(const struct target *target, struct local_refill *job,
                                   const char *path, struct command_error *error)
{

    struct ledger_error why = {0};
    uint64_t n_fetched = 0;
    enum apm_err err = verify_rules_at(job->genesis, job->database, &why);

    if (err != APM_OK)
        return ledger_advise(err, &why, error);
    if (path != nullptr && access(path, R_OK) != 0)
        return command_fail(error, err_of_errno(errno), "%s: %s", path, strerror(errno));
    if (path == nullptr && await_node(target, &n_fetched, &why, error) != APM_OK)
        return error->err;
    err = local_refill_run(job, path, &why);
    job->n_blocks += n_fetched;
    if (err == APM_OK && !job->is_floor_unwanted && job->hole.last == 0)
        return APM_OK;
    if (why.err == APM_OK)
        (void)ledger_fail(&why, APM_ERR_NOT_FOUND,
                          "consensus has restarted, has not reloaded its settings, or has pruned "
                          "them as too large");
    return refuse(job, path != nullptr ? path : "", &why, error);
}
