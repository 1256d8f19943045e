#include "common/platform/ledger/file/archive_scan.h"

#include <stdlib.h>

#include "common/platform/ledger/file/ledger_dump.h"
#include "common/platform/os/mem.h"

constexpr unsigned PAGE_BLOCKS = 128;
#define PAGE_BYTES (4u * MIB)

struct kept_epoch {
    uint64_t epoch;
    struct span proof; /* owned */
};

struct archive_scan {
    struct ledger_reader *reader;
    struct ledger_scan *blocks;
    struct wire_message record; /* a block that is in no page yet, unless is_at_end */
    bool is_at_end;
    size_t n_epochs;
    struct kept_epoch *epochs;
    uint32_t n_rows, next_row;
    struct ledger_row rows[PAGE_BLOCKS]; /* their spans are owned */
    struct anchor from;
};

static struct span copy_of(struct span bytes)
{
    uint8_t *copy = mem_new(1, bytes.size + 1);

    if (bytes.size > 0)
        memcpy(copy, bytes.data, bytes.size);
    return span_of(copy, bytes.size);
}

static void free_span(struct span bytes)
{
    free((void *)(uintptr_t)bytes.data);
}

static enum apm_err read_on(struct archive_scan *scan, struct ledger_error *error)
{
    enum apm_err err = ledger_reader_next(scan->reader, &scan->record, error);

    scan->is_at_end = err == APM_ERR_NOT_FOUND;
    return scan->is_at_end ? APM_OK : err;
}

/* ---- blocks, a page at a time ---- */

static void forget_page(struct archive_scan *scan)
{
    for (uint32_t i = 0; i < scan->n_rows; i++) {
        free_span(scan->rows[i].proposal);
        free_span(scan->rows[i].bundles);
        free_span(scan->rows[i].proof);
        free_span(scan->rows[i].outcomes);
    }
    scan->n_rows = scan->next_row = 0;
}

static enum apm_err read_page(struct archive_scan *scan, struct ledger_error *error)
{
    enum apm_err err = APM_OK;
    size_t bytes = 0;

    forget_page(scan);
    while (err == APM_OK && !scan->is_at_end && scan->n_rows < PAGE_BLOCKS && bytes < PAGE_BYTES) {
        struct dumped_block block;
        if (scan->record.id != WIRE_backup_block ||
            !ledger_dump_read_block(&scan->record.backup_block, &block))
            return ledger_fail(error, APM_ERR_CORRUPT, "one of its blocks is malformed");
        struct ledger_row *row = &scan->rows[scan->n_rows++];
        *row = block.row;
        row->proposal = copy_of(row->proposal);
        row->bundles = copy_of(row->bundles);
        row->proof = copy_of(row->proof);
        row->outcomes = copy_of(row->outcomes);
        bytes += row->n_bytes + row->outcomes.size;
        err = read_on(scan, error);
    }
    return err;
}

static enum apm_err next_block(void *context, struct ledger_row *ret_row,
                               struct ledger_error *error)
{
    struct archive_scan *scan = context;
    enum apm_err err = scan->next_row < scan->n_rows ? APM_OK : read_page(scan, error);

    if (err != APM_OK)
        return err;
    if (scan->n_rows == 0)
        return APM_ERR_NOT_FOUND;
    *ret_row = scan->rows[scan->next_row++];
    return APM_OK;
}

static bool look_ahead(const void *context, uint32_t i, struct ledger_row *ret_row)
{
    const struct archive_scan *scan = context;

    if (i >= scan->n_rows - scan->next_row)
        return false;
    *ret_row = scan->rows[scan->next_row + i];
    return true;
}

static struct span epoch_after(const void *context, uint64_t epoch)
{
    const struct archive_scan *scan = context;

    for (size_t i = 0; i < scan->n_epochs; i++)
        if (scan->epochs[i].epoch > epoch)
            return scan->epochs[i].proof;
    return span_of(nullptr, 0);
}

/* ---- what comes before them ---- */

static enum apm_err read_beginning(struct archive_scan *scan, struct ledger_error *error)
{
    const struct wire_message *record = &scan->record;
    enum apm_err err;

    while ((err = read_on(scan, error)) == APM_OK && record->id == WIRE_backup_epoch) {
        scan->epochs = mem_resize(scan->epochs, (scan->n_epochs + 1) * sizeof(scan->epochs[0]));
        scan->epochs[scan->n_epochs++] =
            (struct kept_epoch){record->backup_epoch.epoch, copy_of(record->backup_epoch.proof)};
    }
    if (err != APM_OK || record->id != WIRE_backup_floor)
        return err;
    return ledger_dump_read_floor(&record->backup_floor, &scan->from)
               ? read_on(scan, error)
               : ledger_fail(error, APM_ERR_CORRUPT, "its anchor is malformed");
}

enum apm_err archive_scan_open(const char *folder, const struct archive_file *file,
                               const struct hash *chain, struct archive_scan **ret_scan,
                               struct ledger_error *ret_error)
{
    struct archive_scan *scan = mem_new(1, sizeof(*scan));
    const struct ledger_feed feed = {scan, file->last, next_block, look_ahead, epoch_after};

    *ret_scan = scan;
    scan->blocks = ledger_scan_of(&feed);
    enum apm_err err = ledger_reader_open_archive(archive_path_of(folder, file).text, chain,
                                                  &scan->reader, ret_error);
    if (err == APM_OK)
        err = read_beginning(scan, ret_error);
    if (err != APM_OK)
        return err;
    const uint64_t last = ledger_reader_source(scan->reader)->height;
    if (scan->from.height + 1 == file->first && last == file->last)
        return APM_OK;
    return ledger_fail(ret_error, APM_ERR_CORRUPT,
                       "it holds the blocks %llu to %llu, not those that its name says",
                       (unsigned long long)scan->from.height + 1, (unsigned long long)last);
}

void archive_scan_close(struct archive_scan **scan)
{
    if (*scan == nullptr)
        return;
    forget_page(*scan);
    for (size_t i = 0; i < (*scan)->n_epochs; i++)
        free_span((*scan)->epochs[i].proof);
    free((*scan)->epochs);
    ledger_scan_close(&(*scan)->blocks);
    ledger_reader_close(&(*scan)->reader);
    free(*scan);
    *scan = nullptr;
}

const struct anchor *archive_scan_from(const struct archive_scan *scan)
{
    return &scan->from;
}

struct ledger_scan *archive_scan_blocks(struct archive_scan *scan)
{
    return scan->blocks;
}

enum apm_err archive_scan_finish(struct archive_scan *scan, struct ledger_error *ret_error)
{
    enum apm_err err = APM_OK;

    while (err == APM_OK && !scan->is_at_end)
        err = read_on(scan, ret_error);
    return err;
}
