#include "common/platform/ledger/verify/verify_archive.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/ledger/file/archive_scan.h"
#include "common/platform/os/mem.h"

struct audit {
    const struct verify_archive *plan;
    struct archive_totals totals;
    uint64_t floor, tip; /* of the database */
    uint64_t last;       /* of the archive, by the names */
    struct anchor end;   /* of the last file that held */
    struct anchor next;
    struct ledger_error why;      /* of the file at hand */
    bool is_other_branch;         /* it holds, but contradicts the database */
    struct ledger_error db_error; /* ends the audit */
};

static void report(struct audit *audit, const struct archive_fault *fault)
{
    audit->totals.n_faults++;
    audit->plan->fault(audit->plan->context, fault);
}

/* A file that ends before this block is next. */
static void note_hole(struct audit *audit, uint64_t next)
{
    const uint64_t first = audit->totals.height + 1;
    char text[128];

    if (next <= first)
        return;
    (void)snprintf(text, sizeof(text), "no file has the blocks %llu to %llu",
                   (unsigned long long)first, (unsigned long long)next - 1);
    report(audit, &(struct archive_fault){ARCHIVE_HOLE, first, next - 1, "", text});
}

static void note_overlap(struct audit *audit, const struct archive_file *file, const char *path)
{
    const uint64_t last = file->last < audit->totals.height ? file->last : audit->totals.height;
    char text[128];

    if (file->first > last)
        return;
    (void)snprintf(text, sizeof(text), "another file has the blocks %llu to %llu, too",
                   (unsigned long long)file->first, (unsigned long long)last);
    report(audit, &(struct archive_fault){ARCHIVE_OVERLAP, file->first, last, path, text});
}

/* Blocks name their parents, so agreeing on one block is agreeing on all below it. */
static enum apm_err take_block(void *context, const struct ledger_row *row,
                               const struct ledger_segments *)
{
    struct audit *audit = context;
    const uint64_t shared = audit->last < audit->tip ? audit->last : audit->tip;
    const struct ledger_result result = {row->height, row->block, row->state_root};
    bool is_there = false;

    if (audit->plan->progress != nullptr)
        audit->plan->progress(row->height, audit->tip);
    if (row->height != audit->floor && (row->height != shared || shared < audit->floor))
        return APM_OK;
    enum apm_err err =
        ledger_scan_has_result(audit->plan->scan, &result, &is_there, &audit->db_error);
    if (err != APM_OK || is_there)
        return err;
    audit->is_other_branch = true;
    return ledger_fail(&audit->why, APM_ERR_CORRUPT,
                       "its block %llu is not the one that the node has committed",
                       (unsigned long long)row->height);
}

static bool is_same_place(const struct anchor *a, const struct anchor *b)
{
    const struct hash one = anchor_state_root(a), other = anchor_state_root(b);

    return hash_eq(&a->block, &b->block) && hash_eq(&one, &other);
}

static enum apm_err walk(struct audit *audit, const struct archive_file *file,
                         struct archive_scan *scan)
{
    const struct verify_stretch stretch = {archive_scan_from(scan), file->last, &audit->next};
    const struct verify_plan plan = {
        .genesis = audit->plan->genesis,
        .scan = archive_scan_blocks(scan),
        .stretch = &stretch,
        .take = take_block,
        .context = audit,
    };
    struct verify_totals totals = {0};
    struct verify_finding finding;
    enum apm_err err = verify_chain(&plan, &totals, &finding, &audit->why);

    err = verify_explain(err, &finding, &audit->why);
    if (err == APM_OK)
        err = archive_scan_finish(scan, &audit->why);
    if (err != APM_OK)
        return err;
    audit->is_other_branch = audit->end.height > 0 && audit->end.height == stretch.from->height &&
                             !is_same_place(&audit->end, stretch.from);
    if (audit->is_other_branch)
        return ledger_fail(&audit->why, APM_ERR_CORRUPT,
                           "it does not go on from the last block of the file before it");
    audit->end = audit->next;
    audit->totals.blocks += totals.blocks;
    audit->totals.bundles += totals.bundles;
    audit->totals.records += totals.records;
    return APM_OK;
}

static enum apm_err check_file(struct audit *audit, const struct archive_file *file)
{
    const struct verify_archive *plan = audit->plan;
    const struct archive_path path = archive_path_of(plan->folder, file);
    struct archive_scan *scan = nullptr;

    audit->is_other_branch = false;
    enum apm_err err =
        archive_scan_open(plan->folder, file, &plan->genesis->chain, &scan, &audit->why);
    /* Another cluster's file neither fills a hole nor overlaps anything. */
    if (err != APM_ERR_GENESIS) {
        note_hole(audit, file->first);
        note_overlap(audit, file, path.text);
        if (file->last > audit->totals.height)
            audit->totals.height = file->last;
    }
    if (err == APM_OK)
        err = walk(audit, file, scan);
    archive_scan_close(&scan);
    audit->totals.n_files++;
    if (err == APM_ERR_PROGRAM_TOO_OLD)
        audit->db_error = audit->why;
    if (err == APM_OK || audit->db_error.err != APM_OK)
        return err;
    const bool is_foreign = err == APM_ERR_GENESIS || audit->is_other_branch;
    report(audit, &(struct archive_fault){is_foreign ? ARCHIVE_FOREIGN : ARCHIVE_DAMAGED,
                                          file->first, file->last, path.text, audit->why.message});
    return APM_OK;
}

enum apm_err verify_archive(const struct verify_archive *plan, struct archive_totals *ret_totals,
                            struct ledger_error *ret_error)
{
    struct audit *audit = mem_new(1, sizeof(*audit));
    struct archive_list list = {0};

    audit->plan = plan;
    enum apm_err err = ledger_scan_floor_height(plan->scan, &audit->floor, &audit->db_error);
    if (err == APM_OK)
        err = ledger_scan_tip_height(plan->scan, &audit->tip, &audit->db_error);
    if (err == APM_OK)
        err = archive_list_read(plan->folder, &list, &audit->db_error);
    audit->last = list.n > 0 ? list.files[list.n - 1].last : 0;
    for (size_t i = 0; i < list.n && err == APM_OK; i++)
        err = check_file(audit, &list.files[i]);
    if (err == APM_OK) {
        note_hole(audit, audit->floor + 1);
        *ret_totals = audit->totals;
    } else {
        *ret_error = audit->db_error;
    }
    archive_list_release(&list);
    free(audit);
    return err;
}
