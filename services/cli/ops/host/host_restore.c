#include "services/cli/ops/host/host_restore.h"

#include <unistd.h>

#include "common/platform/ledger/verify/verify_chain.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "common/platform/service/pause_file.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/governance/card_signer.h"
#include "services/cli/ops/host/host_database.h"
#include "services/cli/ops/host/node_card.h"
#include "services/cli/ops/ledger/ledger_advice.h"
#include "services/cli/ops/ledger/ledger_arrival.h"

constexpr unsigned ANSWER_MS = 2000;

struct restore {
    struct target host;
    const struct restore_request *request;
    struct genesis *genesis;
    struct cluster_node node;
    struct conf *conf; /* nullptr: the host has no settings yet */
    struct card card;
    struct ledger_import plan;
    struct ledger_import_report report;
    struct command_error *error;
};

/* ---- before anything is changed ---- */

static enum apm_err refuse_backup(struct restore *restore, const struct ledger_error *why)
{
    return command_fail(restore->error, why->err, "%s is refused: %s", restore->plan.path,
                        why->message);
}

static enum apm_err check_files(struct restore *restore)
{
    struct error_detail detail = {""};
    struct ledger_error why = {0};
    enum apm_err err = genesis_read(restore->request->genesis, &restore->genesis, &detail);

    if (err != APM_OK)
        return command_fail(restore->error, err, "%s", detail.text);
    restore->plan.genesis = restore->genesis;
    if (restore->plan.path == nullptr)
        return APM_OK;
    return ledger_read_through(&restore->plan, &why) == APM_OK ? APM_OK
                                                               : refuse_backup(restore, &why);
}

static enum apm_err check_chain(struct restore *restore)
{
    const char *path = conf_str(restore->conf, SETTING_genesis);
    struct genesis *own = nullptr;

    if (access(path, F_OK) != 0)
        return APM_OK;
    enum apm_err err = node_conf_genesis(restore->conf, &own, restore->error);
    if (err == APM_OK && !hash_eq(&own->chain, &restore->genesis->chain))
        err = command_fail(restore->error, APM_ERR_GENESIS,
                           "this host is a node of another cluster, as %s says", path);
    genesis_destroy(&own);
    return err;
}

static enum apm_err check_stopped(struct restore *restore)
{
    const struct question question = {.verb = "status", .timeout_ms = ANSWER_MS};
    struct command_error ignored = {0};
    json_t *status = nullptr;

    if (ask_one(&restore->node, &question, &status, &ignored) != APM_OK)
        return APM_OK;
    json_decref(status);
    (void)command_fail(restore->error, APM_ERR_BUSY, "%s is running", restore->node.name);
    command_hint(restore->error, "stop the node first: %-s",
                 restore->node.dir[0] != 0                         ? "apm2 dev down"
                 : cluster_host_of(&restore->node) == HOST_SYSTEMD ? "systemctl stop apm2d"
                                                                   : "apm2 service stop");
    return APM_ERR_BUSY;
}

static enum apm_err check_host(struct restore *restore)
{
    const char *config = restore->host.config;

    if (config != nullptr && access(config, F_OK) != 0)
        return APM_OK;
    enum apm_err err =
        node_conf_open(&restore->host, &restore->node, &restore->conf, restore->error);
    if (err == APM_OK)
        err = check_chain(restore);
    return err == APM_OK ? check_stopped(restore) : err;
}

/* ---- the node ---- */

static bool is_set_up(const struct restore *restore)
{
    const struct host_request *given = &restore->request->host;

    return restore->conf != nullptr && node_card_exists(restore->conf) && given->id == nullptr &&
           given->address == nullptr && given->db == nullptr;
}

static enum apm_err set_up(struct restore *restore)
{
    enum apm_err err;

    /* A node of a development cluster always has its settings. */
    if (is_set_up(restore) || restore->host.config == nullptr) {
        err = node_card_have(restore->request->host.protection, restore->conf, restore->node.name,
                             &restore->card, restore->error);
        return err == APM_OK ? host_database_make(restore->conf, restore->error) : err;
    }
    conf_destroy(&restore->conf);
    err = host_setup(&restore->host, &restore->request->host, &restore->card, restore->error);
    return err == APM_OK
               ? node_conf_open(&restore->host, &restore->node, &restore->conf, restore->error)
               : err;
}

/* Without a backup, the ledger in the node's database has to hold. */
static enum apm_err check_own(struct restore *restore, const struct db_console_setup *database)
{
    struct verify_plan plan = {.genesis = restore->genesis};
    struct verify_totals totals = {0};
    struct verify_finding finding = {0};
    struct ledger_error why = {0};
    enum apm_err err = ledger_scan_open(database, &plan.scan, &why);

