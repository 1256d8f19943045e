#include <stdio.h>
#include <string.h>

#include "common/platform/keys/keygen.h"
#include "common/platform/ledger/backup/ledger_export.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/os/clock.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/lease/lease_text.h"
#include "services/cli/ledger/ledger_advice.h"
#include "services/cli/ledger/local_refill.h"
#include "services/cli/ledger/verify_height.h"

constexpr unsigned PROGRESS_BLOCKS = 500;
/* A node that has just started, or whose validators have changed, hears a quorum by then. */
constexpr unsigned QUORUM_MS = 5000;
constexpr unsigned PAUSE_MS = 200;

static void show(uint64_t height, uint64_t tip)
{
    if (tell_is_watched() && height % PROGRESS_BLOCKS == 0)
        tell_progress("%llu of %llu blocks", (unsigned long long)height, (unsigned long long)tip);
}

static enum apm_err read_keys(const struct conf *conf, struct card *ret_card,
                              struct sign_pair *ret_feed_key, struct command_error *error)
{
    const char *key_file = conf_str(conf, SETTING_key_file);
    struct error_detail detail = {""};
    char path[1100];
    if (!keygen_sibling(key_file, "card.json", path, sizeof(path)))
        return command_fail(error, APM_ERR_CONFIG, "key_file: must be a path that ends in .pem");
    enum apm_err err = card_read(path, ret_card, &detail);
    if (err == APM_OK && keygen_sibling(key_file, "feed.pem", path, sizeof(path)))
        err = keyfile_read_sign(path, ret_feed_key, &detail);
    if (err == APM_OK)
        return APM_OK;
    (void)command_fail(error, err, "%s", detail.text);
    if (err == APM_ERR_DENIED)
        command_hint(error, "repeat it as root, or as the user that the node runs as");
    return err;
}

static int report(const struct invocation *invocation, const struct ledger_export_totals *totals,
                  uint64_t elapsed_ms)
{
    unsigned long long height = totals->height, bytes = totals->bytes, time_ms = totals->time_ms;
    unsigned long long floor = totals->floor;
    double seconds = (double)elapsed_ms / 1e3;
    if (say_is_json(invocation))
        (void)printf("{\"height\": %llu, \"time_ms\": %llu, \"bytes\": %llu, \"seconds\": %.3f, "
                     "\"floor\": %llu, \"is_current\": %s}\n",
                     height, time_ms, bytes, seconds, floor, totals->is_current ? "true" : "false");
    else if (floor > 0)
        (void)printf("a saved state and the blocks up to %llu, without the pruned ones up to %llu; "
                     "%llu bytes, in %.2f s\n",
                     height, floor, bytes, seconds);
    else
        (void)printf("blocks 1 to %llu, %llu bytes, in %.2f s\n", height, bytes, seconds);
    if (!totals->is_current && !say_is_json(invocation)) {
        char when[LEASE_TIME_BYTES];
        lease_time_text(totals->time_ms, when);
        (void)printf("stale: it is dated %s, like its last block\n", when);
    }
    return 0;
}

static void tell_fate(const struct ledger_export_totals *totals)
{
    const unsigned long long first = totals->old_floor + 1;
    const unsigned long long last =
        totals->old_height < totals->floor ? totals->old_height : totals->floor;

    if (totals->fate == BACKUP_KEPT_CUT)
        (void)fprintf(
            stderr, "the earlier backup has blocks that a recovery has cut, so it is kept as %s\n",
            totals->kept_as);
    else if (totals->kept_as[0] != 0)
        (void)fprintf(stderr,
                      "the earlier backup has the blocks %llu to %llu, which this one lacks, so it "
                      "is kept as %s\n",
                      first, last, totals->kept_as);
}

/* If the database fails, the export says so. */
static bool is_floor_unwanted(struct local_refill look)
{
    struct ledger_error ignored = {0};

    return local_refill_run(&look, nullptr, &ignored) == APM_OK && look.is_floor_unwanted;
}

/* UINT64_MAX: it is not known. */
static uint64_t await_cluster(const struct cluster_node *node,
                              const struct db_console_setup *database, uint64_t patience_ms)
{
    const uint64_t end_ms = clock_mono_ms() + patience_ms;
    uint64_t height;

    while ((height = verify_height_await_cluster(node, database)) == UINT64_MAX &&
           clock_mono_ms() < end_ms)
        clock_sleep_ms(PAUSE_MS);
    return height;
}

static enum apm_err write_file(const struct cluster_node *node, const struct local_refill *own,
                               struct ledger_export *plan, struct ledger_export_totals *ret_totals,
                               struct command_error *error)
{
    struct ledger_error why = {0};
    const struct db_console_setup *database = own->database;
    uint64_t executed = 0;
    enum apm_err err = verify_height_await_executed(node, database, &executed, error);
    if (err == APM_OK) {
        plan->is_floor_unwanted = is_floor_unwanted(*own);
        const uint64_t height = await_cluster(node, database, plan->may_be_stale ? 0 : QUORUM_MS);
        plan->cluster_height = height > executed ? height : executed;
        err = ledger_scan_open(database, &plan->scan, &why);
    }
    if (err == APM_OK)
        err = verify_blame(ledger_export(plan, ret_totals, &why), plan->genesis, database, &why);
    ledger_scan_close(&plan->scan);
    if (tell_is_watched())
        tell_progress("%s", "");
    if (err == APM_OK)
        tell_fate(ret_totals);
    return ledger_advise(err, &why, error);
}

int cmd_ledger_export(const struct invocation *invocation)
{
    struct command_error error = {0};
    struct cluster_node node;
    struct conf *conf = nullptr;
    struct genesis *genesis = nullptr;
    struct db_console_setup database;
    struct card card;
    struct sign_pair feed_key = {0};
    struct ledger_export_totals totals = {0};
    uint64_t began_ms = clock_mono_ms();

    if (strcmp(invocation->args[0], "-") == 0) {
        (void)command_fail(&error, APM_ERR_USAGE,
                           "a backup is written to a file, not to standard output");
        command_hint(&error, "apm2 ledger export ledger.db");
        return say_error(invocation, &error);
    }
    enum apm_err err = node_conf_open(&invocation->target, &node, &conf, &error);
    if (err == APM_OK)
        err = node_conf_genesis(conf, &genesis, &error);
    if (err == APM_OK)
        err = read_keys(conf, &card, &feed_key, &error);
    if (err == APM_OK)
        database = node_conf_database(&invocation->target, conf, "apm2-ledger-export");
    if (err == APM_OK) {
        struct ledger_export plan = {
            .path = invocation->args[0],
            .genesis = genesis,
            .card = &card,
            .feed_key = &feed_key,
            .may_replace = has_option(invocation, OPTION_yes),
            .may_be_stale = invocation->target.is_stale,
            .owned_by = conf_str(conf, SETTING_data_dir),
            .archive = conf_str(conf, SETTING_ledger_archive),
            .progress = show,
        };
        const struct local_refill own = {.conf = conf, .genesis = genesis, .database = &database};
        err = write_file(&node, &own, &plan, &totals, &error);
    }
    sign_pair_wipe(&feed_key);
    genesis_destroy(&genesis);
    conf_destroy(&conf);
    if (err == APM_ERR_NOT_CURRENT)
        command_hint(&error,
                     "export on another node, or add --stale for the blocks that this one has");
    if (err == APM_ERR_CORRUPT)
        command_hint(&error, "apm2 ledger verify-chain says what is damaged; another node's backup "
                             "serves, too");
    return err == APM_OK ? report(invocation, &totals, clock_mono_ms() - began_ms)
                         : say_error(invocation, &error);
}
