#include "common/platform/os/line_writer.h"

#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/must.h"

constexpr unsigned KEPT_BYTES_MAX = 65536;
#define PATIENCE_NS 250000000L
#define SECOND_NS 1000000000L

struct line_writer {
    int fd;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* Under the lock. Bytes are only appended while the thread writes those before them. */
    bool is_behind; /* somebody has given up waiting */
    size_t size;
    uint8_t bytes[KEPT_BYTES_MAX];
};

static void *write_on(void *argument)
{
    struct line_writer *writer = argument;

    MUST(pthread_mutex_lock(&writer->lock) == 0);
    for (;;) {
        while (writer->size == 0)
            MUST(pthread_cond_wait(&writer->changed, &writer->lock) == 0);
        const size_t size = writer->size;
        MUST(pthread_mutex_unlock(&writer->lock) == 0);
        (void)!write(writer->fd, writer->bytes, size);
        MUST(pthread_mutex_lock(&writer->lock) == 0);
        writer->size -= size;
        memmove(writer->bytes, writer->bytes + size, writer->size);
        writer->is_behind = writer->is_behind && writer->size > 0;
        MUST(pthread_cond_broadcast(&writer->changed) == 0);
    }
    return nullptr;
}

struct line_writer *line_writer_start(int fd)
{
    struct line_writer *writer = mem_new(1, sizeof(*writer));
    pthread_t thread;

    writer->fd = fd;
    MUST(pthread_mutex_init(&writer->lock, nullptr) == 0 &&
         pthread_cond_init(&writer->changed, nullptr) == 0);
    if (!thread_start(&thread, write_on, writer)) {
        free(writer);
        return nullptr;
    }
    MUST(pthread_detach(thread) == 0);
    return writer;
}

static void await_written(struct line_writer *writer)
{
    struct timespec until;

    MUST(clock_gettime(CLOCK_MONOTONIC, &until) == 0);
    until.tv_sec += (until.tv_nsec + PATIENCE_NS) / SECOND_NS;
    until.tv_nsec = (until.tv_nsec + PATIENCE_NS) % SECOND_NS;
    while (writer->size > 0 && !writer->is_behind)
        if (pthread_cond_clockwait(&writer->changed, &writer->lock, CLOCK_MONOTONIC, &until) != 0)
            writer->is_behind = writer->size > 0;
}

bool line_writer_put(struct line_writer *writer, struct span line)
{
    MUST(pthread_mutex_lock(&writer->lock) == 0);
    const bool fits = line.size <= sizeof(writer->bytes) - writer->size;
    if (fits) {
        memcpy(writer->bytes + writer->size, line.data, line.size);
        writer->size += line.size;
        MUST(pthread_cond_broadcast(&writer->changed) == 0);
        await_written(writer);
    }
    MUST(pthread_mutex_unlock(&writer->lock) == 0);
    return fits;
}
