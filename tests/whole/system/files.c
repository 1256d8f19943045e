/* The C library's calls for files and folders, on the simulated disk. All paths are absolute. */
#include <dirent.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "tests/whole/system/descriptor.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/system/wrap.h"

static struct disk *this_disk(void)
{
    return (this_job->visited != nullptr ? this_job->visited : this_host())->disk;
}

static struct inode *find(const char *path)
{
    return disk_find(this_disk(), path);
}

static bool is_full(void)
{
    return true_us < this_host()->disk->full_until_us;
}

static int create(const char *path, mode_t mode)
{
    struct phrase copy = phrase("%s", path);

    if (find(path) != nullptr)
        return fail_with(EEXIST);
    if (find(dirname(copy.text)) == nullptr)
        return fail_with(ENOENT);
    (void)disk_create(this_disk(), path, mode);
    return 0;
}

/* ---- names ---- */

WRAP(int, open64, const char *path, int flags, mode_t mode)
{
    if ((flags & O_TMPFILE) == O_TMPFILE)
        return fail_with(EOPNOTSUPP); /* as NFS does */
    const bool is_new = (flags & O_CREAT) != 0 && ((flags & O_EXCL) != 0 || find(path) == nullptr);

    if (is_new && create(path, S_IFREG | mode) != 0)
        return -1;
    if (find(path) == nullptr)
        return fail_with(ENOENT);
    struct descriptor *file = descriptor_new(DESCRIPTOR_FILE);
    file->inode = find(path);
    if ((flags & O_TRUNC) != 0)
        inode_truncate(file->inode, 0);
    file->offset = (flags & O_APPEND) != 0 ? file->inode->size : 0;
    return descriptor_install(this_job->process, file);
}

WRAP(int, __open64_2, const char *path, int flags)
{
    return wrap_open64(path, flags, 0);
}

WRAP(int, mkdir, const char *path, mode_t mode)
{
    if (this_job == nullptr)
        return real_mkdir(path, mode);
    return is_full() && find(path) == nullptr ? fail_with(ENOSPC) : create(path, S_IFDIR | mode);
}

WRAP(int, access, const char *path, int mode)
{
    if (this_job == nullptr)
        return real_access(path, mode);
    return find(path) != nullptr ? 0 : fail_with(ENOENT);
}

WRAP(int, rename, const char *from, const char *to)
{
    if (find(from) == nullptr)
        return fail_with(ENOENT);
    disk_rename(find(from), from, to);
    return 0;
}

WRAP(int, unlink, const char *path)
{
    return wrap_rename(path, nullptr);
}

WRAP(int, link, const char *from, const char *to)
{
    if (find(from) == nullptr || find(to) != nullptr)
        return fail_with(find(from) == nullptr ? ENOENT : EEXIST);
    disk_rename(find(from), nullptr, to);
    return 0;
}

WRAP(char *, realpath, const char *path, char *ret_path)
{
    if (wrap_access(path, F_OK) != 0)
        return nullptr;
    return ret_path != nullptr ? memcpy(ret_path, path, strlen(path) + 1) : mem_strdup(path);
}

/* ---- attributes ---- */

static int describe(const struct inode *inode, struct stat *ret_status)
{
    if (inode == nullptr)
        return fail_with(ENOENT);
    const struct timespec changed = {(time_t)(inode->changed_us / SECOND),
                                     (long)(inode->changed_us % SECOND) * 1000};

    *ret_status = (struct stat){.st_ino = inode->number,
                                .st_mode = inode->mode,
                                .st_nlink = 1,
                                .st_uid = DISK_USER,
                                .st_size = (off_t)inode->size,
                                .st_mtim = changed,
                                .st_ctim = changed};
    return 0;
}

WRAP(int, stat64, const char *path, struct stat *ret_status)
{
    return describe(find(path), ret_status);
}

WRAP(int, lstat64, const char *path, struct stat *ret_status)
{
    return describe(find(path), ret_status);
}

WRAP(int, fstat64, int fd, struct stat *ret_status)
{
    return describe(descriptor_of(fd)->inode, ret_status);
}

static int set_mode(struct inode *inode, mode_t mode)
{
    if (inode == nullptr)
        return fail_with(ENOENT);
    inode->mode = (inode->mode & S_IFMT) | mode;
    return 0;
}

WRAP(int, chmod, const char *path, mode_t mode)
{
    return set_mode(find(path), mode);
}

WRAP(int, fchmod, int fd, mode_t mode)
{
    return set_mode(descriptor_of(fd)->inode, mode);
}

WRAP(int, statvfs64, const char *path, struct statvfs *ret_status)
{
    *ret_status = (struct statvfs){.f_frsize = MIB, .f_bavail = is_full() ? 0 : 100000};
    return 0;
}

WRAP(int, flock, int fd, int operation)
{
    const struct descriptor *file = descriptor_of(fd), *holder = file->inode->locked_by;

    MUST(operation == (LOCK_EX | LOCK_NB));
    if (holder != nullptr && holder != file && !holder->is_closed)
        return fail_with(EWOULDBLOCK);
    file->inode->locked_by = file;
    return 0;
}

/* ---- contents ---- */

