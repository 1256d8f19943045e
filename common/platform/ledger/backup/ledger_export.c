#include "common/platform/ledger/backup/ledger_export.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/ledger/file/archive_list.h"
#include "common/platform/ledger/file/ledger_dump.h"
#include "common/platform/ledger/query/ledger_state.h"
#include "common/platform/ledger/verify/verify_chain.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/new_file.h"
#include "common/platform/ledger/backup/ledger_observations.h"

struct exporter {
    const struct ledger_export *plan;
    struct ledger_writer *writer;
    uint64_t tip;
    struct ledger_error *error;
};

/* What the backup at this path holds; all zero: there is none, or it is damaged.
 * REJECTED: it is something else, which is not ours to replace. */
static enum apm_err measure(const struct ledger_export *plan, struct ledger_source *ret_old,
                            struct ledger_error *error)
{
    struct ledger_reader *reader = nullptr;
    struct wire_message *record = mem_new(1, sizeof(*record));
    struct ledger_error ignored = {0};
    enum apm_err err = ledger_reader_open(plan->path, &plan->genesis->chain, &reader, &ignored);
    const char *objection = nullptr;
    if (err == APM_ERR_GENESIS)
        objection = "it is a backup of another cluster";
    else if (err != APM_ERR_NOT_FOUND && !ledger_reader_has_mark(reader))
        objection = err == APM_ERR_CORRUPT ? "it is no backup" : "it cannot be read";
    while (err == APM_OK)
        err = ledger_reader_next(reader, record, &ignored);
    *ret_old = err == APM_ERR_NOT_FOUND ? *ledger_reader_source(reader)
                                        : (struct ledger_source){.height = 0};
    ledger_reader_close(&reader);
    free(record);
    return objection != nullptr && !plan->may_replace
               ? ledger_fail(error, APM_ERR_REJECTED, "%s stays: %s", plan->path, objection)
               : APM_OK;
}

static uint64_t archived_height(const char *folder)
{
    struct archive_list list = {0};
    struct ledger_error ignored = {0};

    if (folder[0] == 0 || archive_list_read(folder, &list, &ignored) != APM_OK)
        return 0;
    const uint64_t reach = archive_list_reach(&list);
    archive_list_release(&list);
    return reach;
}

static void name_kept(const char *path, uint64_t recovery, struct ledger_export_totals *totals)
{
    if (totals->fate == BACKUP_KEPT_CUT)
        (void)snprintf(totals->kept_as, sizeof(totals->kept_as), "%s.cut-%llu", path,
                       (unsigned long long)recovery);
    else if (totals->fate == BACKUP_KEPT_WHOLE || totals->fate == BACKUP_KEPT_OLDER)
        (void)snprintf(totals->kept_as, sizeof(totals->kept_as), "%s.%s", path,
                       totals->fate == BACKUP_KEPT_WHOLE ? "whole" : "older");
}

static enum apm_err judge_old(struct exporter *exporter, struct ledger_export_totals *totals)
{
    const struct ledger_export *plan = exporter->plan;
    struct epoch_step recovery = {0};
    struct ledger_source old;
    enum apm_err err = measure(plan, &old, exporter->error);
    const struct backup_facts facts = {
        .old_floor = old.floor,
        .old_height = old.height,
        .floor = totals->floor,
        .height = exporter->tip,
        .is_cut = verify_is_cut(plan->genesis, plan->scan, &old, &recovery),
        .archived = archived_height(plan->archive),
        .is_floor_unwanted = plan->is_floor_unwanted,
        .may_replace = plan->may_replace,
    };

    totals->fate = backup_fate_of(&facts);
    totals->old_floor = old.floor;
    totals->old_height = old.height;
    if (err == APM_OK && totals->fate == BACKUP_STAYS)
        err = ledger_fail(exporter->error, APM_ERR_REJECTED,
                          "%s stays: it goes up to block %llu, and the node only to block %llu",
                          plan->path, (unsigned long long)old.height,
                          (unsigned long long)exporter->tip);
    if (err == APM_ERR_REJECTED)
        exporter->error->cause = LEDGER_CAUSE_TARGET_KEPT;
    name_kept(ledger_writer_path(exporter->writer), recovery.epoch, totals);
    return err;
}

