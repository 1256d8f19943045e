#include "services/consensus/store/journal_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/new_file.h"

#define PIECE_BYTES ((size_t)64u * KIB)
#define OPEN_FLAGS (O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)

bool journal_file_is_in_place(int fd, const char *path, size_t size)
{
    struct stat opened, named;

    return fstat(fd, &opened) == 0 && stat(path, &named) == 0 && opened.st_dev == named.st_dev &&
           opened.st_ino == named.st_ino && opened.st_size == (off_t)size;
}

static void bar(struct journal_file *file, const char *what, const char *why)
{
    if (file->report.barrier.text[0] == 0)
        (void)explain(&file->report.barrier, APM_ERR_IO, "%s: %s", what, why);
}

static enum apm_err lock(int fd)
{
    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        return APM_OK;
    return errno == EWOULDBLOCK ? APM_ERR_FENCED : err_of_errno(errno);
}

/* ---- the file as it is ---- */

/* Not through a mapping: there, a sector that cannot be read ends the process. */
static bool read_part(struct journal_file *file, size_t at, size_t size)
{
    size_t left = file->image->file_size - at;

    size = size < left ? size : left;
    errno = EIO; /* of a short read */
    return pread(file->fd, file->image->bytes + at, size, (off_t)at) == (ssize_t)size;
}

/* A piece that fails is read again page by page: the error may pass, or concern one sector only.
 * What stays unread may be the only copy of a block, and readable at the next start. */
static void read_all(struct journal_file *file)
{
    size_t size = file->image->file_size;

    size = size < JOURNAL_FILE_BYTES ? size : JOURNAL_FILE_BYTES;
    for (size_t at = 0; at < size; at += PIECE_BYTES) {
        size_t end = at + PIECE_BYTES < size ? at + PIECE_BYTES : size;
        if (read_part(file, at, end - at))
            continue;
        for (size_t page = at; page < end; page += JOURNAL_PAGE_BYTES)
            if (!read_part(file, page, JOURNAL_PAGE_BYTES))
                bar(file, "a part of it cannot be read", strerror(errno));
    }
}

/* A missing file is created empty, so that two processes that start at once meet at its lock.
 * The content is synced before it is read, so that nobody acts on an entry that a power cut could
 * take back. If the sync fails, the entries become durable in the database instead. */
static enum apm_err open_and_read(struct journal_file *file, const char *path)
{
    struct stat status;

    file->fd = open(path, O_RDWR | O_CREAT | OPEN_FLAGS, 0600);
    if (file->fd < 0) {
        int why = errno;
        bar(file, "it cannot be opened for writing", strerror(why));
        file->fd = open(path, O_RDONLY | OPEN_FLAGS);
        if (file->fd < 0)
            return err_of_errno(why);
    }
    enum apm_err err = lock(file->fd);
    if (err != APM_OK)
        return err;
    if (fstat(file->fd, &status) != 0)
        return err_of_errno(errno);
    file->image->file_size = (size_t)status.st_size;
    /* The process that had the lock may have replaced the file since we opened it. */
    if (!journal_file_is_in_place(file->fd, path, file->image->file_size))
        return APM_ERR_FENCED;
    if (fdatasync(file->fd) != 0)
        bar(file, "it cannot be synced", strerror(errno));
    read_all(file);
    return APM_OK;
}

/* ---- a new file in its place ---- */

/* A second name, so that `path` never lacks a journal. */
static enum apm_err set_aside(const char *path, char ret_aside[PATH_MAX])
{
    char aside[PATH_MAX];

    for (uint32_t n = 1;; n++) {
        if (snprintf(aside, sizeof(aside), "%s.aside-%u", path, n) >= (int)sizeof(aside))
            return APM_ERR_TOO_LARGE;
        if (link(path, aside) == 0)
            break;
        if (errno != EEXIST)
            return err_of_errno(errno);
    }
    memcpy(ret_aside, aside, sizeof(aside));
    return APM_OK;
}

/* The new file is locked before it gets its name. */
static enum apm_err put_in_place(struct journal_file *file, const char *path, const char *draft)
{
    int fd = open(draft, O_RDWR | OPEN_FLAGS);
    enum apm_err err = fd >= 0 ? lock(fd) : err_of_errno(errno);

    if (err == APM_OK && file->report.finding != JOURNAL_INTACT &&
        !journal_image_is_blank(file->image))
        err = set_aside(path, file->report.aside);
    if (err == APM_OK)
        err = new_file_move(draft, path);
    int unused = err == APM_OK ? file->fd : fd;
    if (err == APM_OK)
        file->fd = fd;
    else
        new_file_undo(draft);
    if (unused >= 0)
        (void)close(unused);
    return err;
}

static enum apm_err replace(struct journal_file *file, const char *path,
                            const struct journal_owner *owner)
{
    struct journal_label label = {.owner = *owner};

    randombytes_buf(&label.key, sizeof(label.key));
    struct journal_image *image = journal_image_rebuild(file->image, &label);
    if (image == nullptr)
        return APM_ERR_TOO_LARGE;
    char *draft = mem_printf("%s.new", path);
    enum apm_err err = new_file_replace(draft, span_of(image->bytes, JOURNAL_FILE_BYTES), 0600);
    if (err == APM_OK)
        err = put_in_place(file, path, draft);
    free(draft);
    free(err == APM_OK ? file->image : image);
    if (err == APM_OK)
        file->image = image;
    return err;
}

/* ---- open and close ---- */

static void judge(struct journal_file *file, const char *path, const struct journal_owner *owner)
{
    journal_image_scan(file->image, owner);
    file->report.finding = file->image->finding;
    file->report.other = file->image->label.owner;
    if (file->report.barrier.text[0] != 0 ||
        (file->image->finding == JOURNAL_INTACT && file->image->has_label))
        return;
    enum apm_err err = replace(file, path, owner);
    if (err != APM_OK)
        bar(file, "no new file can be put in its place", apm_err_text(err));
}

enum apm_err journal_file_open(const char *path, const struct journal_owner *owner,
                               struct journal_file *ret_file, struct error_detail *ret_detail)
{
    struct stat status;
    bool is_new = lstat(path, &status) != 0;

    if (!is_new && !S_ISREG(status.st_mode))
        return explain(ret_detail, APM_ERR_IO,
                       "%s is no regular file: remove it; data_dir chooses the journal's disk",
                       path);
    struct journal_file file = {.image = mem_new(1, sizeof(*file.image))};
    enum apm_err err = open_and_read(&file, path);
    if (err != APM_OK) {
        journal_file_close(&file);
        return explain(ret_detail, err, "%s: %s", path,
                       err == APM_ERR_FENCED ? "another process has it open" : apm_err_text(err));
    }
    judge(&file, path, owner);
    if (is_new)
        file.report.finding = JOURNAL_INTACT;
    *ret_file = file;
    return APM_OK;
}

void journal_file_close(struct journal_file *file)
{
    free(file->image);
    if (file->fd >= 0)
        (void)close(file->fd);
}
