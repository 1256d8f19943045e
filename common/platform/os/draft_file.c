#include "common/platform/os/draft_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/explain.h"

#define PAUSE_NS 5000000L
#define OPEN_FLAGS (O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)

/* Whoever had the lock before may have moved the file away. A file system without locks is used
 * without them. */
static bool take(int fd, const char *path)
{
    struct stat opened, named;

    if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return false;
    return fstat(fd, &opened) == 0 && lstat(path, &named) == 0 && opened.st_dev == named.st_dev &&
           opened.st_ino == named.st_ino;
}

/* 0: the name is free now. EEXIST: somebody writes there. */
static int remove_remnant(const char *path)
{
    int fd = open(path, O_RDWR | OPEN_FLAGS); /* NFS locks only what is open for writing */
    if (fd < 0 && errno == EACCES)
        fd = open(path, O_RDONLY | OPEN_FLAGS);
    if (fd < 0 && errno == ENOENT)
        return 0;

    int error = EEXIST;
    if (fd < 0 || take(fd, path))
        error = unlink(path) == 0 || errno == ENOENT ? 0 : errno;
    if (fd >= 0)
        close(fd);
    return error;
}

/* An errno; EEXIST: somebody writes there. */
static int create(const char *path, int mode, int *ret_fd)
{
    int error = remove_remnant(path);
    if (error != 0)
        return error;
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | OPEN_FLAGS, mode);
    if (fd < 0)
        return errno;
    if (!take(fd, path)) {
        close(fd); /* another process took it for a remnant */
        return EEXIST;
    }
    *ret_fd = fd;
    return 0;
}

enum apm_err draft_file_open(const char *path, int mode, uint64_t patience_ms, int *ret_fd)
{
    const struct timespec pause = {0, PAUSE_NS};
    const uint64_t deadline_ms = clock_mono_ms() + patience_ms;
    int error;

    while ((error = create(path, mode, ret_fd)) == EEXIST && clock_mono_ms() < deadline_ms)
        (void)nanosleep(&pause, nullptr);
    if (error == EEXIST)
        return APM_ERR_BUSY;
    return error == 0 ? APM_OK : err_of_errno(error);
}