/* Appends a number while another file has the name. Returns true if the name is a link to `path`
 * already, as after an export that was interrupted. */
static bool find_free_name(const char *path, struct ledger_export_totals *totals)
{
    const size_t size = strlen(totals->kept_as);
    struct stat own, other;

    for (unsigned number = 2; lstat(totals->kept_as, &other) == 0; number++) {
        if (stat(path, &own) == 0 && own.st_dev == other.st_dev && own.st_ino == other.st_ino)
            return true;
        (void)snprintf(totals->kept_as + size, sizeof(totals->kept_as) - size, ".%u", number);
    }
    return false;
}

/* With a link, the usual name has a backup at every moment. Some file systems have no links. */
static enum apm_err keep_old(struct exporter *exporter, struct ledger_export_totals *totals)
{
    const char *path = ledger_writer_path(exporter->writer), *name = totals->kept_as;

    (void)chmod(path, 0600); /* an earlier version may have written it */
    enum apm_err err =
        find_free_name(path, totals) || link(path, name) == 0 ? APM_OK : new_file_move(path, name);
    return err == APM_OK
               ? err
               : ledger_fail(exporter->error, err, "%s: %s", name, file_write_err_text(err));
}

static enum apm_err refuse_stale(const struct exporter *exporter)
{
    const unsigned long long tip = exporter->tip, wanted = exporter->plan->cluster_height;

    if (wanted == UINT64_MAX)
        return ledger_fail(exporter->error, APM_ERR_NOT_CURRENT,
                           "no backup was written: the node is stopped or hears no quorum, so its "
                           "%llu blocks may be behind the cluster",
                           tip);
    return ledger_fail(exporter->error, APM_ERR_NOT_CURRENT,
                       "no backup was written: the node's database is behind the cluster, at block "
                       "%llu of %llu",
                       tip, wanted);
}

/* Readers tell from the date alone that a backup was behind, so the format stays the released one.
 */
static enum apm_err choose_date(struct exporter *exporter, struct ledger_export_totals *totals)
{
    static const struct db_statement time_of = {
        .sql = "SELECT max(time_ms) FROM block_v1 WHERE height = $1::bigint"};
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_scan_ask(
        exporter->plan->scan, DB_QUERY(&time_of, db_u64(exporter->tip)), &rows, exporter->error);
    const uint64_t block_ms = err == APM_OK ? db_get_u64(rows, 0, 0) : 0, now_ms = clock_wall_ms();

    db_console_free_rows(&rows);
    totals->is_current = exporter->tip >= exporter->plan->cluster_height;
    totals->time_ms = totals->is_current ? now_ms + (now_ms == block_ms) : block_ms;
    return err;
}

static enum apm_err put_piece(struct exporter *exporter, const struct hash *id, uint32_t number)
{
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_scan_ask(exporter->plan->scan, ledger_state_piece(id, number), &rows,
                                       exporter->error);

    if (err == APM_OK)
        err = ledger_writer_put(exporter->writer, WIRE_backup_piece,
                                &(struct wire_backup_piece){ledger_state_piece_of(rows)},
                                exporter->error);
    db_console_free_rows(&rows);
    return err;
}

/* If it is missing or damaged, the walk over the same snapshot says so, and the file gets no name.
 */
static enum apm_err put_base(struct exporter *exporter)
{
    struct state_manifest manifest = {0};
    struct db_rows *rows = nullptr;
    enum apm_err err = ledger_scan_base(exporter->plan->scan, &rows, exporter->error);

    if (err != APM_OK)
        return err == APM_ERR_NOT_FOUND ? APM_OK : err;
    const struct ledger_state base = ledger_state_of(rows, 0);
    const struct wire_backup_base record = {base.manifest, base.certificate, base.debts};
    const bool is_sound = state_manifest_decode(base.manifest, &manifest);
    if (is_sound)
        err = ledger_writer_put(exporter->writer, WIRE_backup_base, &record, exporter->error);
    for (uint32_t i = 0; is_sound && i < manifest.n_pieces && err == APM_OK; i++)
        err = put_piece(exporter, &manifest.id, i);
    db_console_free_rows(&rows);
    return err;
}

