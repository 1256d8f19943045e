#include "common/platform/keys/private_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/platform/os/name_slip.h"

/* Root uses the keys of a node that runs as another user: in a folder of that user. */
static bool is_nodes_own(const char *path, uid_t owner)
{
    struct stat folder;
    char *copy = strdup(path);
    bool is_own = copy != nullptr && stat(dirname(copy), &folder) == 0 && folder.st_uid == owner;
    free(copy);
    return is_own && geteuid() == 0;
}

static bool is_mounted_secret(int fd, const struct stat *status)
{
    struct statvfs mount;

    if (status->st_uid != 0 || (status->st_mode & (S_IWGRP | S_IWOTH)) != 0)
        return false;
    return (status->st_mode & S_IRWXO) == 0 ||
           (fstatvfs(fd, &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0);
}

static enum apm_err check_access(int fd, const char *path, enum private_file_guard guard,
                                 struct error_detail *ret_detail)
{
    struct stat status;
    if (fstat(fd, &status) != 0)
        return explain(ret_detail, APM_ERR_IO, "%s: %s", path, strerror(errno));
    if (guard == PRIVATE_FILE_UNCHECKED && S_ISFIFO(status.st_mode))
        return APM_OK;
    if (!S_ISREG(status.st_mode))
        return explain(ret_detail, APM_ERR_KEY_FILE, "%s: not a regular file", path);
    if (guard == PRIVATE_FILE_GUARDED || guard == PRIVATE_FILE_UNCHECKED ||
        (guard == PRIVATE_FILE_PROVIDED && is_mounted_secret(fd, &status)))
        return APM_OK;
    /* Root could read it anyway, but any other owner could replace it with one of its own. */
    if (status.st_uid != geteuid() && status.st_uid != 0 && !is_nodes_own(path, status.st_uid))
        return explain_advice(
            ret_detail, APM_ERR_KEY_FILE,
            "%-s: belongs to user id %u, but this program runs as user id %u; type: chown %u %s",
            path, status.st_uid, geteuid(), geteuid(), path);
    if ((status.st_mode & 077) != 0)
        return explain_advice(ret_detail, APM_ERR_KEY_FILE,
                              "%-s: mode %04o opens it to others; type: chmod 600 %s", path,
                              (unsigned)status.st_mode & 07777, path);
    return APM_OK;
}

static enum apm_err read_all(int fd, const char *path, struct private_file *file,
                             struct error_detail *ret_detail)
{
    while (file->size < sizeof(file->bytes)) {
        ssize_t n = read(fd, file->bytes + file->size, sizeof(file->bytes) - file->size);
        if (n < 0 && (errno == EINTR || errno == EAGAIN)) {
            (void)poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1);
            continue;
        }
        if (n < 0)
            return explain(ret_detail, APM_ERR_IO, "%s: %s", path, strerror(errno));
        if (n == 0)
            break;
        file->size += (size_t)n;
    }
    return APM_OK;
}

int private_file_descriptor(const char *path)
{
    static const char *const folders[] = {"/dev/fd/", "/proc/self/fd/"};

    for (size_t i = 0; i < N_ELEMENTS(folders); i++) {
        if (strncmp(path, folders[i], strlen(folders[i])) != 0)
            continue;
        const char *digits = path + strlen(folders[i]);
        char *end = nullptr;
        const unsigned long long number = strtoull(digits, &end, 10);
        return end != digits && *end == 0 && number <= INT_MAX ? (int)number : -1;
    }
    return strcmp(path, "/dev/stdin") == 0 ? STDIN_FILENO : -1;
}

/* Opening it by its name would fail for another user's pipe, as after sudo, and for a socket. */
static bool is_inherited_pipe(int fd)
{
    struct stat status;

    return fd >= 0 && fstat(fd, &status) == 0 &&
           (S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode));
}

enum apm_err private_file_read(const char *path, enum private_file_guard guard,
                               struct private_file *ret_file, struct error_detail *ret_detail)
{
    const int inherited = private_file_descriptor(path);

    ret_file->size = 0;
    if ((guard == PRIVATE_FILE_PROVIDED || guard == PRIVATE_FILE_UNCHECKED) &&
        is_inherited_pipe(inherited))
        return read_all(inherited, path, ret_file, ret_detail);
    /* NONBLOCK: a FIFO in the file's place must not hang the start. */
    int fd = open(path, O_RDONLY | O_CLOEXEC | (guard == PRIVATE_FILE_UNCHECKED ? 0 : O_NONBLOCK));
    if (fd < 0)
        return explain(ret_detail, err_of_errno(errno), "%s: cannot open it: %s%s",
                       file_name_shown(path), strerror(errno),
                       errno == EACCES ? "; it has to belong to who runs this (chown)"
                       : errno == ENOENT && file_name_shown(path) == path ? name_slip(path)
                                                                          : "");
    enum apm_err err = check_access(fd, path, guard, ret_detail);
    if (err == APM_OK)
        err = read_all(fd, path, ret_file, ret_detail);
    close(fd);
    return err;
}

void private_file_wipe(struct private_file *file)
{
    sodium_memzero(file, sizeof(*file));
}
