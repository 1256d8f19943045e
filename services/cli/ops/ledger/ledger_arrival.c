#include "services/cli/ops/ledger/ledger_arrival.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/new_file.h"
#include "services/cli/ops/ledger/local_refill.h"

/* Who copies it writes at least this often. */
constexpr unsigned COPY_PAUSE_S = 2;
/* A copy that stands still for longer has ended, whatever it lacks. */
constexpr unsigned COPY_PAUSE_MAX_S = 20;

static void tell(struct ledger_arrival *arrival, const char *path,
                 const struct ledger_import_report *report)
{
    unsigned long long height = report->height, theirs = report->source.height;
    const char *id = report->source.card.id;
    size_t size = sizeof(arrival->text);
    char from[64] = "";
    if (report->n_refilled > 0) {
        (void)snprintf(arrival->text, size,
                       "%s of %s: %llu older blocks were taken in; the node has those from %llu on",
                       path, id, (unsigned long long)report->n_refilled,
                       (unsigned long long)report->floor + 1);
        return;
    }
    switch (report->result) {
    case LEDGER_IMPORTED:
        if (report->floor > 0)
            (void)snprintf(from, sizeof(from), " without the pruned blocks up to %llu,",
                           (unsigned long long)report->floor);
        (void)snprintf(
            arrival->text, size,
            "%s of %s: taken in%s up to block %llu; the node gets the rest from the others", path,
            id, from, height);
        return;
    case LEDGER_KEPT:
        (void)snprintf(
            arrival->text, size,
            "%s of %s ends at block %llu: not needed, the node's own ledger is intact up "
            "to block %llu%s",
            path, id, theirs, height,
            report->source.floor >= report->floor ? ""
            : theirs < report->floor              ? ", and begins above the file's end"
                                     : ", and its ledger_retention keeps no older blocks");
        return;
    case LEDGER_DAMAGED:
    case LEDGER_CUT:
        (void)snprintf(arrival->text, size,
                       "%s of %s ends at block %llu: of no use, the node's own ledger is intact "
                       "up to block %llu, and damaged after it. Next: apm2 ledger repair",
                       path, id, theirs, height);
        return;
    }
}

/* Those that another attempt could not cure. */
static bool is_final(enum apm_err err)
{
    return err == APM_ERR_CORRUPT || err == APM_ERR_GENESIS;
}

static const char *next_step(enum apm_err err)
{
    if (err == APM_ERR_DENIED)
        return "make it readable for the node's user";
    if (err == APM_ERR_PROGRAM_TOO_OLD)
        return SAY_INSTALL_NEWER;
    if (err == APM_ERR_BUSY)
        return "apm2d stops consensus for a moment; without apm2d, restart consensus";
    return is_final(err) ? "copy another backup there"
                         : "it is tried again when the node is restarted";
}

/* Somebody may still be copying it. */
static void wait_until_whole(const char *path)
{
    struct stat before, info = {.st_size = 0};
    if (stat(path, &info) != 0 || clock_wall_ms() / 1000 > (uint64_t)info.st_mtime + COPY_PAUSE_S)
        return;
    do {
        before = info;
        (void)sleep(COPY_PAUSE_S);
    } while (stat(path, &info) == 0 &&
             (info.st_size != before.st_size || info.st_mtime != before.st_mtime));
}

static bool may_still_grow(const char *path)
{
    struct stat info;
    return stat(path, &info) == 0 &&
           clock_wall_ms() / 1000 <= (uint64_t)info.st_mtime + COPY_PAUSE_MAX_S;
}

static void put_away(const char *path, const char *suffix)
{
    char name[PATH_MAX];
    int size = snprintf(name, sizeof(name), "%s.%s", path, suffix);
    /* If it cannot be moved, the next start finds it again, which is harmless. */
    if (size > 0 && (size_t)size < sizeof(name) && new_file_move(path, name) != APM_OK)
        return;
}

enum apm_err ledger_arrival_import(const char *data_dir, const struct ledger_import *plan,
                                   struct ledger_import_report *ret_report,
                                   struct ledger_error *ret_error)
{
    char path[PATH_MAX];
    enum apm_err err = ledger_import(plan, ret_report, ret_error);

    if (err != APM_OK || ret_report->result != LEDGER_IMPORTED || ret_report->proof_size == 0)
        return err;
    (void)snprintf(path, sizeof(path), "%s/" LEDGER_PROOF_NAME, data_dir);
    err = new_file_replace(path, span_of(ret_report->proof, ret_report->proof_size), 0644);
    return err == APM_OK ? err
                         : ledger_fail(ret_error, err, "%s: %s", path, file_write_err_text(err));
}

static enum apm_err take(const struct conf *conf, const struct db_console_setup *database,
                         const char *path, struct ledger_import_report *ret_report,
                         struct ledger_error *error)
{
    struct error_detail detail = {""};
    struct genesis *genesis = nullptr;
    if (genesis_read(conf_str(conf, SETTING_genesis), &genesis, &detail) != APM_OK)
        return ledger_fail(error, APM_ERR_CONFIG, "%s", detail.text);
    const struct ledger_import plan = {.path = path, .genesis = genesis, .database = database};
    enum apm_err err =
        ledger_arrival_import(conf_str(conf, SETTING_data_dir), &plan, ret_report, error);
    if (err == APM_OK && ret_report->result == LEDGER_KEPT) {
        struct local_refill older = {.conf = conf, .genesis = genesis, .database = database};
        err = local_refill_run(&older, path, error);
        err = err == APM_ERR_NOT_FOUND ? APM_OK : err;
        ret_report->floor = older.floor;
        ret_report->n_refilled = older.n_blocks;
    }
    genesis_destroy(&genesis);
    return err;
}

struct ledger_arrival ledger_arrival_take(const struct conf *conf,
                                          const struct db_console_setup *database)
{
    struct ledger_arrival arrival = {0};
    struct ledger_import_report report = {0};
    struct ledger_error error = {0};
    char path[PATH_MAX];
    int size =
        snprintf(path, sizeof(path), "%s/%s", conf_str(conf, SETTING_data_dir), LEDGER_FILE_NAME);
    if (size < 0 || (size_t)size >= sizeof(path) || access(path, F_OK) != 0)
        return arrival;
    arrival.is_there = true;
    wait_until_whole(path);
    enum apm_err err = take(conf, database, path, &report, &error);
    while (err == APM_ERR_CORRUPT && report.is_cut_short && may_still_grow(path)) {
        (void)sleep(COPY_PAUSE_S);
        err = take(conf, database, path, &report, &error);
    }
    if (err == APM_OK) {
        tell(&arrival, path, &report);
        put_away(path, "taken");
        return arrival;
    }
    arrival.is_waiting = err == APM_ERR_BUSY;
    (void)snprintf(arrival.text, sizeof(arrival.text),
                   "%s is %s: %s. The node goes on with what it had. Next: %s", path,
                   is_final(err) ? "refused" : "not taken in yet", error.message, next_step(err));
    if (is_final(err))
        put_away(path, "refused");
    return arrival;
}
