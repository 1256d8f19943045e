#include <stdio.h>
#include <stdlib.h>

#include "common/platform/ledger/backup/ledger_import.h"
#include "common/platform/ledger/scan/ledger_pages.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/ledger/verify/verify_keep.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/lease/lease_text.h"
#include "services/cli/ledger/archive_report.h"
#include "services/cli/ledger/ledger_advice.h"
#include "services/cli/ledger/verify_height.h"
#include "services/cli/ledger/verify_note.h"

constexpr unsigned PROGRESS_BLOCKS = 500;

typedef unsigned long long ull;

static void show(uint64_t height, uint64_t tip)
{
    if (tell_is_watched() && height % PROGRESS_BLOCKS == 0)
        tell_progress("%llu of %llu blocks", (unsigned long long)height, (unsigned long long)tip);
}

struct verified {
    char source[ID_BYTES_MAX + 1];
    struct verify_totals totals;
    struct verify_finding finding;
    struct archive_report archive;
    uint64_t floor;
    uint64_t executed; /* the height of the node's consensus, or 0 if it is not known */
    uint64_t elapsed_ms;
};

static void print_json(const struct verified *verified)
{
    const struct verify_totals *totals = &verified->totals;
    json_t *archive =
        verified->archive.faults != nullptr ? archive_report_json(&verified->archive) : nullptr;
    char *text = archive != nullptr ? json_dumps(archive, 0) : nullptr;

    (void)printf("{\"ok\": %s, \"blocks\": %llu, \"bundles\": %llu, \"records\": %llu, "
                 "\"last_committed_hash\": \"%s\", \"state_root\": \"%s\", "
                 "\"recoveries\": %llu, \"recovered_height\": %llu, \"first_height\": %llu, "
                 "\"seconds\": %.3f, \"read_from\": \"%s\", \"end_checked\": %s, "
                 "\"floor\": %llu, \"height\": %llu%s%s}\n",
                 verified->archive.totals.n_faults == 0 ? "true" : "false", (ull)totals->blocks,
                 (ull)totals->bundles, (ull)totals->records, hash_to_text(&totals->last_block).text,
                 hash_to_text(&totals->state_root).text, (ull)totals->n_recoveries,
                 (ull)totals->recovered_height, (ull)totals->first_height,
                 (double)verified->elapsed_ms / 1e3, verified->source,
                 verified->executed > 0 ? "true" : "false", (ull)verified->floor,
                 (ull)totals->height, text != nullptr ? ", \"archive\": " : "",
                 text != nullptr ? text : "");
    free(text);
    json_decref(archive);
}

static void print_text(const struct verified *verified)
{
    const struct verify_totals *totals = &verified->totals;

    (void)printf("%s: %llu blocks, %llu bundles, %llu records in %.2f s\n"
                 "last block %s\nstate root %s\nread from %s\n",
                 verified->archive.totals.n_faults == 0 ? "ok" : "the database holds",
                 (ull)totals->blocks, (ull)totals->bundles, (ull)totals->records,
                 (double)verified->elapsed_ms / 1e3, hash_to_text(&totals->last_block).text,
                 hash_to_text(&totals->state_root).text, verified->source);
    if (totals->first_height > verified->floor + 1)
        (void)printf("checked now from height %llu on: an earlier run had checked what is below\n",
                     (ull)totals->first_height);
    if (totals->n_recoveries > 0)
        (void)printf("recovered by T0 at height %llu: from there on it vouches for the chain\n",
                     (ull)totals->recovered_height);
    if (verified->archive.faults != nullptr)
        archive_report_print(&verified->archive);
    else if (verified->floor > 0)
        (void)printf("not checked: the blocks up to %llu, which are pruned. --archive DIR checks "
                     "them in an archive\n",
                     (ull)verified->floor);
    if (verified->executed == 0 && totals->height > 0)
        (void)printf("not checked: whether blocks are missing at the end. Only the node's running "
                     "consensus knows that\n");
}

