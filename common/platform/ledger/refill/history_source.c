#include "common/platform/ledger/refill/history_source.h"

#include <endian.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/platform/ledger/file/archive_list.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

bool history_page_add(struct buf *page, const struct wire_backup_block *block)
{
    const size_t max = wire_encoded_max(WIRE_backup_block, block);
    uint8_t *out = buf_reserve(page, sizeof(uint32_t) + max);
    const size_t size =
        out != nullptr ? wire_encode(WIRE_backup_block, block, out + sizeof(uint32_t), max) : 0;
    const uint32_t head = htobe32((uint32_t)size);

    if (size == 0)
        return false;
    memcpy(out, &head, sizeof(head));
    buf_grow(page, sizeof(head) + size);
    return true;
}

bool history_page_take(struct span *page, struct dumped_block *ret_block)
{
    struct wire_backup_block record;
    uint32_t head;

    if (page->size < sizeof(head))
        return false;
    memcpy(&head, page->data, sizeof(head));
    const struct span bytes = span_of(page->data + sizeof(head), be32toh(head));
    if (bytes.size > page->size - sizeof(head))
        return false;
    *page = span_of(bytes.data + bytes.size, page->size - sizeof(head) - bytes.size);
    return wire_decode_as(WIRE_backup_block, bytes, &record) == WIRE_OK &&
           ledger_dump_read_block(&record, ret_block);
}

/* ---- files ---- */

struct history_files {
    const char *path;
    const struct hash *chain;
    struct ledger_reader *reader;
    char *archive_file; /* the path of the open file, if it is one of an archive */
    struct wire_message record;
    size_t n_bookmarks;
    struct ledger_bookmark *bookmarks; /* where pages begin, ascending */
};

static void add_bookmark(struct history_files *files, struct ledger_bookmark bookmark)
{
    files->bookmarks = mem_resize(files->bookmarks, (files->n_bookmarks + 1) * sizeof(bookmark));
    files->bookmarks[files->n_bookmarks++] = bookmark;
}

/* The caller's message names only the archive's folder. */
static enum apm_err name_file(const struct history_files *files, enum apm_err err,
                              struct ledger_error *error)
{
    if (err == APM_OK || files->archive_file == nullptr)
        return err;
    const struct ledger_error why = *error;
    return ledger_fail(error, err, "%s: %s", strrchr(files->archive_file, '/') + 1, why.message);
}

static enum apm_err open_with(struct history_files *files, uint64_t height,
                              struct ledger_error *error)
{
    struct archive_list list = {0};
    struct stat info;

    ledger_reader_close(&files->reader);
    files->n_bookmarks = 0;
    free(files->archive_file);
    files->archive_file = nullptr;
    if (stat(files->path, &info) != 0 || !S_ISDIR(info.st_mode))
        return ledger_reader_open(files->path, files->chain, &files->reader, error);
    enum apm_err err = archive_list_read(files->path, &list, error);
    const struct archive_file *file = archive_list_find(&list, height);
    if (file != nullptr) {
        files->archive_file = mem_strdup(archive_path_of(files->path, file).text);
        err = ledger_reader_open_archive(files->archive_file, files->chain, &files->reader, error);
    } else if (err == APM_OK && list.n == 0) {
        err = ledger_fail(error, APM_ERR_NOT_FOUND, "the folder has no archive files (blocks-*)");
    } else if (err == APM_OK) {
        err = ledger_fail(
            error, APM_ERR_NOT_FOUND, "it has a hole: no file has the blocks %llu to %llu",
            (unsigned long long)archive_list_hole(&list, height).first, (unsigned long long)height);
    }
    archive_list_release(&list);
    return err;
}

static enum apm_err begin(void *context, uint64_t last, struct anchor *ret_from,
                          struct ledger_error *error)
{
    struct history_files *files = context;
    struct ledger_bookmark before;
    enum apm_err err = open_with(files, last, error);

    if (err != APM_OK)
        return name_file(files, err, error);
    ret_from->height = 0;
    do {
        before = ledger_reader_tell(files->reader);
        err = ledger_reader_next(files->reader, &files->record, error);
        if (err == APM_OK && files->record.id == WIRE_backup_floor &&
            !ledger_dump_read_floor(&files->record.backup_floor, ret_from))
            return ledger_fail(error, APM_ERR_CORRUPT, "its floor is malformed");
    } while (err == APM_OK && files->record.id != WIRE_backup_block);
    add_bookmark(files, before);
    const uint64_t end = ledger_reader_source(files->reader)->height;
    if (err == APM_ERR_NOT_FOUND || (err == APM_OK && (ret_from->height >= last || end < last)))
        return ledger_fail(error, APM_ERR_NOT_FOUND,
                           "it lacks block %llu: it has those above %llu and up to %llu",
                           (unsigned long long)last, (unsigned long long)ret_from->height,
                           (unsigned long long)end);
    return name_file(files, err, error);
}

static enum apm_err read_page(void *context, uint64_t first, uint64_t last, struct buf *ret_page,
                              struct ledger_error *error)
{
    struct history_files *files = context;

    while (files->n_bookmarks > 1 && files->bookmarks[files->n_bookmarks - 1].height >= first)
        files->n_bookmarks--;
    const struct ledger_bookmark *start = &files->bookmarks[files->n_bookmarks - 1];
    MUST(start->height + 1 == first);
    enum apm_err err = ledger_reader_seek(files->reader, start, error);
    for (uint64_t height = first;
         err == APM_OK && height <= last && height < first + RANGE_BLOCKS_MAX &&
         ret_page->size < HISTORY_PAGE_BYTES;
         height++) {
        err = ledger_reader_next(files->reader, &files->record, error);
        if (err == APM_OK && (files->record.id != WIRE_backup_block ||
                              !history_page_add(ret_page, &files->record.backup_block)))
            err = ledger_fail(error, APM_ERR_CORRUPT, "its block %llu is malformed",
                              (unsigned long long)height);
    }
    add_bookmark(files, ledger_reader_tell(files->reader));
    return name_file(files, err, error);
}

struct history_source history_files_open(const char *path, const struct hash *chain)
{
    struct history_files *files = mem_new(1, sizeof(*files));

    files->path = path;
    files->chain = chain;
    return (struct history_source){files, begin, read_page};
}

void history_files_close(struct history_source *source)
{
    struct history_files *files = source->context;

    ledger_reader_close(&files->reader);
    free(files->archive_file);
    free(files->bookmarks);
    free(files);
    source->context = nullptr;
}
