#include "common/platform/os/file.h"
#include "common/platform/os/draft_file.h"
#include "common/platform/os/explain.h"
#include "common/platform/os/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

enum apm_err file_err(int error_number)
{
    return error_number == EFBIG ? APM_ERR_TOO_LARGE : err_of_errno(error_number);
}

enum apm_err file_read_on(int fd, size_t max, struct buf *content)
{
    for (;;) {
        /* One byte more than allowed shows a file that is too large, or grew. */
        size_t room = max + 1 - content->size;
        size_t chunk = room < 65536 ? room : 65536;
        uint8_t *at = buf_reserve(content, chunk);
        ssize_t got = read(fd, at, chunk);
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got < 0) {
            return file_err(errno);
        }
        if (got == 0) {
            return APM_OK;
        }
        buf_grow(content, (size_t)got);
        if (content->size > max) {
            return APM_ERR_TOO_LARGE;
        }
    }
}

enum apm_err file_read(const char *path, size_t max, struct buf *ret_content)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return file_err(errno);
    }
    struct buf content;
    buf_init(&content, max + 1);
    enum apm_err err = file_read_on(fd, max, &content);
    close(fd);
    if (err != APM_OK) {
        buf_release(&content);
        return err;
    }
    *ret_content = content;
    return APM_OK;
}

int file_write_all(int fd, struct span bytes)
{
    while (bytes.size > 0) {
        ssize_t n = write(fd, bytes.data, bytes.size);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return errno;
        bytes = span_of(bytes.data + n, bytes.size - (size_t)n);
    }
    return 0;
}

static enum apm_err write_durably(int fd, struct span content)
{
    const int error_number = file_write_all(fd, content);

    if (error_number != 0)
        return file_err(error_number);
    return fsync(fd) == 0 ? APM_OK : file_err(errno);
}

/* A rename or link is durable when its directory is. */
static enum apm_err sync_dir_of(const char *path)
{
    char *copy = mem_strdup(path);
    int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    free(copy);
    if (fd < 0) {
        return file_err(errno);
    }
    enum apm_err err = fsync(fd) == 0 ? APM_OK : file_err(errno);
    close(fd);
    return err;
}

/* link(2) fails where the name exists; rename(2) replaces it. */
static enum apm_err put_in_place(const char *from, const char *path, bool may_replace)
{
    if (may_replace) {
        return rename(from, path) == 0 ? APM_OK : file_err(errno);
    }
    if (link(from, path) != 0) {
        return errno == EEXIST ? APM_ERR_BAD_INPUT : file_err(errno);
    }
    return unlink(from) == 0 ? APM_OK : file_err(errno);
}

static enum apm_err write_atomically(const char *path, struct span content, bool may_replace)
{
    char *temporary = mem_printf("%s.tmp", path);
    int fd = -1;
    enum apm_err err = draft_file_open(temporary, 0600, DRAFT_FILE_PATIENCE_MS, &fd);
    if (err != APM_OK) {
        free(temporary);
        return err;
    }
    err = write_durably(fd, content);
    if (err == APM_OK) {
        err = put_in_place(temporary, path, may_replace);
    }
    if (err != APM_OK) {
        (void)unlink(temporary);
    }
    close(fd); /* synced, or of no use */
    free(temporary);
    return err != APM_OK ? err : sync_dir_of(path);
}

enum apm_err file_replace(const char *path, struct span content)
{
    return write_atomically(path, content, true);
}

enum apm_err file_create(const char *path, struct span content)
{
    return write_atomically(path, content, false);
}

enum apm_err file_make_dirs(const char *path)
{
    char *copy = mem_strdup(path);
    enum apm_err err = APM_OK;
    for (char *at = copy + 1; err == APM_OK; at++) {
        char here = *at;
        if (here != '/' && here != 0) {
            continue;
        }
        *at = 0;
        if (mkdir(copy, 0700) != 0 && errno != EEXIST) {
            err = file_err(errno);
        }
        *at = here;
        if (here == 0) {
            break;
        }
    }
    free(copy);

    struct stat info;
    if (err == APM_OK && (stat(path, &info) != 0 || !S_ISDIR(info.st_mode))) {
        err = APM_ERR_IO;
    }
    return err;
}

const char *file_name_shown(const char *path)
{
    return strstr(path, "-----BEGIN") != nullptr ? "(a key's text in place of a file name)" : path;
}

const char *file_write_err_text(enum apm_err err)
{
    return err == APM_ERR_NOT_FOUND ? "its folder does not exist" : apm_err_text(err);
}
