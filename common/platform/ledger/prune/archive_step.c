#include "common/platform/ledger/prune/archive_step.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "common/platform/ledger/file/archive_scan.h"
#include "common/platform/ledger/file/ledger_dump.h"
#include "common/platform/ledger/verify/verify_chain.h"
#include "common/platform/os/new_file.h"

/* One name for all, so that the next attempt removes what a crash has left. */
#define DRAFT_NAME "blocks.next"

struct walker {
    const struct archive_step *step;
    struct ledger_writer *writer; /* nullptr: nothing is written */
    struct ledger_error *error;
};

static enum apm_err blame_folder(const char *folder, int error_number, struct ledger_error *error)
{
    (void)ledger_fail(error, err_of_errno(error_number), "the archive %s cannot be written: %s",
                      folder, strerror(error_number));
    error->cause = LEDGER_CAUSE_ARCHIVE_FOLDER;
    return error->err;
}

static enum apm_err blame_file(const char *folder, const struct archive_file *file,
                               struct ledger_error *error)
{
    const struct ledger_error why = *error;

    (void)ledger_fail(error, why.err, "%s: %s", archive_path_of(folder, file).text, why.message);
    error->cause = LEDGER_CAUSE_ARCHIVE_FILE;
    return why.err;
}

static enum apm_err take_block(void *context, const struct ledger_row *row,
                               const struct ledger_segments *segments)
{
    struct walker *walker = context;
    struct prune_progress *progress = walker->step->plan->progress;

    if (progress->is_cancelled)
        return ledger_fail(walker->error, APM_ERR_CLOSED, "the node is stopping");
    progress->height = row->height;
    return walker->writer != nullptr
               ? ledger_dump_block(walker->writer, row, segments, walker->error)
               : APM_OK;
}

static enum apm_err walk(struct walker *walker, struct ledger_scan *scan)
{
    const struct archive_step *step = walker->step;
    const struct verify_stretch stretch = {step->from, step->last, step->to};
    const struct verify_plan plan = {
        .genesis = step->plan->genesis,
        .scan = scan,
        .stretch = &stretch,
        .take = take_block,
        .context = walker,
    };
    struct verify_totals totals;
    struct verify_finding finding;
    enum apm_err err = verify_chain(&plan, &totals, &finding, walker->error);

    return verify_explain(err, &finding, walker->error);
}

/* ---- from the database ---- */

static enum apm_err write_file(struct walker *walker, struct ledger_scan *scan,
                               const struct archive_file *file)
{
    const struct ledger_prune *plan = walker->step->plan;
    const struct wire_archive_head head = {plan->genesis->chain, file->last};
    char draft[PATH_MAX];
    uint64_t bytes = 0;

    (void)snprintf(draft, sizeof(draft), "%s/" DRAFT_NAME, plan->archive);
    enum apm_err err = ledger_writer_open_archive(archive_path_of(plan->archive, file).text, draft,
                                                  &head, &walker->writer, walker->error);
    if (err == APM_OK)
        err = ledger_dump_epochs(walker->writer, plan->genesis, scan, file->last, walker->error);
    if (err == APM_OK)
        err = ledger_dump_floor(walker->writer, walker->step->from, walker->error);
    if (err == APM_OK)
        err = walk(walker, scan);
    if (err == APM_OK)
        err = ledger_writer_finish(walker->writer, nullptr, &bytes, walker->error);
    ledger_writer_close(&walker->writer);
    return err;
}

/* The file's hash chain shows that the disk has the very bytes that were verified. */
static enum apm_err read_back(const struct ledger_prune *plan, const struct archive_file *file,
                              struct ledger_error *error)
{
    const struct archive_path path = archive_path_of(plan->archive, file);
    struct archive_scan *scan = nullptr;
    int fd = open(path.text, O_RDONLY | O_CLOEXEC);

    if (fd >= 0) {
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
        close(fd);
    }
    enum apm_err err = archive_scan_open(plan->archive, file, &plan->genesis->chain, &scan, error);
    if (err == APM_OK)
        err = archive_scan_finish(scan, error);
    archive_scan_close(&scan);
    if (err == APM_OK)
        return APM_OK;
    new_file_undo(path.text);
    err = blame_file(plan->archive, file, error);
    error->cause = LEDGER_CAUSE_ARCHIVE_FOLDER;
    return err;
}