static int report_finding(const struct invocation *invocation, const char *source,
                          const struct verify_finding *finding)
{
    char record[ID_BYTES_MAX + 64] = ""; /* a proof, or a block that is missing, has none */
    if (finding->space[0] != 0)
        (void)snprintf(record, sizeof(record), ", namespace %s, first bad sequence %llu",
                       finding->space, (unsigned long long)finding->seq);
    if (say_is_json(invocation))
        (void)printf("{\"ok\": false, \"table\": \"%s\", \"namespace\": \"%s\", \"seq\": %llu, "
                     "\"height\": %llu, \"message\": \"%s\", \"read_from\": \"%s\"}\n",
                     finding->table, finding->space, (unsigned long long)finding->seq,
                     (unsigned long long)finding->height, finding->text, source);
    else
        (void)printf("BAD: table %s, height %llu%s: %s\nread from %s\n", finding->table,
                     (unsigned long long)finding->height, record, finding->text, source);
    if (!say_is_json(invocation) && invocation->option[OPTION_from_db] == nullptr)
        (void)printf("next: %s\n", say_next(invocation, "apm2 ledger repair").text);
    return apm_err_exit(APM_ERR_CORRUPT);
}

static struct db_console_setup choose_database(const struct invocation *invocation,
                                               const struct conf *conf)
{
    struct db_console_setup setup =
        node_conf_database(&invocation->target, conf, "apm2-verify-chain");

    if (has_option(invocation, OPTION_from_db)) {
        setup.conninfo = invocation->option[OPTION_from_db];
        setup.owned_by = nullptr;
    }
    return setup;
}

/* In this user's cache: $XDG_CACHE_HOME/apm2, or ~/.cache/apm2. */
static void open_keep(struct verify_keep *keep, const struct hash *chain, const char *node,
                      bool is_new)
{
    char dir[VERIFY_KEEP_DIR_BYTES];
    const bool is_known =
        cluster_files_user_dir("XDG_CACHE_HOME", ".cache", "apm2", dir, sizeof(dir));

    verify_keep_open(keep, is_known ? dir : "", chain, node, is_new);
}

/* A backup. */
static int check_file(const struct invocation *invocation, const char *path)
{
    struct command_error error = {0};
    struct ledger_error fault = {0};
    struct conf *conf = nullptr;
    struct genesis *genesis = nullptr;
    struct db_console_setup setup;
    struct ledger_import_report found = {0};

    enum apm_err err = node_conf_read(&invocation->target, &conf, &error);
    if (err == APM_OK)
        err = node_conf_genesis(conf, &genesis, &error);
    if (err == APM_OK)
        setup = node_conf_database(&invocation->target, conf, "apm2-verify-chain");
    if (err == APM_OK) {
        const struct ledger_import plan = {.path = path, .genesis = genesis, .database = &setup};
        err = ledger_check(&plan, &found, &fault);
        if (err != APM_OK)
            (void)command_fail(&error, err, "%s: %s", path, fault.message);
    }
    genesis_destroy(&genesis);
    conf_destroy(&conf);
    if (err != APM_OK)
        return say_error(invocation, &error);
    char when[LEASE_TIME_BYTES];
    lease_time_text(found.source.time_ms, when);
    if (say_is_json(invocation))
        (void)printf("{\"ok\": true, \"height\": %llu, \"time_ms\": %llu, \"node\": \"%s\", "
                     "\"floor\": %llu}\n",
                     (unsigned long long)found.height, (unsigned long long)found.source.time_ms,
                     found.source.card.id, (ull)found.source.floor);
    else if (found.source.floor > 0)
        (void)printf(
            "ok: a backup of %s, a saved state and the blocks up to %llu, without the pruned "
            "ones up to %llu, made at %s\n",
            found.source.card.id, (ull)found.height, (ull)found.source.floor, when);
    else
        (void)printf("ok: a backup of %s, blocks 1 to %llu, made at %s\n", found.source.card.id,
                     (unsigned long long)found.height, when);
    return 0;
}

/* Damage counts wherever it was found, and a good result only if everything was checked. */
static void note_result(const struct invocation *invocation, const struct cluster_node *node,
                        enum apm_err err, uint64_t height)
{
    bool is_whole = invocation->target.space == nullptr && !has_option(invocation, OPTION_new);
    bool is_damaged = err == APM_ERR_CORRUPT || err == APM_ERR_DB_DAMAGED;

