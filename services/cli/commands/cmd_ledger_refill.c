#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/os/clock.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ledger/ledger_advice.h"
#include "services/cli/ledger/local_refill.h"
#include "services/cli/output/output_text.h"

constexpr unsigned PAUSE_MS = 100;

typedef unsigned long long ull;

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

static enum apm_err refill(const struct invocation *invocation, struct local_refill *job,
                           struct command_error *error)
{
    const char *path = invocation->n_args > 0 ? invocation->args[0] : nullptr;
    struct ledger_error why = {0};
    uint64_t n_fetched = 0;
    enum apm_err err = verify_rules_at(job->genesis, job->database, &why);

    if (err != APM_OK)
        return ledger_advise(err, &why, error);
    if (path != nullptr && access(path, R_OK) != 0)
        return command_fail(error, err_of_errno(errno), "%s: %s", path, strerror(errno));
    if (path == nullptr && await_node(&invocation->target, &n_fetched, &why, error) != APM_OK)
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

int cmd_ledger_refill(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct invocation chosen = *invocation;
    struct cluster_node node;
    struct conf *conf = nullptr;
    struct genesis *genesis = nullptr;
    struct db_console_setup database;

    enum apm_err err = node_conf_open(&invocation->target, &node, &conf, &error);
    chosen.target.node = node.name;
    if (err == APM_OK)
        err = node_conf_genesis(conf, &genesis, &error);
    if (err == APM_OK)
        database = node_conf_database(&invocation->target, conf, "apm2-ledger-refill");
    struct local_refill job = {.conf = conf, .genesis = genesis, .database = &database};
    if (err == APM_OK)
        err = refill(&chosen, &job, &error);
    if (err == APM_OK && say_is_json(invocation))
        (void)printf("{\"blocks\": %llu, \"floor\": %llu}\n", (ull)job.n_blocks, (ull)job.floor);
    else if (err == APM_OK)
        (void)printf("%llu blocks came back. %s has those from %llu on, and with ledger_retention "
                     "%s none is missing\n",
                     (ull)job.n_blocks, node.name, (ull)job.floor + 1,
                     conf_str(conf, SETTING_ledger_retention));
    genesis_destroy(&genesis);
    conf_destroy(&conf);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