WRAP(ssize_t, pread64, int fd, void *ret_bytes, size_t size, off_t at)
{
    return (ssize_t)inode_read(descriptor_of(fd)->inode, (size_t)at, ret_bytes, size);
}

WRAP(ssize_t, __pread64_chk, int fd, void *ret_bytes, size_t size, off_t at)
{
    return wrap_pread64(fd, ret_bytes, size, at);
}

WRAP(ssize_t, pwrite64, int fd, const void *bytes, size_t size, off_t at)
{
    return inode_write(descriptor_of(fd)->inode, (size_t)at, span_of(bytes, size))
               ? (ssize_t)size
               : fail_with(ENOSPC);
}

WRAP(ssize_t, readv, int fd, const struct iovec *parts, int n)
{
    ssize_t size = 0;

    for (int i = 0; i < n; i++)
        size += read(fd, parts[i].iov_base, parts[i].iov_len);
    return size;
}

WRAP(ssize_t, writev, int fd, const struct iovec *parts, int n)
{
    ssize_t size = 0;

    for (int i = 0; i < n; size += (ssize_t)parts[i++].iov_len)
        if (write(fd, parts[i].iov_base, parts[i].iov_len) < 0)
            return -1;
    return size;
}

WRAP(int, ftruncate64, int fd, off_t size)
{
    inode_truncate(descriptor_of(fd)->inode, (size_t)size);
    return 0;
}

WRAP(int, fsync, int fd)
{
    inode_sync(descriptor_of(fd)->inode);
    return 0;
}

WRAP(int, fdatasync, int fd)
{
    return wrap_fsync(fd);
}

/* ---- streams ---- */

static struct stream {
    struct stream *older;
    FILE *file;
    int fd;
} *streams;

static ssize_t read_stream(void *stream, char *ret_bytes, size_t size)
{
    return read(((struct stream *)stream)->fd, ret_bytes, size);
}

/* At its exit, the real process flushes the streams that killed processes have left. */
static ssize_t write_stream(void *stream, const char *bytes, size_t size)
{
    return this_job == nullptr || write(((struct stream *)stream)->fd, bytes, size) < 0
               ? 0
               : (ssize_t)size;
}

static int seek_stream(void *stream, off64_t *offset, int whence)
{
    if (this_job == nullptr)
        return -1;
    struct descriptor *file = descriptor_of(((struct stream *)stream)->fd);

    MUST(whence != SEEK_END);
    *offset += whence == SEEK_CUR ? (off64_t)file->offset : 0;
    file->offset = (size_t)*offset;
    return 0;
}

static int close_stream(void *stream)
{
    return close(((struct stream *)stream)->fd);
}

WRAP(FILE *, fdopen, int fd, const char *mode)
{
    if (this_job == nullptr)
        return real_fdopen(fd, mode);
    const cookie_io_functions_t functions = {read_stream, write_stream, seek_stream, close_stream};
    struct stream *stream = mem_new(1, sizeof(*stream));

    *stream = (struct stream){streams, fopencookie(stream, mode, functions), fd};
    streams = stream;
    return stream->file;
}

WRAP(FILE *, fopen64, const char *path, const char *mode)
{
    if (this_job == nullptr)
        return real_fopen64(path, mode);
    MUST(mode[0] == 'r');
    int fd = wrap_open64(path, O_RDONLY, 0);

    return fd >= 0 ? wrap_fdopen(fd, mode) : nullptr;
}

WRAP(int, fileno, FILE *file)
{
    for (const struct stream *stream = streams; stream != nullptr && this_job != nullptr;
         stream = stream->older)
        if (stream->file == file)
            return stream->fd;
    return real_fileno(file);
}

/* ---- folders ---- */

struct folder {
    struct phrase prefix;
    int fd;
    const struct disk_name *next;
    struct dirent entry;
};

WRAP(struct folder *, opendir, const char *path)
{
    int fd = wrap_open64(path, O_RDONLY, 0);

    if (fd < 0)
        return nullptr;
    struct folder *folder = mem_new(1, sizeof(*folder));
    *folder = (struct folder){.prefix = phrase("%s/", path), .fd = fd, .next = this_disk()->names};
    return folder;
}

WRAP(struct dirent *, readdir64, struct folder *folder)
{
    const size_t size = strlen(folder->prefix.text);

    while (folder->next != nullptr) {
        const struct disk_name *name = folder->next;
        folder->next = name->next;
        if (name->inode == nullptr || strncmp(name->path, folder->prefix.text, size) != 0 ||
            strchr(name->path + size, '/') != nullptr)
            continue;
        (void)snprintf(folder->entry.d_name, sizeof(folder->entry.d_name), "%s", name->path + size);
        return &folder->entry;
    }
    return nullptr;
}

WRAP(int, dirfd, const struct folder *folder)
{
    return folder->fd;
}

WRAP(int, fstatat64, int fd, const char *file, struct stat *ret_status, int flags)
{
    for (const struct disk_name *name = this_disk()->names; name != nullptr; name = name->next)
        if (name->inode == descriptor_of(fd)->inode)
            return describe(find(phrase("%s/%s", name->path, file).text), ret_status);
    return fail_with(ENOENT);
}

WRAP(int, closedir, struct folder *folder)
{
    (void)close(folder->fd);
    free(folder);
    return 0;
}
