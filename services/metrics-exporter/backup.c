/* The age of this host's backup, for which the file has to be read to its end, and its copy. */
#include "services/metrics-exporter/exporter.h"

#include "common/platform/keys/genesis.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/copy_note.h"

/* The scrape that notices a new file waits this long for the result. The rest of a large file is
 * read between other work. */
constexpr unsigned FIRST_SLICE_MS = 500;
constexpr unsigned SLICE_MS = 20;

static bool find_chain(struct exporter *exporter)
{
    struct genesis *genesis = nullptr;
    struct error_detail detail = {""};

    if (!hash_is_zero(&exporter->chain))
        return true;
    if (genesis_read(conf_str(exporter->env->conf, SETTING_genesis), &genesis, &detail) != APM_OK)
        return false; /* consensus cannot start either, and says why */
    exporter->chain = genesis->chain;
    genesis_destroy(&genesis);
    return true;
}

static void read_on(struct exporter *exporter, uint64_t slice_ms)
{
    struct ledger_watch *backup = &exporter->backup;

    ledger_watch_read(backup, clock_mono_ms() + slice_ms);
    if (!ledger_watch_is_reading(backup) && backup->error.err != APM_OK &&
        backup->error.err != APM_ERR_NOT_FOUND)
        LOG_WARN("backup_unusable", F_STR("path", conf_str(exporter->env->conf, SETTING_backup)),
                 F_STR("detail", backup->error.message), F_STR("next", "apm2 ledger export"));
}

static double whole_seconds(uint64_t time_ms)
{
    const uint64_t time_s = time_ms / 1000;

    return (double)time_s;
}

void backup_measure(struct exporter *exporter)
{
    const struct conf *conf = exporter->env->conf;
    const char *path = conf_str(conf, SETTING_backup);
    struct metrics *metrics = exporter->env->metrics;

    if (disks_is_backup_safe(exporter) && find_chain(exporter)) {
        if (ledger_watch_look(&exporter->backup, path, &exporter->chain, clock_mono_ms()))
            read_on(exporter, FIRST_SLICE_MS);
        exporter->copy = copy_note_read(conf).copy;
    }
    metric_set(metrics, METRIC_backup_time, whole_seconds(exporter->backup.made_ms));
    metric_set(metrics, METRIC_backup_copy_enabled, exporter->copy.is_wanted);
    metric_set(metrics, METRIC_backup_copy_failed, exporter->copy.has_failed);
    metric_set(metrics, METRIC_backup_copy_time, whole_seconds(exporter->copy.copied_ms));
}

void backup_turn(struct exporter *exporter)
{
    if (ledger_watch_is_reading(&exporter->backup))
        read_on(exporter, SLICE_MS);
}