    if (err == APM_OK)
        err = verify_chain(&plan, &totals, &finding, &why);
    ledger_scan_close(&plan.scan);
    err = verify_blame(verify_explain(err, &finding, &why), plan.genesis, database, &why);
    if (err == APM_OK && totals.height == 0)
        err = ledger_fail(&why, APM_ERR_USAGE, "the node's database has no block: name a BACKUP");
    restore->report.source.height = totals.height;
    return ledger_advise(err, &why, restore->error);
}

static enum apm_err import(struct restore *restore)
{
    const struct ledger_import_report *report = &restore->report;
    struct ledger_import plan = restore->plan;
    const struct db_console_setup database =
        node_conf_database(&restore->host, restore->conf, "apm2");
    struct ledger_error why = {0};

    if (plan.path == nullptr)
        return check_own(restore, &database);
    plan.database = &database;
    if (ledger_arrival_import(conf_str(restore->conf, SETTING_data_dir), &plan, &restore->report,
                              &why) != APM_OK)
        return refuse_backup(restore, &why);
    if (report->result != LEDGER_DAMAGED && report->height <= report->source.height)
        return APM_OK;
    (void)command_fail(restore->error, APM_ERR_REJECTED,
                       "%s is older than the node's own ledger, which stays: the backup ends at "
                       "block %llu, and the ledger is intact up to block %llu",
                       plan.path, (unsigned long long)report->source.height,
                       (unsigned long long)report->height);
    command_hint(restore->error,
                 "start the node, and restore the others from its `apm2 ledger "
                 "export FILE`. If its keys are lost, repeat this without the backup");
    return APM_ERR_REJECTED;
}

/* The recovery names the new record, so the node cannot sign in any earlier epoch with it. */
static enum apm_err renew_record(struct restore *restore)
{
    const char *own = conf_str(restore->conf, SETTING_key_file);
    const struct card_signer signer = card_signer_of_node(restore->conf, own, restore->error);
    const bool has_signer = signer.command.program[0] != 0;
    struct error_detail detail = {""};

    if (has_signer ? !card_signer_can_replace_record(&signer, &restore->card)
                   : keygen_has_record(own, &restore->card))
        return APM_OK;
    enum apm_err err = keygen_renew_in_place(own, has_signer ? &signer.for_keygen : nullptr,
                                             &restore->card, &detail);
    if (err != APM_OK)
        return command_fail(restore->error, err, "%s", detail.text);
    tell_warning("%s had no usable safety record: it has a new one, and a new card",
                 restore->card.id);
    return APM_OK;
}

/* Genesis comes last: without it the node cannot start. */
static enum apm_err finish(struct restore *restore)
{
    const char *path = conf_str(restore->conf, SETTING_data_dir);
    enum apm_err err = pause_file_set_restored(path);
    struct buf bytes;

    if (err == APM_OK && access(conf_str(restore->conf, SETTING_genesis), F_OK) != 0) {
        path = conf_str(restore->conf, SETTING_genesis);
        err = file_read(restore->request->genesis, GENESIS_BYTES_MAX, &bytes);
        if (err == APM_OK) {
            err = new_file_write(path, buf_span(&bytes), 0644);
            buf_release(&bytes);
        }
    }
    return err == APM_OK
               ? err
               : command_fail(restore->error, err, "%s: %s", path, file_write_err_text(err));
}

enum apm_err host_restore(const struct target *target, const struct restore_request *request,
                          struct restored *ret_restored, struct command_error *ret_error)
{
    static enum apm_err (*const steps[])(struct restore *) = {
        check_files, check_host, set_up, import, renew_record, finish,
    };
    struct restore restore = {
        .host = target->node != nullptr ? *target : host_target(target),
        .request = request,
        .plan.path = request->backup,
        .error = ret_error,
    };
    enum apm_err err = APM_OK;

    for (size_t i = 0; i < N_ELEMENTS(steps) && err == APM_OK; i++)
        err = steps[i](&restore);
    if (err == APM_OK) {
        *ret_restored = (struct restored){.card = restore.card,
                                          .height = restore.report.source.height,
                                          .time_ms = restore.report.source.time_ms};
        (void)keygen_sibling(conf_str(restore.conf, SETTING_key_file), "card.json",
                             ret_restored->card_path, sizeof(ret_restored->card_path));
    }
    conf_destroy(&restore.conf);
    genesis_destroy(&restore.genesis);
    return err;
}