/* A ledger that is not pruned keeps the format that released versions read. */
static enum apm_err put_floor(struct exporter *exporter, uint64_t *ret_height)
{
    struct anchor *floor = mem_new(1, sizeof(*floor));
    enum apm_err err = ledger_scan_floor(exporter->plan->scan, floor, exporter->error);

    if (err == APM_OK)
        err = ledger_dump_floor(exporter->writer, floor, exporter->error);
    if (err == APM_OK && floor->height > 0)
        err = put_base(exporter);
    *ret_height = floor->height;
    free(floor);
    return err;
}

static enum apm_err put_block(void *context, const struct ledger_row *row,
                              const struct ledger_segments *segments)
{
    struct exporter *exporter = context;

    return ledger_dump_block(exporter->writer, row, segments, exporter->error);
}

/* Whoever takes the file in checks all of it: what does not hold here is worth nothing there. So
 * each block is checked as it is written, and the file only gets its name if all of them hold. */
static enum apm_err put_blocks(struct exporter *exporter)
{
    const struct ledger_export *plan = exporter->plan;
    const struct verify_plan walk = {
        .genesis = plan->genesis,
        .scan = plan->scan,
        .progress = plan->progress,
        .take = put_block,
        .context = exporter,
    };
    struct verify_totals totals;
    struct verify_finding finding;
    enum apm_err err = verify_chain(&walk, &totals, &finding, exporter->error);
    return verify_explain(err, &finding, exporter->error);
}

enum apm_err ledger_export(const struct ledger_export *plan,
                           struct ledger_export_totals *ret_totals, struct ledger_error *ret_error)
{
    struct exporter exporter = {.plan = plan, .error = ret_error};
    uint8_t card[CARD_BYTES_MAX];
    /* Before the proofs of epochs are decoded, whose form newer rules may change. */
    enum apm_err err = verify_rules(plan->genesis, plan->scan, ret_error);
    if (err == APM_OK)
        err = ledger_scan_tip_height(plan->scan, &exporter.tip, ret_error);
    if (err == APM_OK && exporter.tip == 0)
        err = ledger_fail(ret_error, APM_ERR_NOT_FOUND, "the node has no block yet");
    *ret_totals = (struct ledger_export_totals){.height = exporter.tip};
    if (err == APM_OK)
        err = choose_date(&exporter, ret_totals);
    if (err == APM_OK && !ret_totals->is_current && !plan->may_be_stale)
        err = refuse_stale(&exporter);
    if (err != APM_OK)
        return err;
    const struct wire_backup_head head = {
        .chain = plan->genesis->chain,
        .height = exporter.tip,
        .time_ms = ret_totals->time_ms,
        .card = span_of(card, card_to_record(plan->card, card)),
    };
    err = ledger_writer_open(plan->path, &head, &exporter.writer, ret_error);
    if (err == APM_OK) {
        ledger_writer_give(exporter.writer, plan->owned_by);
        err = ledger_dump_epochs(exporter.writer, plan->genesis, plan->scan, UINT64_MAX, ret_error);
    }
    if (err == APM_OK)
        err = put_floor(&exporter, &ret_totals->floor);
    /* While the writer is open, no other export can replace what is there. */
    if (err == APM_OK)
        err = judge_old(&exporter, ret_totals);
    if (err == APM_OK)
        err = put_blocks(&exporter);
    if (err == APM_OK)
        err = ledger_observations_dump(exporter.writer, plan->genesis, plan->scan, ret_error);
    if (err == APM_OK && ret_totals->kept_as[0] != 0)
        err = keep_old(&exporter, ret_totals);
    if (err == APM_OK)
        err = ledger_writer_finish(exporter.writer, plan->feed_key, &ret_totals->bytes, ret_error);
    ledger_writer_close(&exporter.writer);
    return err;
}