static enum apm_err walk_database(struct archive_step *step, struct ledger_error *error)
{
    const struct ledger_prune *plan = step->plan;
    const struct archive_file file = {step->from->height + 1, step->last};
    const bool has_archive = plan->archive[0] != 0;
    struct ledger_scan *scan =
        step->blocks != nullptr ? step->blocks : ledger_scan_on(plan->console);
    struct walker walker = {.step = step, .error = error};

    plan->progress->step = has_archive ? PRUNE_ARCHIVING : PRUNE_VERIFYING;
    enum apm_err err = has_archive ? write_file(&walker, scan, &file) : walk(&walker, scan);
    if (step->blocks == nullptr)
        ledger_scan_close(&scan);
    if (err == APM_OK && has_archive)
        err = read_back(plan, &file, error);
    step->is_written = err == APM_OK && has_archive;
    return err;
}

/* ---- from a file that is there ---- */

static enum apm_err walk_file(struct archive_step *step, const struct archive_file *file,
                              struct ledger_error *error)
{
    const struct ledger_prune *plan = step->plan;
    struct walker walker = {.step = step, .error = error};
    struct archive_scan *scan = nullptr;

    plan->progress->step = PRUNE_VERIFYING;
    if (file->last < step->last)
        step->last = file->last;
    enum apm_err err = archive_scan_open(plan->archive, file, &plan->genesis->chain, &scan, error);
    if (err == APM_OK)
        err = walk(&walker, archive_scan_blocks(scan));
    if (err == APM_OK)
        err = archive_scan_finish(scan, error);
    archive_scan_close(&scan);
    return err == APM_OK ? APM_OK : blame_file(plan->archive, file, error);
}

static enum apm_err take_locked(struct archive_step *step, struct ledger_error *error)
{
    const uint64_t first = step->from->height + 1;
    struct archive_list list = {0};
    enum apm_err err = archive_list_read(step->plan->archive, &list, error);
    size_t i = 0;

    if (err != APM_OK)
        return err;
    while (i < list.n && list.files[i].last < first)
        i++;
    if (i < list.n && list.files[i].first <= first) {
        err = walk_file(step, &list.files[i], error);
    } else {
        if (i < list.n && list.files[i].first <= step->last)
            step->last = list.files[i].first - 1;
        err = walk_database(step, error);
    }
    archive_list_release(&list);
    return err;
}

enum apm_err archive_step_take(struct archive_step *step, struct ledger_error *ret_error)
{
    const char *folder = step->plan->archive;

    if (folder[0] == 0)
        return walk_database(step, ret_error);
    int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return blame_folder(folder, errno, ret_error);
    /* Where a file system cannot lock folders, the lock on the draft remains. */
    enum apm_err err = flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK
                           ? ledger_fail(ret_error, APM_ERR_BUSY,
                                         "another node is writing to the archive %s", folder)
                           : take_locked(step, ret_error);
    /* The name of a file that was found here may not be durable yet. */
    if (err == APM_OK && fsync(fd) != 0)
        err = blame_folder(folder, errno, ret_error);
    close(fd);
    return err;
}

enum apm_err archive_step_look(const struct ledger_prune *plan, struct ledger_raised *raised,
                               struct ledger_error *ret_error)
{
    struct archive_list list = {0};
    struct archive_scan *scan = nullptr;
    enum apm_err err = archive_list_read(plan->archive, &list, ret_error);

    raised->is_archived = err == APM_OK && archive_list_reach(&list) >= raised->floor.height;
    if (err == APM_OK && access(plan->archive, W_OK) != 0)
        err = blame_folder(plan->archive, errno, ret_error);
    if (err == APM_OK && list.n > 0 &&
        archive_scan_open(plan->archive, &list.files[list.n - 1], &plan->genesis->chain, &scan,
                          ret_error) == APM_ERR_GENESIS) {
        raised->is_archived = false;
        err = blame_file(plan->archive, &list.files[list.n - 1], ret_error);
    }
    raised->hole = archive_list_hole(&list, err == APM_OK ? raised->floor.height : 0);
    archive_scan_close(&scan);
    archive_list_release(&list);
    return err;
}