    if (invocation->option[OPTION_from_db] == nullptr &&
        (is_damaged || (err == APM_OK && is_whole)))
        verify_note(node, is_damaged, height);
}

static enum apm_err check_chain(const struct invocation *invocation, const struct conf *conf,
                                struct verify_plan *plan, struct verified *verified,
                                struct ledger_error *why)
{
    const char *folder = invocation->option[OPTION_archive];
    /* A part of the records, or somebody else's database, is checked from the beginning. */
    bool is_whole =
        invocation->target.space == nullptr && invocation->option[OPTION_from_db] == nullptr;
    struct verify_archive archive = {plan->genesis, folder, plan->scan, show, nullptr, nullptr};
    struct verify_keep keep;

    open_keep(&keep, &plan->genesis->chain, conf_str(conf, SETTING_node),
              has_option(invocation, OPTION_new));
    plan->keep = is_whole ? &keep : nullptr;
    enum apm_err err = ledger_scan_floor_height(plan->scan, &verified->floor, why);
    if (err == APM_OK)
        err = verify_chain(plan, &verified->totals, &verified->finding, why);
    if (err == APM_OK && folder != nullptr)
        err = archive_report_make(&archive, &verified->archive, why);
    if (tell_is_watched())
        tell_progress("%s", "");
    plan->keep = nullptr;
    return err;
}

static enum apm_err check_database(const struct invocation *invocation, struct verified *verified,
                                   struct command_error *error)
{
    const bool is_own = invocation->option[OPTION_from_db] == nullptr;
    struct conf *conf = nullptr;
    struct genesis *genesis = nullptr;
    struct cluster_node node;
    struct db_console_setup setup;
    struct ledger_error why = {0};
    struct verify_plan plan = {.space = invocation->target.space, .progress = show};

    enum apm_err err = node_conf_open(&invocation->target, &node, &conf, error);
    if (err == APM_OK)
        err = node_conf_genesis(conf, &genesis, error);
    if (err == APM_OK)
        setup = choose_database(invocation, conf);
    if (err == APM_OK && !has_option(invocation, OPTION_new))
        err = ledger_pages_check(&setup, &why);
    if (err == APM_OK && is_own)
        err = verify_height_await_executed(&node, &setup, &(uint64_t){0}, error);
    if (err == APM_OK)
        err = ledger_scan_open(&setup, &plan.scan, &why);
    plan.genesis = genesis;
    if (err == APM_OK)
        err = verify_blame(check_chain(invocation, conf, &plan, verified, &why), genesis, &setup,
                           &why);
    ledger_scan_close(&plan.scan);
    err = ledger_advise(err, &why, error);
    if (err == APM_OK && is_own)
        err = verify_height(&node, &setup, &verified->finding, &verified->executed, error);
    if (genesis != nullptr)
        note_result(invocation, &node, err,
                    err == APM_OK ? verified->totals.height : verified->finding.height);
    if (conf != nullptr && is_own)
        (void)snprintf(verified->source, sizeof(verified->source), "%s",
                       conf_str(conf, SETTING_node));
    genesis_destroy(&genesis);
    conf_destroy(&conf);
    return err;
}

int cmd_ledger_verify_chain(const struct invocation *invocation)
{
    if (invocation->n_args == 1 && has_option(invocation, OPTION_archive))
        return say_usage(invocation, "name a backup or --archive, not both: an archive is checked "
                                     "together with the node's database");
    if (invocation->n_args == 1)
        return check_file(invocation, invocation->args[0]);
    struct command_error error = {0};
    /* A connection string may hold a password. */
    struct verified verified = {.source = "--from-db"};
    const uint64_t began_ms = clock_mono_ms();
    enum apm_err err = check_database(invocation, &verified, &error);
    int code = verified.archive.totals.n_faults > 0 ? apm_err_exit(APM_ERR_CORRUPT) : 0;

    verified.elapsed_ms = clock_mono_ms() - began_ms;
    if (err == APM_ERR_CORRUPT && verified.finding.table != nullptr)
        code = report_finding(invocation, verified.source, &verified.finding);
    else if (err != APM_OK)
        code = say_error(invocation, &error);
    else if (say_is_json(invocation))
        print_json(&verified);
    else
        print_text(&verified);
    archive_report_release(&verified.archive);
    return code;
}
