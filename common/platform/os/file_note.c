#include "common/platform/os/file_note.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/platform/os/blocking_call.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"

#define OPEN_FLAGS (O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)

static struct hash note_checksum(const void *note, size_t size)
{
    const struct span part = span_of(note, size);

    return hash_tagged("apm2/file-note/1", &part, 1);
}

void file_note_write(const char *path, const void *note, size_t size)
{
    struct hash checksum = note_checksum(note, size);
    const struct iovec parts[] = {{(void *)(uintptr_t)note, size}, {&checksum, sizeof(checksum)}};
    int fd = open(path, O_WRONLY | O_CREAT | OPEN_FLAGS, 0600);

    if (fd < 0)
        return;
    (void)!writev(fd, parts, N_ELEMENTS(parts));
    (void)close(fd);
}

struct note_job {
    char *path;
    size_t size;
    uint8_t note[];
};

static void run_job(void *work)
{
    const struct note_job *job = work;

    file_note_write(job->path, job->note, job->size);
}

static void release_job(void *work)
{
    struct note_job *job = work;

    free(job->path);
    free(job);
}

bool file_note_write_aside(struct blocking_call **call, const char *path, const void *note,
                           size_t size)
{
    if (*call != nullptr && !blocking_call_is_done(*call))
        return false;
    blocking_call_end(call);
    struct note_job *job = mem_new(1, sizeof(*job) + size);
    job->path = mem_strdup(path);
    job->size = size;
    memcpy(job->note, note, size);
    *call = blocking_call_start(run_job, release_job, job);
    if (*call == nullptr)
        release_job(job);
    return *call != nullptr;
}

bool file_note_read(const char *path, void *ret_note, size_t size)
{
    struct hash checksum;
    const struct iovec parts[] = {{ret_note, size}, {&checksum, sizeof(checksum)}};
    int fd = open(path, O_RDONLY | OPEN_FLAGS);

    if (fd < 0)
        return false;
    ssize_t n = readv(fd, parts, N_ELEMENTS(parts));
    (void)close(fd);
    if (n != (ssize_t)(size + sizeof(checksum)))
        return false;
    const struct hash wanted = note_checksum(ret_note, size);
    return hash_eq(&wanted, &checksum);
}
