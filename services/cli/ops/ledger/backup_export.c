#include "services/cli/ops/ledger/backup_export.h"

#include "common/platform/keys/keygen.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/ledger/ledger_advice.h"
#include "services/cli/ops/ledger/ledger_verify.h"
#include "services/cli/ops/ledger/local_refill.h"
#include "services/cli/ops/ledger/own_node.h"
#include "services/cli/ops/ledger/verify_height.h"

/* A node that has just started, or whose validators have changed, hears a quorum by then. */
constexpr unsigned QUORUM_MS = 5000;
constexpr unsigned PAUSE_MS = 200;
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

/* If the database fails, the export says so. */
static bool is_floor_unwanted(const struct own_node *own)
{
    struct local_refill look = {
        .conf = own->conf, .genesis = own->genesis, .database = &own->database};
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

static enum apm_err write_file(const struct own_node *own, struct ledger_export *plan,
                               struct ledger_export_totals *ret_totals, struct command_error *error)
{
    struct ledger_error why = {0};
    const struct db_console_setup *database = &own->database;
    const struct cluster_node *node = &own->node;
    uint64_t executed = 0;
    enum apm_err err = verify_height_await_executed(node, database, &executed, error);
    if (err == APM_OK) {
        plan->is_floor_unwanted = is_floor_unwanted(own);
        const uint64_t height = await_cluster(node, database, plan->may_be_stale ? 0 : QUORUM_MS);
        plan->cluster_height = height > executed ? height : executed;
        err = ledger_scan_open(database, &plan->scan, &why);
    }
    if (err == APM_OK)
        err = verify_blame(ledger_export(plan, ret_totals, &why), plan->genesis, database, &why);
    ledger_scan_close(&plan->scan);
    if (tell_is_watched())
        tell_progress("%s", "");
    return ledger_advise(err, &why, error);
}

enum apm_err backup_export(const struct target *target, const char *path, bool may_replace,
                           struct ledger_export_totals *ret_totals, struct command_error *ret_error)
{
    struct own_node own;
    struct card card;
    struct sign_pair feed_key = {0};

    enum apm_err err = own_node_open(target, "apm2-ledger-export", &own, ret_error);
    if (err == APM_OK)
        err = read_keys(own.conf, &card, &feed_key, ret_error);
    if (err == APM_OK) {
        struct ledger_export plan = {
            .path = path,
            .genesis = own.genesis,
            .card = &card,
            .feed_key = &feed_key,
            .may_replace = may_replace,
            .may_be_stale = target->is_stale,
            .owned_by = conf_str(own.conf, SETTING_data_dir),
            .archive = conf_str(own.conf, SETTING_ledger_archive),
            .progress = ledger_verify_progress,
        };
        err = write_file(&own, &plan, ret_totals, ret_error);
    }
    sign_pair_wipe(&feed_key);
    own_node_close(&own);
    if (err == APM_ERR_NOT_CURRENT)
        command_hint(ret_error,
                     "export on another node, or add --stale for the blocks that this one has");
    if (err == APM_ERR_CORRUPT)
        command_hint(ret_error,
                     "apm2 ledger verify-chain says what is damaged; another node's backup "
                     "serves, too");
    return err;
}
