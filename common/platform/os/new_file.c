#include "common/platform/os/new_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/draft_file.h"
#include "common/platform/os/explain.h"
#include "common/platform/os/file.h"

/* -1, and errno. */
static int open_folder_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    char *folder = slash == nullptr ? strdup(".") : strndup(path, (size_t)(slash - path) + 1);
    if (folder == nullptr)
        return -1;
    int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    free(folder);
    return fd;
}

/* Root makes the keys of a node that runs as another user, and that user has to read them. */
static int give_to_owner_of(int folder, int fd)
{
    struct stat owner;
    if (geteuid() != 0)
        return 0;
    if (fstat(folder, &owner) != 0 || fchown(fd, owner.st_uid, owner.st_gid) != 0)
        return errno;
    return 0;
}

static int fill(int fd, int folder, struct span bytes, int mode)
{
    int error = give_to_owner_of(folder, fd);
    /* open() applied the umask; the mode asked for is part of the contract. */
    if (error == 0 && fchmod(fd, (mode_t)mode) != 0)
        error = errno;
    if (error == 0)
        error = file_write_all(fd, bytes);
    if (error == 0 && (fsync(fd) != 0 || fsync(folder) != 0))
        error = errno;
    return error;
}

enum apm_err new_file_write(const char *path, struct span bytes, int mode)
{
    int folder = open_folder_of(path);
    if (folder < 0)
        return err_of_errno(errno);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, mode);
    if (fd < 0) {
        int why = errno;
        close(folder);
        return why == EEXIST ? APM_ERR_BUSY : err_of_errno(why);
    }

    int error = fill(fd, folder, bytes, mode);
    close(folder);
    if (close(fd) != 0 && error == 0)
        error = errno;
    if (error == 0)
        return APM_OK;
    new_file_undo(path);
    return err_of_errno(error);
}

int new_file_usual_mode(void)
{
    const mode_t mask = umask(0077);

    (void)umask(mask);
    return (int)(0666 & ~mask);
}

enum apm_err new_file_replace(const char *path, struct span bytes, int mode)
{
    char next[PATH_MAX];
    int size = snprintf(next, sizeof(next), "%s.next", path);
    if (size < 0 || (size_t)size >= sizeof(next))
        return APM_ERR_TOO_LARGE;

    int fd = -1, folder = open_folder_of(path);
    if (folder < 0)
        return err_of_errno(errno);
    enum apm_err err = draft_file_open(next, mode, DRAFT_FILE_PATIENCE_MS, &fd);
    if (err != APM_OK) {
        close(folder);
        return err;
    }

    int error = fill(fd, folder, bytes, mode);
    if (error == 0 && rename(next, path) != 0)
        error = errno;
    if (error != 0)
        new_file_undo(next);
    close(fd); /* synced, or of no use */
    close(folder);
    return error == 0 ? APM_OK : err_of_errno(error);
}

enum apm_err new_file_target(const char *path, char *ret_target)
{
    struct stat info;
    if (lstat(path, &info) != 0 && errno == ENOENT) {
        int size = snprintf(ret_target, PATH_MAX, "%s", path);
        return size < PATH_MAX ? APM_OK : APM_ERR_TOO_LARGE;
    }
    /* A pipe behind /dev/stdout has no path, and realpath() would call it missing. */
    if (stat(path, &info) != 0)
        return err_of_errno(errno);
    if (!S_ISREG(info.st_mode))
        return APM_ERR_BAD_INPUT;
    return realpath(path, ret_target) != nullptr ? APM_OK : err_of_errno(errno);
}

enum apm_err new_file_move(const char *from, const char *to)
{
    int folder = open_folder_of(to);
    if (folder < 0)
        return err_of_errno(errno);
    int error = rename(from, to) == 0 && fsync(folder) == 0 ? 0 : errno;
    close(folder);
    return error == 0 ? APM_OK : err_of_errno(error);
}

void new_file_undo(const char *path)
{
    (void)unlink(path);
}
